/** Whatever hangs, a node keeps a worker for logins. free-worker.slow.test.ts shows the same for every tool. */
import { expect, test } from 'vitest';
import { resourcesOf } from '../../../src/pve/api/blocking.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { endpoints, isUnbounded } from '../../../src/pve/api/endpoints.ts';
import { openWorkers } from '../../support/node-workers.ts';

const PATHS = Object.keys(endpoints);
const RESOURCES = [...new Set(PATHS.flatMap((path) => resourcesOf({ path })))];

test.each([...RESOURCES, 'everything'])('while %s hangs, requests to all endpoints leave a worker free', async (resource) => {
  const lab = await openWorkers();
  lab.takes = ({ template: path, query }) => {
    if (!resourcesOf({ path, query }).some((own) => resource === 'everything' || own === resource)) return 0;
    return isUnbounded(path) ? Number.POSITIVE_INFINITY : 5_000;
  };
  const params = { node: 'pve1', vmid: 100, storage: 'nas-backup', name: 'rpool', osdid: 0, zone: 'localnetwork' };
  const blocking = PATHS.filter((path) => endpoints[path].blocks !== 'nothing');
  for (let round = 0; round < 3; round += 1) {
    const calls = [lab.start(), lab.start({ role: 'auditor' })].map(({ session }) => createCall(session));
    await lab.run(Promise.allSettled(calls.flatMap(({ get }) => blocking.map((path) => get(path, params)))));
    await lab.pass(20);
  }
  expect(lab.peak).toBeOneOf([1, 2]);
  await lab.pass(10);
  if (resource !== 'everything') expect(lab.held()).toBeLessThanOrEqual(1);
});

test("the endpoints declare what their handlers wait for in Proxmox's source", () => {
  const declared = (isBounded: boolean) => PATHS.filter((path) => endpoints[path].blocks.isBounded === isBounded);
  const unbounded = declared(false).map((path) => [path.replace('/nodes/{node}/', ''), resourcesOf({ path }).join()]);
  expect(Object.fromEntries(unbounded)).toEqual({
    '/cluster/config/qdevice': 'service',
    services: 'service',
    'sdn/zones/{zone}/bridges': 'network',
    'lxc/{vmid}/status/current': 'container',
    'lxc/{vmid}/interfaces': 'container',
    storage: 'storages',
    'storage/{storage}/content': 'storage',
    'storage/{storage}/prunebackups': 'storage',
    'disks/list': 'lvm,zfs,disk',
    'disks/smart': 'disk',
    'disks/lvm': 'lvm',
    'disks/lvmthin': 'lvm',
    'disks/zfs': 'zfs',
    'disks/zfs/{name}': 'zfs',
    'ceph/osd/{osdid}/lv-info': 'lvm',
  });
  expect(declared(true)).toEqual(
    PATHS.filter((path) => /\/agent\/|qemu.*\/status\/|\/ceph\/(?!log|cfg\/raw|.*lv-info)/.test(path)),
  );
});
