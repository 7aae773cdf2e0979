/** Ways in which an owner gets to a backup that wouldn't restore the guest, each beside an innocent twin. */

import { describe, expect, test } from 'vitest';
import { volumeOf } from '../../support/backup-world.ts';
import { fingerprintOf, RestoreWorld, VIEWS } from './restore-world.ts';

const [VM, CT] = [100, 101];
const OVERWRITING = 'over container 101 deletes';

/** All guests have been backed up for three nights. */
function worldFor(view, { storage = 'nas', keep = 7, key } = {}) {
  const world = new RestoreWorld(view);
  world.pbs['encryption-key'] = key;
  world.addJob('nightly', world[storage], { keep });
  world.nights(3);
  return world;
}

const askAbout = (world, vmid) => world.tryToAsk('check_backup_coverage', { vmid });
const textOf = ({ summary, notes = [] }) => [summary, ...notes].join(' ');

/** Returns the verdict and the backup, which the guest's own answer, the list and get_guest must share. */
async function verdictOn(world, vmid) {
  const { guests: own } = await askAbout(world, vmid);
  const { guests: all } = await world.tryToAsk('check_backup_coverage', {});
  const { restore } = await world.tryToAsk('get_guest', { vmid, sections: ['backups'] });
  const verdicts = [own[0], all.find((row) => row.vmid === vmid), restore].map((row) => [row.can_restore, row.volid]);
  expect(verdicts).toEqual([verdicts[0], verdicts[0], verdicts[0]]);
  return verdicts[0];
}

const lastBackupOf = (world, vmid) => volumeOf(world.guest(vmid).lastArchive);

describe.each(VIEWS)('with %s', (view) => {
  test('a healthy guest gets a plain yes', async () => {
    const world = worldFor(view);
    for (const vmid of [VM, CT]) {
      expect(await verdictOn(world, vmid)).toEqual(['yes', lastBackupOf(world, vmid)]);
      expect((await askAbout(world, vmid)).guests[0].issues).toBeUndefined();
    }
  });

  test.each([{ hasNoDisk: true }, { savesNoDisk: true }])('after %j, the last backup with a disk is named', async (change) => {
    const world = worldFor(view);
    const withDisk = lastBackupOf(world, VM);
    Object.assign(world.guest(VM), change);
    world.nights(2);
    expect(await verdictOn(world, VM)).toEqual(['yes', withDisk]);
    const { guests } = await world.tryToAsk('check_backup_coverage', { vmid: VM, fields: ['state', 'today'] });
    expect(guests).toMatchObject([{ state: 'incomplete', today: 'old' }]);
  });

  test("once the last backup with a disk is pruned, the empty ones don't get a yes", async () => {
    const world = worldFor(view, { keep: 2 });
    world.guest(VM).hasNoDisk = true;
    world.nights(2);
    const listsAll = view === 'preview' || view === 'lists';
    expect(await verdictOn(world, VM)).toEqual([listsAll ? 'no' : 'unknown', lastBackupOf(world, VM)]);
  });

  test('a VM that never had a disk keeps its yes', async () => {
    const world = new RestoreWorld(view);
    world.guest(VM).hasNoDisk = true;
    world.addJob('nightly', world.nas);
    world.nights(3);
    expect(await verdictOn(world, VM)).toEqual(['yes', lastBackupOf(world, VM)]);
  });

  test.each([
    ['the same key', fingerprintOf(1), 'yes'],
    ['a key without a fingerprint', '1', 'yes'],
    ['another key', fingerprintOf(2), 'unknown'],
    ['no key', undefined, 'unknown'],
  ])('encrypted backups on a storage with %s', async (_, key, verdict) => {
    const world = worldFor(view, { storage: 'pbs', key: fingerprintOf(1) });
    world.pbs['encryption-key'] = key;
    for (const vmid of [VM, CT]) expect(await verdictOn(world, vmid)).toEqual([verdict, lastBackupOf(world, vmid)]);
    expect((await askAbout(world, VM)).summary).toContain(', encrypted');
    const { summary } = await world.tryToAsk('check_backup_coverage', {});
    const { findings = [] } = await world.tryToAsk('check_health', { check: ['B18'] });
    expect([/\bkey\b/.test(summary), findings.map(({ severity }) => severity)]).toEqual(
      verdict === 'yes' ? [false, []] : [true, ['info']],
    );
  });

  test('a container in no job is partly restorable if its backup lacks a volume', async () => {
    const world = new RestoreWorld(view);
    world.guest(CT).savesData = false;
    world.nights();
    world.backUpNow(world.guest(CT), world.nas);
    expect(await verdictOn(world, CT)).toEqual(['partly', lastBackupOf(world, CT)]);
    expect((await world.tryToAsk('check_backup_coverage', {})).summary).toContain('1 of these backups lacks');
  });

  test.each([
    ['an error in the archive', 'restore failed - short vma extent', 'unknown'],
    ['a full target', "cannot create 'tank/vm-900-disk-0': out of space", 'yes'],
    ['a stop by its user', 'received interrupt', 'yes'],
  ])('after a restore that failed by %s', async (_, error, verdict) => {
    const world = worldFor(view);
    const { lastArchive } = world.guest(VM);
    world.failToRestore(lastArchive, 'n2', error);
    expect(await verdictOn(world, VM)).toEqual([verdict, volumeOf(lastArchive)]);
    expect((await askAbout(world, VM)).guests[0]).toMatchObject({ state: 'covered', issues: [expect.stringContaining(error)] });
    expect((await verdictOn(world, 102))[0]).toBe('yes');

    world.restore({ vmid: 900, type: 'qemu', node: 'n1' }, lastArchive);
    expect((await verdictOn(world, VM))[0]).toBe('yes');
    expect((await askAbout(world, VM)).guests[0].issues).toBeUndefined();
  });

  test("a restore whose log can't be read may have failed on the backup, or have replaced the guest", async () => {
    const failed = worldFor(view);
    failed.failToRestore(failed.guest(VM).lastArchive, 'n1', 'restore failed');
    const replaced = worldFor(view);
    replaced.restore(replaced.guest(VM), replaced.guest(102).lastArchive);
    for (const world of [failed, replaced]) {
      world.fails = ({ upid }) => upid?.includes('qmrestore');
      expect((await verdictOn(world, VM))[0]).toBe('unknown');
    }
  });

  test("a removed guest's backup is judged too", async () => {
    const world = worldFor(view, { storage: 'pbs', key: fingerprintOf(1) });
    const { lastArchive } = world.guest(CT);
    world.remove(world.guest(CT));
    world.failToRestore(lastArchive, 'n1', 'unexpected end of input');
    world.pbs['encryption-key'] = undefined;
    const answer = await askAbout(world, CT);
    expect(answer.orphans.map(({ volid }) => volid)).toEqual([volumeOf(lastArchive)]);
    expect(textOf(answer)).toMatch(/name no key.*unexpected end of input/);
  });
});

