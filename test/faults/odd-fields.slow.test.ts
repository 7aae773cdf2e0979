/**
 * Replaces individual fields in the in-process cluster's responses with values of the wrong type. No tool may crash, show garbage
 * or treat an invalid value as absent, and one bad row must not fail the whole list.
 */
import { createLocalCluster, type LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fillPath } from '../../src/api/allow-list.ts';
import type { Session } from '../../src/api/session.ts';
import { segments } from '../../src/pve/api/segments.ts';
import type { Tool } from '../../src/toolkit/define-tool.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { matchTemplate } from '../contract/api/facts.ts';
import { typicalInParts } from '../support/combinations.ts';
import { type Args, coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { withReadCache } from '../support/spy-session.ts';
import { readsOf } from '../support/tool-reads.ts';

let demo: LocalCluster;
let h: Harness;
let examples: Examples;
beforeAll(async () => {
  demo = await createLocalCluster({ authDelayMs: 20, coarseHistory: true, frozenClock: true });
  h = await openHarness({ demo });
  examples = examplesFor(demo.world);
});
afterAll(() => h.close());

type Place = readonly (string | number)[];

/** Finds the first occurrence of each field in a response. Skips fields that are already in `known`, and adds the rest to it. */
function fieldsOf(value: unknown, kind: string, known: Set<string>, at: Place = []): Place[] {
  if (Array.isArray(value)) return value.flatMap((item, i) => fieldsOf(item, `${kind}[]`, known, [...at, i]));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    // Numbered keys (net0, net1) count as a single field. The same goes for keys that are paths.
    const name = `${kind}.${key.replace(/\d+$/, 'N').replace(/^\/.*/, '/')}`;
    const below = fieldsOf(inner, name, known, [...at, key]);
    if (known.has(name)) return below;
    known.add(name);
    return [[...at, key], ...below];
  });
}

function valueAt(value: unknown, place: Place): unknown {
  return place.reduce<unknown>((inner, key) => Reflect.get(Object(inner), key), value);
}

/** Returns the response body with the value at `place` replaced. */
function changed(body: string, place: Place, value: unknown): string {
  const answer: unknown = JSON.parse(body);
  const key = place.at(-1);
  if (key !== undefined) Reflect.set(Object(valueAt(answer, place.slice(0, -1))), key, value);
  return JSON.stringify(answer);
}

/** Alternates between null and a value of a different type. */
function wrongFor(value: unknown, index: number): unknown {
  if (index % 2 === 0 && value !== null) return null;
  return typeof value === 'object' ? 'x' : typeof value === 'number' ? 'N/A' : { x: [] };
}

const RUBBISH = /\(internal\)|undefined|\bNaN\b|\[object/;

function exactly(path: string): RegExp {
  return new RegExp(`^${path.replace(/[^\w/]/g, '\\$&')}$`);
}

/** A session that reads `path` anew and takes everything else from `cached`. */
function rereading(path: string, cached: Session): Session {
  return {
    ...cached,
    get: (template, params, ...rest) =>
      (decodeURIComponent(fillPath(segments, template, params)) === path ? h.session : cached).get(template, params, ...rest),
  };
}

/** A call with up to this many responses is repeated in full, which includes the session's own look at rights and release. */
const FEW_READS = 10;

/** Tests every 15th field. With LONG=1 it tests them all, which takes two minutes. */
const STEP = process.env['LONG'] === undefined ? 15 : 1;
const known = new Set<string>();
let noticed = 0;
// Each field is tested only with the first tool that reads it, so start with the tools that use the fewest endpoints.
// The overview comes last, because it can't be asked in parts.
const costOf = (tool: Tool): number => (tool.name === 'get_cluster_overview' ? Number.MAX_SAFE_INTEGER : readsOf(tool).length);
const tools = coveredTools.map(([, tool]) => tool).sort((a, b) => costOf(a) - costOf(b));

it.each(tools)('$name copes with fields of the wrong type', async (tool) => {
  const wrong: string[] = [];
  const ask = (args: Args, session: Session) => {
    h.session.clearCache();
    return runTool(tool, args, session, { form: 'text', maxChars: 40_000 });
  };
  const all = examplesOf(tool, examples);
  // Containers use separate endpoints.
  const container = all.find(({ vmid }) => typeof vmid === 'number' && demo.world.guests.get(vmid)?.type === 'lxc');
  for (const args of [...typicalInParts(tool, all), ...(container === undefined ? [] : [container])]) {
    const logged = new Map<number, string>();
    const off = demo.faults.add({
      kind: 'changed',
      match: /^/,
      change: ({ body, status }) => {
        // The request is logged right after this, so the log's length is its index.
        if (status === 200 && body !== undefined) logged.set(demo.requests.length, body);
        return {};
      },
    });
    const cached = withReadCache(h.session);
    const usual = await ask(args, cached);
    off();
    const bodies = new Map([...logged].map(([index, body]) => [demo.requests[index]?.path ?? '', body]));
    for (const [path, body] of bodies) {
      const answer: unknown = JSON.parse(body);
      const kind = matchTemplate('9.3', path)?.template ?? path;
      for (const [index, place] of fieldsOf(answer, kind, known).entries()) {
        if (index % STEP !== 0) continue;
        const value = wrongFor(valueAt(answer, place), index);
        const restore = demo.faults.add({
          kind: 'changed',
          match: exactly(path),
          change: (reply) => ({ body: changed(reply.body ?? '{}', place, value) }),
        });
        const { text, isError } = await ask(args, bodies.size > FEW_READS ? rereading(path, cached) : h.session);
        restore();
        if (text !== usual.text) noticed += 1;
        const said = `${path} ${place.join('.')} = ${JSON.stringify(value)}, ${JSON.stringify(args)}: ${text.slice(0, 300)}`;
        if (RUBBISH.test(text) && !RUBBISH.test(usual.text)) wrong.push(`rubbish: ${said}`);
        // A call without arguments, or for a whole area, doesn't target a specific row, so one bad row must not make it fail.
        const isInRow = typeof place[1] === 'number' && Object.keys(args).every((name) => name === 'area');
        if (isError && !usual.isError && isInRow) wrong.push(`one row fails all: ${said}`);
      }
    }
  }
  expect(wrong).toEqual([]);
});

it('the invalid values injected above actually affected the answers', () => {
  expect(known.size).toBeGreaterThan(1_000);
  expect([...known].filter((name) => name.includes('/lxc/'))).not.toEqual([]);
  // Expect only a few answers to be affected, because most of the corrupted fields are never shown.
  expect(noticed).toBeGreaterThan(300 / STEP);
});
