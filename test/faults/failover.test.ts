/** With several entry nodes, calls still succeed if one of them dies, hangs or can't be trusted. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import type { ClusterSettings } from '../../src/config/settings.ts';
import { createRuntime, type Runtime } from '../../src/server/runtime.ts';
import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { settingsFor } from '../support/harness.ts';
import { toolNamed } from '../support/tool-named.ts';

const DEAD = 'https://127.0.0.1:9';

let demo: DemoCluster;
/** Base URLs of pve1 and pve2. */
let urls: string[];
const open: Runtime[] = [];
beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 0, coarseHistory: true, entryNodes: ['pve1', 'pve2'] });
  urls = demo.entryNodes.map(({ url }) => url);
});
afterEach(async () => {
  for (const runtime of open.splice(0)) await runtime.close();
  demo.faults.clear();
  demo.requests.length = 0;
});
afterAll(() => demo.close());

function runtimeWith(overrides: Partial<ClusterSettings>): Runtime {
  const runtime = createRuntime(settingsFor({ ...demoClusterSettings(demo), ...overrides }));
  open.push(runtime);
  return runtime;
}

function ask(runtime: Runtime, name: string): Promise<ToolOutcome> {
  return runTool(toolNamed(name), {}, runtime.session(), { form: 'text', maxChars: 10_000 });
}

const askedOf = (node: string): number => demo.requests.filter((request) => request.node === node).length;

it('first node down: fails over to the second node and skips the first on later calls', async () => {
  let attempts = 0;
  const dying = createServer((socket) => {
    attempts += 1;
    socket.destroy();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void dying.close());
  await once(dying, 'listening');
  // The cast is safe: a TCP server's address is never a string.
  const { port } = dying.address() as AddressInfo;
  const runtime = runtimeWith({ urls: [`https://127.0.0.1:${port}`, ...urls] });
  expect((await ask(runtime, 'list_nodes')).isError).toBe(false);
  expect(attempts).toBeGreaterThan(0);
  attempts = 0;
  const second = await ask(runtime, 'list_storage');
  expect(second.isError).toBe(false);
  expect(second.stats.requests).toBeGreaterThan(0);
  expect(attempts).toBe(0);
});

it('a node that dies under load: no call fails', async () => {
  const runtime = runtimeWith({ timeoutMs: 5_000 });
  const session = runtime.session();
  const names = ['list_nodes', 'list_guests', 'list_storage', 'list_recent_tasks', 'check_token_access'];
  const outcomes: ToolOutcome[] = [];
  const worker = async (from: number): Promise<void> => {
    for (let i = from; i < 120; i += 6) {
      // Empties the cache, so that every call needs the network.
      session.clearCache();
      if (i === 40) demo.faults.add('entry-node-dies');
      outcomes.push(await ask(runtime, names[i % names.length] ?? 'list_nodes'));
    }
  };
  await Promise.all([0, 1, 2, 3, 4, 5].map(worker));
  const failed = outcomes.filter(({ isError, text }) => isError || /\(unreachable\)|connection was lost/.test(text));
  expect(failed.map(({ text }) => text.slice(0, 300))).toEqual([]);
  expect(outcomes).toHaveLength(120);
  expect(askedOf('pve1')).toBeGreaterThan(20);
  expect(askedOf('pve2')).toBeGreaterThan(20);
});

it('first node accepts connections but never responds: fails over to the second node', async () => {
  demo.faults.add('node-hangs');
  const outcome = await ask(runtimeWith({ urls: urls.toReversed(), timeoutMs: 600 }), 'list_nodes');
  expect(outcome.isError, outcome.text).toBe(false);
});

it('authentication fails only if every node rejects the token', async () => {
  const outcome = await ask(runtimeWith({ tokenId: 'mcp@pve!nosuch' }), 'list_nodes');
  expect(outcome.errorKind).toBe('unauthenticated');
  // The requests go out together, so how many have arrived by now varies.
  const paths = demo.requests.filter(({ node }) => node === 'pve2').map(({ path }) => path);
  expect(paths).not.toEqual([]);
  expect(paths).toEqual([...new Set(paths)]);
});

it('an untrusted node: sends it nothing and fails over to the second node', async () => {
  const fingerprints = demo.entryNodes.filter(({ node }) => node === 'pve2').map(({ fingerprint }) => fingerprint);
  const outcome = await ask(runtimeWith({ tls: { verify: true, fingerprints } }), 'list_nodes');
  expect(outcome.isError, outcome.text).toBe(false);
  expect(askedOf('pve1')).toBe(0);
});

it('all nodes down: the error lists every node', async () => {
  const outcome = await ask(runtimeWith({ urls: [DEAD, 'https://127.0.0.1:7'], timeoutMs: 2_000 }), 'list_nodes');
  expect(outcome.errorKind).toBe('unreachable');
  expect(outcome.text).toContain('127.0.0.1:9');
  expect(outcome.text).toContain('127.0.0.1:7');
});
