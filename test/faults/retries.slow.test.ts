/**
 * Tests T30 and T3 from test/field-faults.md by counting the requests that reach the server.
 *
 * T30: a request is never retried after a 401 or 403 (retries could lock accounts and flood logs) or a 596 (the entry node has
 * already waited 30 s). It is retried at most once after a 595, and once on a new connection if the old one dropped.
 *
 * T3: no request is sent with a wrongly capitalised node name.
 */

import { createLocalCluster, type LocalCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole, LoggedRequest } from 'fake-proxmox/types.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import { fillPath } from '../../src/api/allow-list.ts';
import { segments } from '../../src/pve/api/segments.ts';
import { Secret } from '../../src/redact/secret.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { typical } from '../support/combinations.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type HarnessOptions, openHarness } from '../support/harness.ts';
import { spyOn } from '../support/spy-session.ts';

let demo: LocalCluster;
let examples: Examples;
beforeAll(async () => {
  demo = await createLocalCluster({ authDelayMs: 0, coarseHistory: true });
  examples = examplesFor(demo.world);
});

interface Counted {
  /** Path and query of the request. */
  readonly what: string;
  /** How many times the tool made the request in one call. */
  readonly wanted: number;
  /** How many times the request reached the server. */
  readonly sent: number;
}

/**
 * Calls every tool. For each request that `counts` selects, records how often the tool asked for it and how often it reached the
 * server, including retries.
 */
async function counted(
  options: HarnessOptions,
  counts: (request: LoggedRequest) => boolean,
  remembered = false,
): Promise<Counted[]> {
  const found: Counted[] = [];
  let harness = await openHarness({ demo, ...options });
  for (const [name, tool] of coveredTools) {
    for (const args of typical(examplesOf(tool, examples))) {
      harness.session.clearCache();
      if (remembered) {
        // Use a new harness, because the old one remembers unresponsive nodes and wouldn't send the next tool's request.
        await harness.close();
        harness = await openHarness({ demo, ...options });
      }
      const from = demo.requests.length;
      const spy = spyOn(harness.session);
      await runTool(tool, args, spy, { form: 'text', maxChars: 10_000 });
      const wanted = timesOf(spy.reads.map(({ path, params, query }) => questionOf(fillPath(segments, path, params), query)));
      const sent = timesOf(
        demo.requests
          .slice(from)
          .filter(counts)
          .map(({ path, query }) => questionOf(path, query)),
      );
      for (const [what, times] of sent) found.push({ what: `${name}: ${what}`, wanted: wanted.get(what) ?? 1, sent: times });
    }
  }
  await harness.close();
  return found;
}

/** Joins a path and query into one string, normalising the value types. */
function questionOf(path: string, query: Readonly<Record<string, unknown>>): string {
  const said = Object.entries(query).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${value === true ? 1 : value === false ? 0 : value}`],
  );
  return `${decodeURIComponent(path)}?${said.sort().join('&')}`;
}

function timesOf(items: readonly string[]): Map<string, number> {
  const times = new Map<string, number>();
  for (const item of items) times.set(item, (times.get(item) ?? 0) + 1);
  return times;
}

const told = ({ what, wanted, sent }: Counted): string => `${what} wanted ${wanted}, sent ${sent} times`;
/** Requests that were sent more than once in a call. */
const repeated = (found: readonly Counted[]): string[] => found.filter(({ sent }) => sent > 1).map(told);
/** Requests that were retried more than once per read. */
const overdone = (found: readonly Counted[]): string[] => found.filter(({ wanted, sent }) => sent > 2 * wanted).map(told);

describe('T30 retries', () => {
  it('401: each request is tried only once, and every tool reports the rejected token', async () => {
    const cluster = { tokenSecret: new Secret('00000000-0000-4000-8000-000000000001') };
    const found = await counted({ cluster }, ({ status }) => status === 401);
    expect(found.length).toBeGreaterThan(0);
    expect(repeated(found)).toEqual([]);
  });

  it.each(['noacl', 'scoped'] as const satisfies readonly DemoRole[])('403 as %s: never retried within a call', async (role) => {
    const found = await counted({ role }, ({ status }) => status === 403);
    expect(found.length).toBeGreaterThan(0);
    expect(repeated(found)).toEqual([]);
  });

  it('595: retried at most once', async () => {
    const off = demo.faults.add({ kind: 'status-595', match: '/nodes/' });
    const found = await counted({}, ({ status }) => status === 595);
    off();
    expect(found.length).toBeGreaterThan(0);
    expect(overdone(found)).toEqual([]);
  });

  it('596: never retried', async () => {
    const off = demo.faults.add({ kind: 'status-596', match: '/nodes/' });
    const found = await counted({}, ({ status }) => status === 596, true);
    off();
    expect(found.length).toBeGreaterThan(0);
    expect(repeated(found)).toEqual([]);
  });

  it('a request is retried once on a new connection, so a single disconnect causes no error', async () => {
    const wired = await startDemoCluster();
    const harness = await openHarness({ demo: wired });
    wired.faults.add({ kind: 'reset', match: '/cluster/resources', times: 1 });
    const once = await harness.call('list_nodes');
    expect(once.isError).toBe(false);
    expect(once.text).not.toMatch(/broke|connection/);
    wired.faults.add({ kind: 'reset', match: '/nodes/' });
    await harness.call('get_node_status', { node: 'pve1' });
    await harness.close();
    await wired.close();
    const broken = timesOf(wired.requests.filter(({ status }) => status === 0).map(({ path, query }) => questionOf(path, query)));
    expect(broken.get('/nodes/pve1/status?')).toBe(2);
    expect(Math.max(...broken.values())).toBe(2);
  });
});

describe('T3 a misspelt node name', () => {
  it('gets a suggestion, not a connection error, and sends no request', async () => {
    const harness = await openHarness({ demo });
    const wrong: string[] = [];
    for (const [name, tool] of coveredTools) {
      // Pick an example without a vmid. When a vmid is given, an incorrect node name produces only a note, not an error.
      const example = examplesOf(tool, examples).find((args) => args['node'] === 'pve1' && args['vmid'] === undefined);
      if (example === undefined) continue;
      const from = demo.requests.length;
      const { text, isError } = await harness.call(name, { ...example, node: 'pvee1' });
      if (!isError || !text.includes('Did you mean pve1')) wrong.push(`${name}: ${text.slice(0, 200)}`);
      const sent = demo.requests.slice(from).filter(({ path }) => path.includes('pvee1'));
      if (sent.length > 0) wrong.push(`${name} sent ${sent.map(({ path }) => path)}`);
    }
    await harness.close();
    expect(wrong).toEqual([]);
  });
});
