import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { createWorld } from 'fake-proxmox/world/create-world.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type Harness, type HarnessOptions, openHarness } from '../../../test/support/harness.ts';
import { createCall } from '../api/call.ts';
import { readInventoryAbout } from './out-of-cluster.ts';

async function open(options: HarnessOptions): Promise<Harness> {
  const harness = await openHarness(options);
  onTestFinished(() => harness.close());
  return harness;
}

async function askPve2({ session }: Harness) {
  const { nodes } = await readInventoryAbout(createCall(session), 'pve2');
  return nodes.find(({ node }) => node === 'pve2');
}

test('a node is asked for something else if the token has no privilege on it', async () => {
  const harness = await open({ role: 'scoped' });
  harness.demo.faults.add('corosync-stopped');
  expect(await askPve2(harness)).toMatchObject({ status: 'offline', responds: true });
});

test('a node that is out of the cluster is asked only once', async () => {
  const { demo, session } = await open({ role: 'full' });
  demo.faults.add('corosync-stopped');
  const call = createCall(session);
  const get = vi.spyOn(call, 'get');
  await readInventoryAbout(call, 'pve2');
  await readInventoryAbout(call, 'pve2');
  expect(get.mock.calls.filter(([path]) => path === '/nodes/{node}/status')).toHaveLength(1);
});

test('a dead node is given up within three seconds, and nothing else is blamed', async () => {
  const harness = await open({ role: 'full', authDelayMs: 3_000 });
  harness.demo.faults.add('link-down');
  const node = await askPve2(harness);
  expect(harness.runtime.clock.elapsed()).toBeLessThan(2_900);
  expect(node).toMatchObject({ status: 'offline', responds: false, silence: expect.stringContaining('within 2 s') });
  expect((await harness.call('list_node_network', { node: 'pve1' })).isError).toBe(false);
});

test('a plain list asks about corosync if only some of the nodes with guests have no data', async () => {
  const world = createWorld({ coarseHistory: true });
  const nodes = world.nodes.map((node) => ({ ...node, local: node.node === 'pve2' }));
  const harness = await open({ role: 'full', demo: await createLocalCluster({}, { ...world, nodes }) });
  harness.demo.faults.add('corosync-never-started');
  expect((await harness.call('list_guests')).text).toMatch(/^corosync isn't running on pve2/);
});
