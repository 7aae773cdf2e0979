/**
 * Checks every tool's filter and name arguments. If a value matches nothing, the tool must reject it or report that it doesn't
 * exist. A bare empty list would suggest that the pool, tag or user exists but has no entries.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { worldOf } from '../../support/demo-world.ts';
import { type Args, coveredTools, type Examples, examplesFor, examplesOf } from '../../support/examples.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

/** Exempt arguments: any search text is valid, and a deleted guest's vmid may still appear in tasks and on storages. */
const FREE: ReadonlySet<string> = new Set([
  ...['search_inventory', 'list_guests', 'list_hardware'].map((tool) => `${tool} query`),
  ...['get_task', 'get_node_log'].map((tool) => `${tool} grep`),
  ...['list_recent_tasks', 'list_storage_content'].map((tool) => `${tool} vmid`),
]);
/** Paging and time range arguments aren't filters. */
const OTHERS = ['limit', 'cursor', 'fields', 'lines', 'since', 'until'];

const Properties = z.object({
  properties: z
    .record(z.string(), z.looseObject({ type: z.string().optional(), enum: z.array(z.unknown()).optional() }))
    .default({}),
});

let full: Harness;
let scoped: Harness;
let examples: Examples;
beforeAll(async () => {
  full = await openHarness();
  scoped = await openHarness({ demo: full.demo, role: 'scoped' });
  examples = examplesFor(worldOf(full.demo));
});
afterAll(async () => {
  await scoped.close();
  await full.close();
});

/** Builds calls that are valid except for one argument, which refers to something that doesn't exist. */
const wrongValues = (): { name: string; key: string; args: Args }[] =>
  coveredTools.flatMap(([name, tool]) => {
    const { properties } = Properties.parse(z.toJSONSchema(tool.schema, { io: 'input' }));
    return Object.entries(properties).flatMap(([key, { type, enum: choices }]) => {
      if (choices !== undefined || type === 'boolean' || OTHERS.includes(key) || FREE.has(`${name} ${key}`)) return [];
      const all = examplesOf(tool, examples);
      const base = all.find((args) => key in args) ?? all[0];
      return [{ name, key, args: { ...base, [key]: type === 'integer' ? 98_765 : type === 'array' ? ['nope'] : 'nope' } }];
    });
  });

it('a filter value that does not exist gets an explanation, not just an empty list', async () => {
  const wrong: string[] = [];
  const calls = wrongValues();
  for (const { name, key, args } of calls) {
    for (const harness of [full, scoped]) {
      const { text, isError } = await harness.call(name, args);
      const said = /\b[Nn]o\b[^.]*\bnope\b|\bnope\b[^.]*\bno such\b|Can't (?:show wh|search the journal)/.test(text);
      if (!isError && !said) wrong.push(`${name} ${key}: ${text.slice(0, 200)}`);
    }
  }
  expect(wrong).toEqual([]);
  expect(calls.length).toBeGreaterThan(50);
});

it.each<[string, Args, RegExp]>([
  ['list_guests', { pool: 'nope' }, /There is no pool "nope"\.\nNext: Use one of these: .*prod/],
  ['list_guests', { tag: 'nope' }, /No tag "nope" is visible/],
  ['list_guests', { status: 'nope' }, /There is no status "nope"\.\nNext: Use one of these: running, stopped/],
  ['list_guests', { status: 'offline' }, /^[1-9]\d* of \d+ guests are stopped; status is unknown for 3 guests/],
  ['list_guests', { status: 'locked' }, /^[1-9]\d* of \d+ guests/],
  ['check_backup_coverage', { pool: 'prd' }, /Did you mean prod\?/],
  [
    'list_recent_tasks',
    { type: 'nope' },
    /^The type "nope" wasn't recognised[\s\S]*No task of type "nope".*Use one of these: .*vzdump/,
  ],
  ['list_recent_tasks', { type: 'backup' }, /^Found [1-9]\d* tasks[\s\S]*vzdump/],
  ['list_recent_tasks', { type: 'start' }, /^Found [1-9]\d* tasks[\s\S]*qmstart/],
  ['list_recent_tasks', { user: 'erik@pve!script' }, /^Found [1-9]\d* tasks[\s\S]*erik@pve!script/],
])('%s %j', async (name, args, said) => {
  expect((await full.call(name, args)).text).toMatch(said);
});