describe('what a no needs', () => {
  function worldWithoutBackupOf(vmid) {
    const world = new RestoreWorld('lists');
    world.addJob('nightly', world.nas, { exclude: [vmid] });
    world.nights(3);
    return world;
  }

  test('every backup storage was listed', async () => {
    expect(await verdictOn(worldWithoutBackupOf(VM), VM)).toEqual(['no', undefined]);
  });

  test.each([
    ['backup', 'unknown'],
    ['iso', 'no'],
  ])('a disabled storage for %s gives %s', async (content, verdict) => {
    const world = worldWithoutBackupOf(VM);
    Object.assign(world.pbs, { state: 'disabled', content });
    expect(await verdictOn(world, VM)).toEqual([verdict, undefined]);
    const [{ issues }] = (await askAbout(world, VM)).guests;
    expect(issues.some((issue) => issue.includes('pbs (disabled)'))).toBe(verdict === 'unknown');
  });

  test("without the storages' settings, a job's disabled storage isn't taken to be gone", async () => {
    const world = worldFor('lists', { storage: 'pbs' });
    world.pbs.state = 'disabled';
    world.fails = ({ path }) => path === '/storage';
    expect((await askAbout(world, VM)).guests[0]).toMatchObject({ can_restore: 'unknown', state: 'hidden' });
  });

  test("a storage that wasn't asked isn't taken to be empty", async () => {
    const world = worldFor('lists');
    world.fails = ({ path }) => path === '/access/permissions';
    const answer = await world.tryToAsk('get_guest', { vmid: VM, sections: ['backups'] });
    expect(answer.restore.can_restore).not.toBe('no');
    expect(textOf(answer)).not.toMatch(/has no backup|No backups of this guest/);
    expect(textOf(await worldWithoutBackupOf(VM).tryToAsk('get_guest', { vmid: VM, sections: ['backups'] }))).toMatch(
      /has no backup.*No backups of this guest/,
    );
  });
});

