/** What OpenZFS 2.3.2 printed in each state is judged rightly, and the simulator's pools reach the same states. */

import { Zpool } from 'fake-proxmox/world/zpool.ts';
import { expect, test } from 'vitest';
import { HomeLab } from '../support/home-lab.ts';
import { readDataFile } from './recording-set.ts';

const lines = readDataFile('openzfs.jsonl').trim().split('\n');
const RECORDED = new Map(lines.map((line) => JSON.parse(line)).map((state) => [state.name, state]));

function labWith({ row, detail, storage }) {
  const lab = new HomeLab();
  lab.responses['/nodes/{node}/disks/zfs'] = [row];
  lab.responses['/nodes/{node}/disks/zfs/{name}'] = detail;
  const { pool = row.name, sparse, total, used, active } = storage ?? { ...lab.storages[1], active: 1 };
  Object.assign(lab.storages[1], { pool, sparse, total, used, status: active ? undefined : 'unknown' });
  return lab;
}

/** The alarms of the checks of disks in each state. A pool with reservations or a quota has room, so only its storage has one. */
const ALARMS = {
  checkpoint: [],
  'checksum-few-cleared': [],
  'checksum-many': ['warning D10'],
  faulted: ['critical D03'],
  'faulted-cleared': [],
  healthy: [],
  'mirror-disk-pulled': ['critical D03'],
  'new-pool': [],
  offline: ['critical D03'],
  'online-resilvered': [],
  'online-resilvering': ['warning D10'],
  'quota-reached': [],
  'raidz2-healthy': [],
  'raidz2-one-lost': ['critical D03'],
  'raidz2-two-lost': ['critical D03'],
  replaced: [],
  replacing: ['critical D03'],
  'replacing-sound-disk': [],
  'reservation-released': [],
  'scrub-cancelled': [],
  'scrub-paused': [],
  'spare-in-use': ['critical D03'],
  'spare-made-permanent': [],
  'special-half-lost': ['critical D03'],
  'subvol-at-refquota': [],
  suspended: ['critical D03'],
  'suspended-scrub2': [],
  'thick-reserved': [],
  'thick-reserved-root-full': [],
  'thin-full': ['critical D04'],
  'thin-full-snapshot-deleted': [],
  'thin-nearly-full': ['warning D04'],
  'with-spare-log-cache': [],
  'zvol-damaged': ['critical D09'],
  'zvol-damaged-scrub-cancelled': [],
  'zvol-deleted-scrub2': [],
  'zvol-read-failed': ['critical D09'],
};

test.each([...RECORDED.keys()])('the alarms of the pool "%s"', async (name) => {
  const lab = labWith(RECORDED.get(name));
  const { structured } = await lab.ask('check_health', { area: 'disks' }, { form: 'structured' });
  const alarms = (structured.findings ?? []).filter(({ id, severity }) => id.startsWith('PVE-D') && severity !== 'info');
  expect([...new Set(alarms.map(({ id, severity }) => `${severity} ${id.slice(4)}`))]).toEqual(ALARMS[name]);

  const { text } = await lab.ask('list_node_disks');
  expect(text.startsWith('ZFS pool'), 'list_node_disks agrees').toBe(alarms.length > 0);
});

test('only the pool on which writes failed is called full', async () => {
  const full = [];
  for (const [name, state] of RECORDED) {
    const { text } = await labWith(state).ask('check_health', { check: 'D04' });
    if (/^ZFS pool \w+ is full, so writes fail/.test(text)) full.push(name);
  }
  expect(full).toEqual(['thin-full']);
});

const [A, B, C] = ['a', 'b', 'c'];
const AT = Date.UTC(2027, 0, 4, 5) / 1000;
const mirror = () => new Zpool({ name: 'rpool', disks: [A, B] });
const single = () => new Zpool({ name: 'tank', disks: [A] }).scrub(AT);
const FAULT = { read: 21, write: 536 };

/** Leaves out what differs between any two pools: the disks' names, sizes, times, and how high a count is. */
function outline({ row, detail }) {
  const deviceOutline = ({ name, children, read, write, cksum, ...device }) => ({
    ...device,
    name: children && name,
    hasErrors: [read, write, cksum].map((count) => count > 0),
    children: children?.map(deviceOutline),
  });
  const scan = detail.scan?.replace(/\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}|\d\d:\d\d:\d\d|[\d.]+[BKM]/g, '#');
  return { health: row.health, ...detail, scan, children: detail.children.map(deviceOutline) };
}

test.each([
  ['new-pool', mirror()],
  ['healthy', mirror().scrub(AT)],
  ['scrub-cancelled', mirror().startScrub(AT).cancelScrub(AT)],
  ['offline', mirror().scrub(AT).offline(B)],
  ['online-resilvering', mirror().offline(B).online(B, AT)],
  ['online-resilvered', mirror().offline(B).online(B, AT).finishResilver(AT)],
  ['mirror-disk-pulled', mirror().offline(B).online(B, AT).finishResilver(AT).pull(B)],
  ['replacing', mirror().pull(B).replace(B, C, AT)],
  ['replaced', mirror().pull(B).replace(B, C, AT).finishResilver(AT)],
  ['replacing-sound-disk', mirror().replace(B, C, AT)],
  ['checksum-many', mirror().countErrors(B, { cksum: 176 }).scrub(AT)],
  ['checksum-few-cleared', mirror().countErrors(B, { cksum: 4 }).scrub(AT).clear(AT)],
  ['faulted', mirror().scrub(AT).fault(B, FAULT)],
  ['faulted-cleared', mirror().fault(B, FAULT).clear(AT).finishResilver(AT).scrub(AT)],
  ['zvol-read-failed', single().damage(4)],
  ['zvol-damaged', single().damage(4).scrub(AT)],
  ['zvol-damaged-scrub-cancelled', single().damage(4).scrub(AT).clear(AT).startScrub(AT).cancelScrub(AT)],
  ['zvol-deleted-scrub2', single().damage(4).scrub(AT).deleteDamage().scrub(AT).scrub(AT).clear(AT)],
  ['suspended', single().pull(A)],
  ['suspended-scrub2', single().pull(A).clear(AT).scrub(AT).scrub(AT).clear(AT)],
])('the simulator reaches the state "%s"', (name, pool) => {
  expect(outline(pool.show())).toEqual(outline(RECORDED.get(name)));
});

test('a simulated pool is full at the same share as the real one', () => {
  const real = RECORDED.get('thin-full');
  const pool = new Zpool({ name: 'rpool', disks: [A], size: real.row.size }).fill();
  expect(pool.show().row.alloc / real.row.alloc).toBeCloseTo(1, 2);
  expect(pool.showStorage().avail).toBe(real.storage.avail);
});
