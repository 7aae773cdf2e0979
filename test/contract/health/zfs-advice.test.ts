/** Advice on ZFS and replication invites no loss, and ends the alarm. */
import { sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { describe, expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { hostChecks } from '../../../src/health/backup-server/host.ts';
import { hasLostSource } from '../../../src/health/ha/replication-states.ts';
import { explanationOf } from '../../../src/pve/tasks/explanations.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { definition, detail, GIB, guest, node, replication, storage } from '../../support/health-facts.ts';
import { disks, pool } from './cases-disks.ts';

const mirror = (first = {}) => vdev('mirror-0', {}, vdev('/dev/sda3', first), vdev('/dev/sdb3'));
const DEGRADED = { state: 'DEGRADED' };
const ERRORS = { errors: "4 data errors, use '-v' for a list" };
const CONFIRMED = { ...ERRORS, scan: 'scrub repaired 0B in 00:00:06 with 4 errors on Sun Nov  8 00:34:01 2026' };
const checksOf = (id: string) => healthChecks.filter((check) => check.id === `PVE-${id}`);

function mapOf({ zfsPools }, ...configs) {
  const allGuests = configs.map((one) => one.guest);
  const inventory = { nodes: [node('n1')], guests: allGuests, storages: [] };
  return { allGuests, storageMap: { inventory, definitions: [], configs, zfsPools } };
}

describe('data errors', () => {
  test('of a pool that has stopped are neither a finding nor resolved', () => {
    const stopped = pool(zfsPool([mirror()], { ...ERRORS, state: 'SUSPENDED' }));
    expect(findingsOf('D09', stopped)).toEqual([]);
    const after = changesAfter(checksOf('D09'), pool(zfsPool([mirror()], ERRORS)));
    expect([stopped, pool()].map((later) => after(later).some(({ kind }) => kind === 'resolved'))).toEqual([false, true]);
  });

  test.each([
    ['that no scrub has found', zfsPool([mirror()], ERRORS), false],
    ['while a disk is out', zfsPool([mirror({ state: 'REMOVED' })], { ...CONFIRMED, ...DEGRADED }), false],
    ['that a scrub has found', zfsPool([mirror({ cksum: 4 })], CONFIRMED), true],
  ])('%s', (_, given, needsRestore) => {
    const [{ why, remark }] = findingsOf('D09', pool(given));
    expect(/restore/.test(`${why} ${remark}`)).toBe(needsRestore);
    expect(remark).toMatch(/scrub.*twice.*zpool clear$/);
  });
});

describe.each([
  ['rpool', true],
  ['tank', false],
])('a new disk in %s must be made bootable: %s', (name, boots) => {
  const spare = vdev('spare-0', DEGRADED, vdev('a', { state: 'FAULTED' }), vdev('c'));

  test.each([
    ['D03', zfsPool([mirror({ state: 'REMOVED' })], DEGRADED), /zpool online.*zpool clear/],
    ['D03', zfsPool([mirror({ state: 'FAULTED' })], DEGRADED), /cable.*zpool clear.*otherwise replace/],
    ['D03', zfsPool([mirror(DEGRADED)], DEGRADED), /scrub.*zpool clear/],
    ['D03', zfsPool([mirror(DEGRADED)], { ...DEGRADED, scan: 'resilver in progress' }), /finish.*zpool clear/],
    ['D03', zfsPool([spare], DEGRADED, { spares: [vdev('c', { state: 'INUSE' })] }), /detach/],
    ['D10', zfsPool([mirror({ cksum: 12 })]), /scrub.*zpool clear/],
    ['D12', zfsPool([mirror(), vdev('c')]), /zpool attach/],
    ['D01', zfsPool([mirror()]), /keep the old one/],
    ['D02', zfsPool([mirror()]), /keep the old one/],
  ])('%s, case %#', (id, given, steps) => {
    const pools = pool(given, { name });
    const [{ remark }] = findingsOf(id, { ...pools, ...mapOf(pools), ...disks(sataDisk([], { health: 'FAILED!', wearout: 2 })) });
    expect(remark).toMatch(steps);
    expect(remark.includes('proxmox-boot-tool')).toBe(boots);
  });

  test('on a backup server', () => {
    const [{ remark }] = hostChecks[0].judge({ host: { zfsPools: [{ name, health: 'DEGRADED' }] } });
    expect(remark.includes('proxmox-boot-tool')).toBe(boots);
  });
});

describe('a full storage', () => {
  const vm = (options = '') => detail(guest(100), { scsi0: `s:vm-100-disk-0,size=90G${options}` });
  const container = detail(guest(200, { type: 'lxc', disk: 8 * GIB }), { rootfs: 's:subvol-200-disk-0,size=90G' });
  function found(written: number, user, part = {}, job = undefined) {
    const storages = [storage('s', { plugin: 'zfspool', place: 'tank', shared: false, used: 99 * GIB, ...part })];
    const replicationJobs = job ? [replication('100-0', job).job] : [];
    return findingsOf('S03', {
      storages,
      nodes: [],
      replicationJobs,
      ...mapOf(pool(undefined, { size: 100, alloc: written }), user),
    })[0];
  }

  test('is called full only when nothing is left', () => {
    const titles = [90, 100].map((used) => found(95, vm(), { used: used * GIB }).happened);
    expect(titles).toEqual(['Storage nearly full', 'Storage full']);
  });

  test('names reservations only if the figures show them', () => {
    const all = [found(1, vm()), found(95, vm()), found(1, vm(), { sparse: true })];
    expect(all.map(({ remark }) => /refreservation=none.*overfill/.test(remark))).toEqual([true, false, false]);
    expect(all.map(({ command }) => command)).toEqual(Array(3).fill('ssh n1 zfs list -o space -r tank'));
  });

  test('that is only reserved is a warning if replication needs its last room', () => {
    const harmless = [
      found(1, vm()),
      found(1, vm(), {}, { disabled: true }),
      found(1, vm(',replicate=0'), {}, {}),
      found(1, vm(), { used: 87 * GIB }, {}),
    ];
    expect(harmless.map(({ severity }) => severity)).toEqual(Array(4).fill('info'));
    expect(found(1, vm(), {}, {}).severity).toBe('warning');
  });

  test.each([
    [{ sparse: true }, false],
    [{}, false],
    [{ plugin: 'lvmthin' }, true],
  ])('with %j needs its container trimmed: %s', (part, trims) => {
    const { evidence, remark } = found(95, container, part);
    expect(evidence).toContain('snapshots');
    expect(/trim/.test(`${evidence} ${remark}`)).toBe(trims);
  });

  test("isn't told to trim disks that are too small to explain it", () => {
    const small = detail(guest(100), { scsi0: 's:vm-100-disk-0,size=8G' });
    const { evidence, remark } = found(95, small, { plugin: 'lvmthin' });
    expect(evidence).toMatch(/8 GiB.*leftover/);
    expect(remark).not.toContain('trim');
  });
});

const noSnapshot = (volume: string) => `zfs error: cannot create snapshot 'tank/${volume}@__replicate_100-0_1__': out of space`;

test.each([
  [noSnapshot('vm-100-disk-0'), /^the source.*refreservation/, ['s']],
  [noSnapshot('subvol-100-disk-0'), /^the source.*delete snapshots/, ['s']],
  ['cannot receive incremental stream: out of space', /^the target/, []],
  ['No common base snapshot on volume(s) s:vm-100-disk-0', /back it up; only then remove/, []],
  ['Host key verification failed.', /SSH/, []],
  ["cannot open 'tank/vm-100-disk-0': dataset does not exist", /keep the job/, []],
  ['something new', /which of the two nodes/, []],
])('replication fails with "%s"', (error, advice, full) => {
  const [{ remark, causedBy }] = findingsOf('R01', {
    replication: { jobs: [replication('100-0', {}, { failCount: 2, error })], clockOffset: 0 },
    storageSettings: [
      definition('s', { plugin: 'zfspool', place: 'tank' }),
      definition('t', { plugin: 'zfspool', place: 'ext' }),
    ],
  });
  expect(remark).toMatch(advice);
  expect(causedBy.filter(({ check }) => check === 'PVE-S03')).toEqual(
    full.map((id) => ({ check: 'PVE-S03', storage: id, node: 'n1' })),
  );
});

test("a task's failed snapshot gets the cure with its risk", () => {
  expect(String(explanationOf(noSnapshot('vm-100-disk-0')))).toMatch(/refreservation=none.*overfill/);
});

test.each([
  ['a dead source', { status: 'offline' }, {}, true],
  ['a source that still responds', { status: 'offline', responds: true }, {}, false],
  ['a dead target', {}, { status: 'offline' }, false],
])('starting the replica after %s', (_, source, target, isOffered) => {
  const nodes = [node('n1', source), node('n2', target)];
  const found = findingsOf('R04', { replication: { jobs: [replication('100-0')], clockOffset: 0 }, nodes });
  expect(found.some(({ remark }) => /stays off.*man pvesr/.test(remark))).toBe(isOffered);
  expect(hasLostSource(replication('100-0').job, nodes)).toBe(isOffered);
});

test("a full file system on the source isn't blamed on the target's pool", () => {
  const error = "unable to write '/var/lib/pve-manager/pve-replication-state.json.tmp.7' - No space left on device";
  const jobs = [replication('100-0', {}, { failCount: 2, error })];
  expect(findingsOf('R01', { replication: { jobs, clockOffset: 0 } })[0].remark).toContain('which of the two nodes');
});

test('the job of a target that is gone for good has to be removed', () => {
  const nodes = [node('n1'), node('n2', { status: 'offline' })];
  const [{ remark }] = findingsOf('R04', { replication: { jobs: [replication('100-0')], clockOffset: 0 }, nodes });
  expect(remark).toMatch(/^bring the node back.*gone for good.*pvesr delete/);
});

test("a restore of damaged data doesn't overwrite the guest's sound disks", () => {
  expect(findingsOf('D09', pool(zfsPool([mirror()], CONFIRMED)))[0].remark).toMatch(/new VMID.*once that works, delete/);
});

test('a missing log device is dealt with before the next boot', () => {
  const given = zfsPool([mirror()], DEGRADED, { logs: [vdev('c', { state: 'UNAVAIL' })] });
  expect(findingsOf('D03', pool(given))[0].remark).toContain('before you reboot');
});

test.each(['rpool', 'tank'])('larger disks for %s', (name) => {
  const [{ remark }] = findingsOf('D04', pool(undefined, { name, size: 100, alloc: 95 }));
  expect(remark.includes('proxmox-boot-tool')).toBe(name === 'rpool');
});
