import { sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { expect, test } from 'vitest';
import { BEHIND_CONTROLLER } from '../../../src/pve/nodes/read-smart.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { openHarness } from '../../support/harness.ts';
import { disks, pool } from './cases-disks.ts';

test('only a disk with errors of its own is said to need replacing', () => {
  const remarkOn = (...attributes: Parameters<typeof sataDisk>[0]) => findingsOf('D06', disks(sataDisk(attributes)))[0]?.remark;
  const [cable, sectors] = [
    [199, 'UDMA_CRC_Error_Count', '40'],
    [5, 'Reallocated_Sector_Ct', '37'],
  ] as const;
  expect(remarkOn(sectors)).toMatch(/replace/);
  expect(remarkOn(cable, sectors)).toMatch(/replace/);
  expect(remarkOn(cable)).toMatch(/^(?!.*replace).*cable/);
});

test('a degraded pool that stops has a new fault', () => {
  const faultsIn = (state: string) =>
    findingsOf('D03', pool(zfsPool([vdev('mirror-0', {}, vdev('a', { state: 'FAULTED' }), vdev('b'))], { state }))).map(
      ({ fault }) => fault,
    );
  expect([faultsIn('DEGRADED'), faultsIn('SUSPENDED')]).toEqual([['a'], ['SUSPENDED a']]);
});

test('a device is the same fault once it is listed by its GUID', () => {
  const path = '/dev/disk/by-id/ata-X-part1';
  const faultOf = (device: ReturnType<typeof vdev>) =>
    findingsOf('D03', pool(zfsPool([vdev('mirror-0', {}, device, vdev('b'))], { state: 'DEGRADED' })))[0]?.fault;
  expect([faultOf(vdev(path, { state: 'FAULTED' })), faultOf(vdev('1234', { state: 'UNAVAIL', msg: `was ${path}` }))]).toEqual([
    'ata-X-part1',
    'ata-X-part1',
  ]);
});

test('a disk that answers UNKNOWN gets the hint about controllers, and a readable one does not', async () => {
  const notesWith = async (body?: string) => {
    const harness = await openHarness();
    if (body !== undefined)
      harness.demo.faults.add({ kind: 'changed', match: '/nodes/pve1/disks/smart', change: () => ({ body }) });
    const { text } = await harness.call('list_node_disks', { node: 'pve1', smart: 'sda' });
    await harness.close();
    return text;
  };
  expect(await notesWith('{"data":{"health":"UNKNOWN"}}')).toContain(BEHIND_CONTROLLER);
  expect(await notesWith()).not.toContain(BEHIND_CONTROLLER);
});
