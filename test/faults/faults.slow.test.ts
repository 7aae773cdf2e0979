/**
 * T2, T14, T20 (test/field-faults.md): a failure affects only the relevant part of an answer. Whichever type of dependency fails,
 * every tool answers in time, reports what is missing, and still shows all unaffected data.
 */

import { createLocalCluster, type DemoCluster, type LocalCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { FaultKind } from 'fake-proxmox/types.ts';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { fillPath } from '../../src/api/allow-list.ts';
import { segments } from '../../src/pve/api/segments.ts';
import type { Tool } from '../../src/toolkit/define-tool.ts';
import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { typical } from '../support/combinations.ts';
import { type Args, coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { type SpySession, spyOn } from '../support/spy-session.ts';
import { toolNamed } from '../support/tool-named.ts';
import { readsOf } from '../support/tool-reads.ts';

/** The request timeout. It must be long enough that healthy nodes don't time out when the test process is busy. */
const TIMEOUT_MS = 2_000;

const ALL: readonly Tool[] = coveredTools.map(([, tool]) => tool);

let demo: LocalCluster;
let examples: Examples;
/** Baseline answers with no fault injected, keyed by call. */
const usual = new Map<string, Attempt>();
beforeAll(async () => {
  demo = await createLocalCluster({ authDelayMs: 20, coarseHistory: true });
  examples = examplesFor(demo.world);
  for (const one of await attemptAll(ALL, true)) usual.set(named(one), one);
});

const opened: Harness[] = [];
afterEach(() => Promise.all(opened.splice(0).map((harness) => harness.close())));

interface Attempt {
  readonly tool: Tool;
  readonly args: Args;
  readonly harness: Harness;
  readonly spy: SpySession;
  readonly outcome: ToolOutcome;
}

async function attempt(tool: Tool, args: Args, harness: Harness): Promise<Attempt> {
  const spy = spyOn(harness.session);
  const outcome = await runTool(tool, args, spy, { form: 'structured', maxChars: 40_000 });
  return { tool, args, harness, spy, outcome };
}

/**
 * Calls the tools concurrently, each with its typical example arguments.
 *
 * @param shared use one session for all calls; otherwise each call gets a separate session and can't benefit from what another call
 * learned about a fault
 */
async function attemptAll(tools: readonly Tool[], shared: boolean): Promise<Attempt[]> {
  // Freeze the clock so that a node stays marked as unresponsive between calls. The mark normally expires after a few seconds.
  const now = Date.now();
  const open = (): Promise<Harness> => openHarness({ demo, cluster: { timeoutMs: TIMEOUT_MS }, clock: () => now });
  const common = await open();
  const calls = tools.flatMap((tool) => typical(examplesOf(tool, examples)).map((args) => ({ tool, args })));
  const attempts = await Promise.all(
    calls.map(async ({ tool, args }) =>
      attempt(tool, tool.paged ? { limit: 1000, ...args } : args, shared ? common : await open()),
    ),
  );
  opened.push(common, ...attempts.map(({ harness }) => harness));
  return attempts;
}

const Structured = z.looseObject({
  coverage: z.string(),
  problems: z.array(z.looseObject({ kind: z.string() })),
});

/** Error kinds that the injected fault causes. Other errors (no agent configured, missing privilege) occur regardless. */
const BY_FAULT: ReadonlySet<string> = new Set([
  'timeout',
  'unreachable',
  'node-unreachable',
  'malformed-answer',
  'too-large',
  'upstream',
]);

const named = ({ tool, args }: Attempt): string => `${tool.name} ${JSON.stringify(args)}`;
const isHit = ({ spy }: Attempt): boolean => spy.reads.some(({ failed }) => failed !== undefined && BY_FAULT.has(failed));

/** Whether an answer reports missing data. */
function tells({ outcome }: Attempt): boolean {
  if (outcome.isError) return true;
  const { coverage, problems } = Structured.parse(outcome.structured);
  return coverage !== 'complete' || problems.length > 0;
}

/** Checks the invariants that apply to every answer, with or without an injected fault, and returns any violations. */
function wrongWith(one: Attempt): string[] {
  const { outcome } = one;
  const said = `${named(one)}: ${outcome.text.slice(0, 300)}`;
  return [
    ...(outcome.errorKind === 'internal' ? [`crashed: ${said}`] : []),
    ...(outcome.errorKind === 'cancelled' ? [`cancelled by nobody: ${said}`] : []),
    ...(outcome.isError && outcome.text.length > 1_000 ? [`long error: ${said}`] : []),
    ...(outcome.isError && /verify_tls|turn.*off|disable.*(?:tls|verif)/i.test(outcome.text) ? [`bad advice: ${said}`] : []),
    ...(isHit(one) && !tells(one) ? [`tells nothing: ${said}`] : []),
  ];
}

const DEPENDENCIES = {
  inventory: '/cluster/resources',
  'own rights': '/access/permissions',
  'a node': '/nodes/pve2/',
  storages: /^\/nodes\/[^/]+\/storage\/[^/]+\//,
  agents: /\/agent\//,
} as const satisfies Record<string, string | RegExp>;
type DependencyName = keyof typeof DEPENDENCIES;

function toolsOn(on: DependencyName): readonly Tool[] {
  const match = DEPENDENCIES[on];
  const concrete = (path: string): string => path.replace('{node}', 'pve2').replaceAll(/\{(\w+)\}/g, '$1');
  return ALL.filter((tool) =>
    readsOf(tool)
      .map(concrete)
      .some((path) => (typeof match === 'string' ? path.startsWith(match) : match.test(path))),
  );
}

/** Most tools depend on the inventory and on a node. The sweeps in behaviour/illness/ make every endpoint fail in one way. */
const SCENARIOS: readonly (readonly [kind: FaultKind, on: DependencyName])[] = [
  ...(['html', 'status-595', 'status-596'] as const).map((kind) => [kind, 'inventory'] as const),
  ...(['broken-json', 'status-595', 'status-596'] as const).map((kind) => [kind, 'a node'] as const),
];

describe('T14 every fault on every dependency', () => {
  it.each(SCENARIOS)('%s on %s: every tool answers in time and reports the fault', async (kind, on) => {
    const off = demo.faults.add({ kind, match: DEPENDENCIES[on] });
    // The overview makes the same examination as check_health, so it gets only one kind of fault on each dependency.
    const tools = toolsOn(on).filter(({ name }) => name !== 'get_cluster_overview' || kind === 'status-595');
    // A 596 marks its target as unresponsive, so that the next call of the same session wouldn't meet the fault.
    const attempts = await attemptAll(tools, kind !== 'status-596');
    off();
    expect(attempts.filter(isHit).map(named)).not.toEqual([]);
    expect([...attempts.flatMap(wrongWith), ...(on === 'a node' ? attempts.flatMap(lost) : [])]).toEqual([]);
  });

  // The session remembers a hang, whichever tool met it.
  it.each([
    ['inventory', 'list_guests'],
    ['own rights', 'list_storage_content'],
    ['a node', 'list_updates'],
    ['storages', 'list_storage_content'],
    ['agents', 'get_guest_network'],
  ] as const)("after a hang on %s, %s doesn't wait for it again", async (on, tool) => {
    const off = demo.faults.add({ kind: 'hang', match: DEPENDENCIES[on] });
    const attempts = await attemptAll([toolNamed(tool)], false);
    const again = await waitsAgain(attempts);
    off();
    expect(attempts.filter(isHit).map(named)).not.toEqual([]);
    expect([...attempts.flatMap(wrongWith), ...again]).toEqual([]);
  });

  it('without the inventory, most tools return an error that identifies what failed', async () => {
    const off = demo.faults.add({ kind: 'html', match: '/cluster/resources' });
    const attempts = await attemptAll(toolsOn('inventory'), true);
    off();
    const errors = attempts.filter(({ outcome }) => outcome.errorKind === 'malformed-answer');
    expect(errors.length).toBeGreaterThan(5);
    for (const { outcome } of errors) expect(outcome.text).toMatch(/HTML page[\s\S]*Next: /);
  });
});

/** Repeats the calls in which a request timed out, to check that they don't wait for the timeout again. */
async function waitsAgain(attempts: readonly Attempt[]): Promise<string[]> {
  const wrong: string[] = [];
  for (const one of attempts) {
    const timedOut = one.spy.reads.filter(({ failed, isUnsent }) => failed === 'timeout' && !isUnsent);
    if (timedOut.length === 0) continue;
    const hung = new Set(timedOut.map(({ path, params }) => decodeURIComponent(fillPath(segments, path, params))));
    const from = demo.requests.length;
    const second = await attempt(one.tool, one.args, one.harness);
    const again = demo.requests.slice(from).filter(({ path, status }) => status === 0 && hung.has(path));
    wrong.push(...again.map(({ path }) => `${named(one)} waits for ${path} again`), ...wrongWith(second));
  }
  return wrong;
}

/**
 * T2: a fault on pve2 must not make an unrelated call fail or lose rows about pve1. Calls that filter by state are allowed to
 * return fewer rows.
 */
function lost(one: Attempt): string[] {
  const before = usual.get(named(one));
  if (before === undefined) throw new Error(`${named(one)} was not asked before`);
  if (before.outcome.isError || dependsOnFailed(one.args)) return [];
  const [was, is] = [rowsOfNode(before.outcome, 'pve1'), rowsOfNode(one.outcome, 'pve1')];
  const said = `${named(one)}: ${one.outcome.text.slice(0, 300)}`;
  return [
    ...(one.outcome.isError ? [`fails: ${said}`] : []),
    ...(is < was && one.args['state'] === undefined ? [`${was} rows, then ${is}: ${said}`] : []),
  ];
}

/** Counts the rows for a node across all of an answer's tables. */
function rowsOfNode({ structured }: ToolOutcome, node: string): number {
  const tables = Object.entries(structured ?? {}).filter(([key]) => !['problems', 'hidden', 'notes', 'next'].includes(key));
  return tables
    .flatMap(([, value]) => (Array.isArray(value) ? value : []))
    .filter((row: unknown) => typeof row === 'object' && row !== null && 'node' in row && row.node === node).length;
}

/** Whether a call needs data that only the failing node has. */
function dependsOnFailed(args: Args): boolean {
  const { vmid, storage, name, upid } = args;
  const guest = [...demo.world.guests.values()].find((g) => g.vmid === vmid || (name !== undefined && g.name === name));
  return (
    JSON.stringify(args).includes('pve2') ||
    guest?.node === 'pve2' ||
    storage !== undefined ||
    String(upid ?? '').includes(':pve2:')
  );
}

describe('T2 an offline node', () => {
  it('is reported by every tool that needs it, and gets no requests', () => {
    const [offline] = demo.world.nodes.filter(({ online }) => !online);
    if (offline === undefined) throw new Error('every node is online');
    const attempts = [...usual.values()];
    expect(attempts.some(({ outcome }) => rowsOfNode(outcome, 'pve1') > 0)).toBe(true);
    expect(demo.requests.filter(({ path, status }) => status === 595 && path.startsWith(`/nodes/${offline.node}/`))).toEqual([]);
    const about = attempts.filter(({ args }) => JSON.stringify(args).includes(offline.node));
    expect(about.filter((one) => !tells(one)).map(named)).toEqual([]);
  });
});

describe('T14 connection faults', () => {
  let wired: DemoCluster;
  beforeAll(async () => {
    wired = await startDemoCluster({ authDelayMs: 20 });
  });
  afterAll(() => wired.close());

  // Tools have no special handling for these faults, so testing two tools is enough.
  it.each([
    ['reset', 'unreachable', 10_000],
    ['cut', 'unreachable', 10_000],
    ['drip', 'timeout', 1_500],
    ['huge', 'too-large', 20_000],
  ] as const)('%s is reported as %s', async (kind, failure, timeoutMs) => {
    const under = async (match: string, tool: string): Promise<Attempt> => {
      const harness = await openHarness({ demo: wired, cluster: { timeoutMs } });
      const off = wired.faults.add({ kind, match });
      const one = await attempt(toolNamed(tool), {}, harness);
      off();
      await harness.close();
      return one;
    };
    const inventory = await under('/cluster/resources', 'list_guests');
    const updates = await under('/nodes/pve2/', 'list_updates');
    expect([inventory, updates].flatMap(wrongWith)).toEqual([]);
    expect(inventory.outcome.errorKind).toBe(failure);
    expect(updates.spy.reads.map(({ failed }) => failed)).toContain(failure);
    expect(rowsOfNode(updates.outcome, 'pve1')).toBeGreaterThan(0);
  });
});
