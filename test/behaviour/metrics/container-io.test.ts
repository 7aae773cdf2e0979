/** ZFS charges no I/O to a container, so its figures mustn't clear it. */

import { expect, test } from 'vitest';
import { HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf } from '../../support/read-answer.ts';

const isAboutZfs = (line: string) => line.includes('I/O on ZFS');

function labWith({ type = 'lxc', storageType = 'zfspool', config = {} } = {}) {
  const lab = new HomeLab();
  lab.storages[1].type = storageType;
  lab.addGuest(100, { type, config, row: { diskread: 0, diskwrite: 0 } });
  const history = (values) => Array.from({ length: 60 }, (_, at) => ({ time: NOW - 60 * (59 - at), cpu: 0.01, ...values }));
  lab.responses[`/nodes/{node}/${type}/{vmid}/rrddata`] = history({ diskread: 0, diskwrite: 0 });
  lab.responses['/nodes/{node}/rrddata'] = history({ iowait: 0.6 });
  return lab;
}

test.each([
  ['list_guests', { sort: 'disk_written' }],
  ['list_guests', { where: ['disk_read>1G'] }],
  ['list_guests', { by: 'node', where: ['disk_written<1G'] }],
  ['get_guest_status', { vmid: 100 }],
  ['get_metrics', { vmid: 100 }],
])('%s %j says so once, and only for a container on ZFS', async (tool, args) => {
  const countNotes = async (lab: HomeLab) => linesOf((await lab.ask(tool, args)).text, 'Note').filter(isAboutZfs).length;
  expect(await countNotes(labWith())).toBe(1);
  expect(await countNotes(labWith({ type: 'qemu' }))).toBe(0);
  expect(await countNotes(labWith({ storageType: 'lvmthin' }))).toBe(0);
});

test.each([
  ['list_guests', {}, {}],
  ['get_metrics', { vmid: 100, series: ['cpu'] }, {}],
  ['get_guest_status', { vmid: 100 }, { config: { rootfs: 'local:100/vm-100-disk-0.raw,size=8G' } }],
])('%s %j says nothing without such a figure', async (tool, args, twist) => {
  expect(linesOf((await labWith(twist).ask(tool, args)).text, 'Note').filter(isAboutZfs)).toEqual([]);
});

test("a node's IO delay clears its guests only if all their I/O is counted", async () => {
  const [onZfs, onLvm] = await Promise.all(
    ['zfspool', 'lvmthin'].map(async (storageType) => (await labWith({ storageType }).ask('get_node_status')).text),
  );
  expect([onZfs, onLvm].map((text) => text.includes('none of the 1 guest'))).toEqual([false, true]);
  expect([onZfs, onLvm].map(isAboutZfs)).toEqual([true, false]);
});

test.each([
  ['is stopped', (lab: HomeLab) => Object.assign(lab.guests[0], { status: 'stopped', uptime: 0 })],
  ["can't use the ZFS storage", (lab: HomeLab) => Object.assign(lab.storages[1], { content: 'images' })],
  ['is on a node without ZFS', (lab: HomeLab) => Object.assign(lab.storages[1], { node: 'pve2' })],
])('list_guests says nothing if the container %s', async (_, change) => {
  const lab = labWith();
  lab.nodes = ['pve1', 'pve2'];
  change(lab);
  expect(linesOf((await lab.ask('list_guests', { sort: 'disk_written' })).text, 'Note').filter(isAboutZfs)).toEqual([]);
});

test('coverage_why names the I/O that is not counted', async () => {
  const { structured } = await labWith().ask('get_node_status', {}, { form: 'structured' });
  expect(isAboutZfs(structured.coverage_why)).toBe(true);
});