describe('the log of the backup to restore', () => {
  /** The only backup is ten days old, and from when the data disk was still excluded. */
  function worldWithOldBackup() {
    const world = new RestoreWorld('preview');
    world.addJob('others', world.nas, { exclude: [VM] });
    world.nights();
    world.guest(VM).savesData = false;
    world.run('n1', [world.guest(VM), world.guest(CT)], { storage: world.nas }, '100 101 --mode snapshot', {});
    world.guest(VM).savesData = true;
    return world;
  }

  test('is read, however old', async () => {
    const world = worldWithOldBackup();
    world.nights(10);
    expect((await verdictOn(world, VM))[0]).toBe('partly');
  });

  test('is found on the node that the guest has left', async () => {
    const world = worldWithOldBackup();
    world.migrate(world.guest(VM));
    world.nights(10);
    expect((await verdictOn(world, VM))[0]).toBe('partly');
  });

  test.each(['/log', '/tasks'])('leaves the verdict open if %s fails', async (ending) => {
    const world = worldWithOldBackup();
    world.nights(10);
    world.fails = ({ path }) => path.endsWith(ending);
    expect((await verdictOn(world, VM))[0]).toBe('unknown');
  });

  test("a logged backup isn't trusted if a later log, which may have pruned it, can't be read", async () => {
    const world = worldFor('logs', { keep: 1 });
    const lastNight = world.tasks.find(({ node }) => node === 'n1');
    world.fails = ({ upid }) => upid === lastNight.upid;
    expect((await verdictOn(world, VM))[0]).toBe('unknown');
  });

  test("among many guests, a container in no job needs no request if its backup's log excludes nothing", async () => {
    const world = new RestoreWorld('preview');
    for (let vmid = 201; vmid < 421; vmid += 2) world.guests.push({ ...world.guest(CT), vmid, identity: vmid });
    world.guest(CT).savesData = false;
    world.nights();
    world.run('n1', world.guestsOf({}, 'n1'), { storage: world.nas }, '--all 1', {});
    const { guests } = await world.tryToAsk('check_backup_coverage', { limit: 1000 });
    expect(guests.filter(({ can_restore: verdict }) => verdict === 'partly').map(({ vmid }) => vmid)).toEqual([CT]);
    expect(world.requests.filter(({ path }) => path.includes('/lxc/')).map(({ vmid }) => vmid)).toEqual([CT]);
  });
});

test('a datastore that fails leaves the verdict open, also if only a certificate ties the storage to its server', async () => {
  const world = worldFor('server', { storage: 'pbs' });
  Object.assign(world.pbs, { server: '10.0.0.9', fingerprint: fingerprintOf(7) });
  world.serverFingerprints = [fingerprintOf(7).toUpperCase()];
  expect((await askAbout(world, VM)).guests[0]).toMatchObject({ can_restore: 'yes', source: 'backup-server' });
  world.fails = ({ path }) => /^server .*\/(?:groups|namespace|snapshots)$/.test(path);
  expect((await askAbout(world, VM)).guests[0]).toMatchObject({ can_restore: 'unknown', state: 'hidden' });
});

describe.each([
  ['lacks a volume', false],
  ['is whole', true],
])("whoever names a container's backup that %s", (_, savesData) => {
  test.each([
    ['check_backup_coverage', { vmid: CT }],
    ['check_backup_coverage', { node: 'n1' }],
    ['check_backup_coverage', { fields: ['volid'] }],
    ['get_guest', { vmid: CT }],
    ['list_storage_content', { vmid: CT, content: 'backup' }],
  ])(`${savesData ? "doesn't warn" : 'warns'} of restoring over it: %s %j`, async (tool, args) => {
    const world = new RestoreWorld('lists');
    for (const vmid of [VM, CT]) world.guest(vmid).savesData = savesData;
    world.addJob('nightly', world.nas);
    world.nights(2);
    expect(textOf(await world.tryToAsk(tool, args)).includes(`${OVERWRITING} mp0`)).toBe(!savesData);
  });
});

test("a lost node's table has each guest's verdict, and warns of restoring over a container", async () => {
  const world = new RestoreWorld('lists');
  world.guest(CT).savesData = false;
  world.addJob('plain', world.nas, { vmids: [VM, CT] });
  world.addJob('encrypted', Object.assign(world.pbs, { 'encryption-key': fingerprintOf(1) }), { vmids: [102] });
  world.nights(2);
  world.pbs['encryption-key'] = undefined;
  world.offline.add('n1');
  const answer = await world.tryToAsk('get_node_status', { node: 'n1' });
  expect(answer.guests_on_node.map((row) => [row.vmid, row.can_restore])).toEqual([
    [VM, 'yes'],
    [CT, 'partly'],
    [102, 'unknown'],
  ]);
  expect(textOf(answer)).toContain(OVERWRITING);
});

test("a guest's earlier backups can be named: by their snapshots, or else by a command that lists them", async () => {
  const connected = worldFor('server', { storage: 'pbs' });
  const { snapshots } = await connected.tryToAsk('list_backup_snapshots', { vmid: VM });
  expect(snapshots.map(({ snapshot }) => snapshot)).toEqual(connected.archivesOf(VM).map(({ name }) => name));
  const hidden = await worldFor('logs').tryToAsk('list_storage_content', { vmid: VM, storage: 'nas' });
  expect(textOf(hidden)).toContain('pvesm list nas --content backup --vmid 100');
});

test('a period names the guest without a backup, and not those that a script saves', async () => {
  const world = new RestoreWorld('lists');
  for (let night = 0; night < 5; night += 1) {
    world.nights();
    world.run('n1', [world.guest(VM), world.guest(CT)], { storage: world.nas, keep: 7 }, '100 101 --mode snapshot', {});
  }
  const { summary } = await world.tryToAsk('check_backup_coverage', { since: '3d', node: 'n1' });
  expect(summary).toMatch(/Guest 102 had no good backup.*1 guest isn't covered \(102\); 2 guests have a fresh backup but no job/);
});
