/** A cap would leave out the same objects every morning. */
import { expect, test } from 'vitest';
import { complete } from '../../../src/api/reading.ts';
import { readLastStarts } from '../../../src/models/guests/read-last-starts.ts';
import { readContainerOutlooks } from '../../../src/models/metrics/read-container-outlooks.ts';
import { readStorageHistories } from '../../../src/models/metrics/read-storage-histories.ts';
import { readExcludedFileSystems } from '../../../src/models/storage-map/read-excluded-file-systems.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { readReplicationLogs } from '../../../src/pve/ha/read-replication-logs.ts';
import { readInventory } from '../../../src/pve/inventory/read-inventory.ts';
import { readZfsPools } from '../../../src/pve/nodes/read-zfs.ts';
import { openWorkers } from '../../support/node-workers.ts';

const ids = Array.from({ length: 70 }, (_, at) => 9000 + at);
const guests = ids.map((vmid) => ({ vmid, node: 'pve1', type: 'qemu', status: 'running' }));
const containers = guests.map((guest) => ({ ...guest, type: 'lxc' }));
const excluding = guests.map((guest) => ({ guest, config: { disks: [{ backup: false }], values: new Map([['agent', '1']]) } }));
const jobs = ids.map((id) => ({ job: { id: `${id}-0`, source: 'pve1' }, state: {} }));
const pools = ids.map((id) => ({ name: `p${id}` }));
const storages = ids.map((id) => ({
  storage: `s${id}`,
  nodes: ['pve1'],
  unreachableFrom: [],
  state: 'available',
  used: 1,
  total: 2,
}));

test.each([
  ['ZFS pools', (call) => readZfsPools(call, 'pve1', () => pools)],
  ['histories of containers', (call) => readContainerOutlooks(call, containers, new Map(), async () => complete(new Map()))],
  ['histories of storages', (call, inventory) => readStorageHistories(call, storages, inventory)],
  ['excluded file systems', (call) => readExcludedFileSystems(call, excluding)],
  ['replication logs', (call) => readReplicationLogs(call, jobs)],
])('only a report asks for all %s', async (_, read) => {
  const lab = await openWorkers();
  async function askedWith(options: object): Promise<number> {
    const call = createCall(lab.start().session, options);
    await lab.run(readInventory(call).then((inventory) => read(call, inventory)));
    return ids.filter((id) => lab.sent.some(({ path, query }) => (query.vmid ?? path).includes(String(id)))).length;
  }
  expect(await askedWith({})).toBeLessThan(ids.length);
  expect(await askedWith({ backlog: { earlier: {}, today: {} } })).toBe(ids.length);
});

test("only a report judges all stopped guests, from their node's one list of tasks", async () => {
  const lab = await openWorkers();
  const failedStart = (id) => ({
    upid: `u${id}`,
    node: 'pve1',
    type: 'qmstart',
    id,
    starttime: 1,
    endtime: 2,
    status: 'no such bridge vmbr9',
  });
  lab.change = ({ path }, data) => (path.endsWith('/tasks') ? ids.map(failedStart) : data);
  async function foundWith(options: object): Promise<number> {
    const call = createCall(lab.start().session, options);
    return (await lab.run(readInventory(call).then((inventory) => readLastStarts(call, inventory, guests)))).data.length;
  }
  expect(await foundWith({ backlog: { earlier: {}, today: {} } })).toBe(ids.length);
  expect(lab.count(/\/tasks$/)).toBe(1);
  expect(await foundWith({})).toBeLessThan(ids.length);
});
