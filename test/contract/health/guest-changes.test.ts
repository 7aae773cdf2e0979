/** A step that edits a guest is offered only if Proxmox VE would accept it. Otherwise the remark names the obstacle. */
import { describe, expect, test } from 'vitest';
import { parseRelease } from '../../../src/api/release.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import type { GuestDetail } from '../../../src/health/engine/guest-detail.ts';
import type { Guest } from '../../../src/pve/inventory/inventory.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { DAY, definition, detail, details, GIB, type GivenFacts, guest, job, storage } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

type Settings = Readonly<Record<string, string | number>>;

const VM: Settings = { scsi0: 'tank:vm-100-disk-0,size=8G', boot: 'order=scsi0' };
const CT: Settings = { rootfs: 'tank:subvol-100-disk-0,size=8G' };
const UNUSED: Settings = { unused0: 'tank:vm-100-disk-1' };
const DATABASE = 'mp=/var/lib/mysql,size=20G';
const MOUNT = `tank:subvol-100-disk-1,${DATABASE}`;
const EFI = 'tank:vm-100-disk-2,efitype=4m,pre-enrolled-keys=1';

const NO_SNAPSHOTS: GuestDetail['snapshots'] = { snapshots: [], parentOfCurrent: undefined };
const snapshotsNamed = (name: string, state?: string): GuestDetail['snapshots'] => ({
  snapshots: [{ name, state, parent: undefined, depth: 0, time: undefined, vmState: false, description: undefined }],
  parentOfCurrent: name,
});

const pendingOf = (settings: Readonly<Record<string, string | undefined>>): GuestDetail['changes'] =>
  Object.entries(settings).map(([key, after]) => ({ key, now: undefined, after, deleted: after === undefined }));

interface Subject {
  readonly config: Settings;
  readonly guest?: Partial<Guest>;
  readonly detail?: Partial<GuestDetail>;
  readonly facts?: GivenFacts;
}

function adviceOn(id: string, subject: Subject) {
  const who = guest(100, { type: 'rootfs' in subject.config ? 'lxc' : 'qemu', uptime: 30 * DAY, ...subject.guest });
  const all = details(detail(who, subject.config, { snapshots: NO_SNAPSHOTS, ...subject.detail }));
  const [finding] = findingsOf(id, {
    ...{ details: all, snapshots: all, guests: [who], allGuests: [who], guestStates: [who], running: [], jobs: [job('a')] },
    definitions: [definition('tank', { plugin: 'zfspool' }), definition('hdd', { plugin: 'dir' })],
    storages: [storage('local', { shared: false })],
    ...subject.facts,
  });
  return finding ?? expect.unreachable(`${id} found nothing`);
}

interface Edit extends Subject {
  /** What the step would leave pending on a running guest, if it sets anything. */
  readonly pending?: Readonly<Record<string, string>>;
  readonly isBlockedByProtection?: true;
}

const EDITS: readonly (readonly [id: string, what: string, Edit])[] = [
  ['B13', "a VM's disk", { config: { scsi0: `${VM['scsi0']},backup=0` }, pending: { scsi0: String(VM['scsi0']) } }],
  ['B13', 'a mount point', { config: { ...CT, mp0: MOUNT }, pending: { mp0: `${MOUNT},backup=1` }, isBlockedByProtection: true }],
  ['G02', 'a resume', { config: VM, guest: { status: 'io-error' } }],
  ['G02', 'a reset', { config: VM, guest: { status: 'internal-error' } }],
  ['G03', 'a resize', { config: CT, guest: { disk: 7.9 * GIB, maxDisk: 8 * GIB } }],
  ['G13', 'a snapshot', { config: VM, detail: { snapshots: snapshotsNamed('half', 'prepare') } }],
  ['G15', 'the agent', { config: VM, pending: { agent: 'enabled=1' } }],
  ['G19', 'an image', { config: { ...VM, ide2: 'local:iso/a.iso,media=cdrom' }, pending: { ide2: 'none,media=cdrom' } }],
  ['G23', 'the start at boot', { config: VM, pending: { onboot: '1' } }],
  ['G25', "a VM's disk", { config: { ...VM, ...UNUSED }, isBlockedByProtection: true }],
  ['G25', "a container's disk", { config: { ...CT, ...UNUSED }, isBlockedByProtection: true }],
  ['G35', 'the keys', { config: { ...VM, bios: 'ovmf', efidisk0: EFI }, pending: { efidisk0: `${EFI},ms-cert=2023k` } }],
];

describe.each(EDITS)('the step of %s for %s', (id, _what, edit) => {
  const usualSteps = () => adviceOn(id, edit).change?.steps ?? expect.unreachable('no step');

  test('gives way to a remark on the lock', () => {
    const { change, remark } = adviceOn(id, { ...edit, guest: { ...edit.guest, lock: 'migrate' } });
    expect([change, remark]).toEqual([undefined, expect.stringContaining('locked (migrate)')]);
  });

  test('gives way to protection only if that blocks it', () => {
    const { change, remark = '' } = adviceOn(id, { ...edit, config: { ...edit.config, protection: 1 } });
    const expected = edit.isBlockedByProtection ? [undefined, true] : [usualSteps(), false];
    expect([change?.steps, String(remark).includes('protected')]).toEqual(expected);
  });

  test('gives way to its own pending change, and to no unrelated one', () => {
    const withPending = (settings) => adviceOn(id, { ...edit, detail: { ...edit.detail, changes: pendingOf(settings) } });
    expect(withPending({ cores: '4' }).change?.steps).toEqual(usualSteps());
    const { change, remark = '' } = withPending(edit.pending ?? {});
    const expected = edit.pending === undefined ? [usualSteps(), false] : [undefined, true];
    expect([change?.steps, String(remark).includes('already pending')]).toEqual(expected);
  });
});

/** They start a backup, which edits nothing but needs the guest's lock. */
const BACKUP_CHECKS = ['B10', 'B11'];
/** G01's step clears the lock, and G41 doesn't judge a locked VM. */
const WITHOUT_OBSTACLES = ['G01', 'G41'];

test('those are all the checks with a step that acts on a guest', () => {
  const actsOnGuest = (id: string): boolean =>
    findingsOf(id, CASES[`PVE-${id}`]?.fires ?? {}).some(({ change }) => / (?:qm|pct|vzdump) /.test(String(change?.steps)));
  const ids = healthChecks.flatMap(({ id }) => (id.startsWith('PVE-') ? id.slice('PVE-'.length) : []));
  const known = new Set([...EDITS.map(([id]) => id), ...BACKUP_CHECKS, ...WITHOUT_OBSTACLES]);
  const advice =
    "pass these checks' steps through adviseChange, and add a row for each to EDITS in test/contract/health/guest-changes.test.ts";
  expect(
    ids.filter(actsOnGuest).filter((id) => !known.has(id)),
    advice,
  ).toEqual([]);
});

describe('a lock', () => {
  test.each([
    ['G01', 'backup', {}, ['ssh n1 qm unlock 100']],
    ['G02', 'backup', { status: 'io-error' }, ['ssh n1 qm resume 100']],
    ['G13', 'snapshot', {}, ['ssh n1 qm unlock 100', 'ssh n1 qm delsnapshot 100 half --force 1']],
  ])('leaves the steps of %s, which get past a %s lock', (id, lock, state, steps) => {
    const subject = { config: VM, guest: { ...state, lock }, detail: { snapshots: snapshotsNamed('half', 'prepare') } };
    expect(adviceOn(id, subject).change?.steps).toEqual(steps);
  });

  test('counts if only the configuration shows it', () => {
    expect(adviceOn('G15', { config: { ...VM, lock: 'backup' } }).change).toBeUndefined();
  });

  test.each(['suspended', 'mounted', 'migrate'])(
    '%s is left to the check of stale locks, which knows how to remove it',
    (lock) => {
      const { remark } = adviceOn('G25', { config: { ...VM, ...UNUSED }, guest: { lock } });
      expect(remark).toMatch(/must wait/);
      expect(remark).not.toMatch(/unlock/);
    },
  );

  test("gives way to protection, which doesn't pass by itself", () => {
    expect(adviceOn('G25', { config: { ...VM, ...UNUSED, protection: 1 }, guest: { lock: 'backup' } }).remark).toContain(
      'protected',
    );
  });

  test.each(['PVE-B11', 'PBS-J01'])('is named by %s, in place of a backup by hand', (id) => {
    const fires = { ...CASES['PVE-B10'].fires, ...CASES[id].fires };
    const locked = findingsOf(id, { ...fires, guests: fires.guests?.map((each) => ({ ...each, lock: 'migrate' })) });
    expect([locked[0].change, locked[0].remark]).toEqual([undefined, expect.stringContaining('locked (migrate)')]);
  });

  test('keeps the sentence that the mail needs, and blocks a backup by hand', () => {
    const { fires } = CASES['PVE-B10'];
    const usual = findingsOf('B10', fires).find(({ change }) => change !== undefined) ?? expect.unreachable('no step');
    const locked = findingsOf('B10', { ...fires, guests: fires.guests?.map((each) => ({ ...each, lock: 'migrate' })) });
    const { change, remark } = locked.find(({ on }) => on.vmid === usual.on.vmid) ?? expect.unreachable('no finding');
    expect([change, remark]).toEqual([undefined, expect.stringMatching(`^${usual.remark}.* locked `)]);
  });
});

describe('another pending change of the same setting', () => {
  test("is kept by the agent's step", () => {
    const changes = pendingOf({ agent: '0,fstrim_cloned_disks=1' });
    const { change } = adviceOn('G15', { config: { ...VM, agent: '0,type=isa' }, detail: { changes } });
    expect(change?.steps).toEqual(['ssh n1 qm set 100 --agent 1,fstrim_cloned_disks=1']);
  });

  test.each([`${MOUNT},ro=1`, undefined])("isn't overwritten by a mount point's: %s", (mp0) => {
    const { change, remark } = adviceOn('B13', { config: { ...CT, mp0: MOUNT }, detail: { changes: pendingOf({ mp0 }) } });
    expect([change, remark]).toEqual([undefined, expect.stringContaining('another change to mp0')]);
  });
});

test("a cache mode that is pending isn't asked for again", () => {
  const config = { scsi0: `${VM['scsi0']},cache=unsafe` };
  const { remark } = adviceOn('G27', { config, detail: { changes: pendingOf({ scsi0: String(VM['scsi0']) }) } });
  expect(remark).toContain('already pending');
});

test('of two images, the step ejects the one whose removal is not pending yet', () => {
  const config = { ...VM, ide0: 'local:iso/a.iso,media=cdrom', ide2: 'local:iso/b.iso,media=cdrom' };
  const { change } = adviceOn('G19', { config, detail: { changes: pendingOf({ ide0: undefined }) } });
  expect(change?.steps).toEqual(['ssh n1 qm set 100 --ide2 none,media=cdrom']);
});

describe('an unused disk', () => {
  const DATA = { scsi1: 'tank:vm-100-disk-3,size=500G' };

  test.each<[string, Settings, GuestDetail['changes'], boolean]>([
    ['was imported into a VM without disks', { boot: 'order=net0', efidisk0: EFI }, [], false],
    ['is the only one of a VM without a boot order', {}, [], false],
    ['was detached from a VM that keeps its data disk', { ...DATA, boot: 'order=net0' }, [], false],
    ['replaces a system disk that is being detached', VM, pendingOf({ scsi0: undefined }), false],
    ['was the only entry of the boot order', { ...DATA, boot: ' ' }, [], false],
    ['was the boot disk of an old configuration', { ...DATA, boot: 'cdn', bootdisk: 'scsi0' }, [], false],
    ['lies beside an ISO image that is attached as a disk', { sata0: 'local:iso/a.iso' }, [], false],
    ['belongs to a VM that boots from a PCI device', { hostpci0: '0000:01:00', boot: 'order=hostpci0' }, [], true],
    ['lies beside the system disk', VM, [], true],
    ['lies beside another disk, without a boot order', DATA, [], true],
  ])('that %s', (_what, config, changes, isDeleted) => {
    const { change, remark = '' } = adviceOn('G25', { config: { ...config, ...UNUSED }, detail: { changes } });
    expect([change !== undefined, String(remark).includes('attach it')]).toEqual([isDeleted, !isDeleted]);
  });

  test('that a pending change attaches is neither deleted nor attached again', () => {
    const changes = pendingOf({ sata0: String(UNUSED['unused0']) });
    const { change, remark } = adviceOn('G25', { config: { boot: 'order=net0', ...UNUSED }, detail: { changes } });
    expect([change, remark]).toEqual([undefined, expect.stringContaining('pending')]);
  });

  test("can't be attached while the VM is locked", () => {
    expect(adviceOn('G25', { config: UNUSED, guest: { lock: 'create' } }).remark).toMatch(/attach it.*locked \(create\)/);
  });

  test('is never a reason to lift protection', () => {
    const advisesLifting = (id: string, config: Settings): boolean =>
      String(adviceOn(id, { config: { ...CT, ...config, protection: 1 } }).remark).includes('protection off');
    expect([advisesLifting('G25', UNUSED), advisesLifting('B13', { mp0: MOUNT })]).toEqual([false, true]);
  });

  test.each([
    ['unread', undefined, false, true],
    ['none', NO_SNAPSHOTS, true, false],
    ['one', snapshotsNamed('before'), false, true],
  ])('with the snapshots %s', (_what, snapshots, isDeleted, namesSnapshot) => {
    const { change, remark } = adviceOn('G25', { config: { ...VM, ...UNUSED }, detail: { snapshots } });
    expect([change !== undefined, /snapshot/.test(change?.risk ?? String(remark))]).toEqual([isDeleted, namesSnapshot]);
  });
});

describe('including a mount point in backups', () => {
  const ON_DIRECTORY = `hdd:100/vm-100-disk-1.raw,${DATABASE}`;

  test.each<[string, Settings, string, boolean]>([
    ["that can't take snapshots", { mp0: ON_DIRECTORY }, 'snapshot', true],
    ["beside a root disk that can't", { rootfs: 'hdd:100/vm-100-disk-0.raw,size=8G', mp0: MOUNT }, 'snapshot', true],
    ['on a storage of an unknown type', { mp0: `hidden:vm-100-disk-1,${DATABASE}` }, 'snapshot', true],
    ['in suspend mode', { mp0: MOUNT }, 'suspend', true],
    ['in stop mode', { mp0: ON_DIRECTORY }, 'stop', false],
    ['that takes snapshots, beside a bind mount', { mp0: MOUNT, mp1: '/dev/shm,mp=/tmp' }, 'snapshot', false],
  ])('%s', (_what, config, mode, isCopied) => {
    const { change, remark } = adviceOn('B13', { config: { ...CT, ...config }, facts: { jobs: [job('a', { mode })] } });
    expect(change?.steps).toEqual([`ssh n1 pct set 100 --mp0 ${config['mp0']},backup=1`]);
    expect([change?.risk, remark].map((text) => String(text).includes('temporary directory'))).toEqual([isCopied, isCopied]);
  });

  test.each([
    [undefined, true],
    ['/scratch', false],
  ])('with the tmpdir %s, the root file system is at risk: %s', (temporaryDirectory, isAtRisk) => {
    const facts = { jobs: [job('a', { temporaryDirectory })] };
    const { remark } = adviceOn('B13', { config: { ...CT, mp0: ON_DIRECTORY }, facts });
    expect(String(remark).includes('root file system')).toBe(isAtRisk);
  });

  test('still warns of the copy once the change is pending', () => {
    const changes = pendingOf({ mp0: `${ON_DIRECTORY},backup=1` });
    const { remark } = adviceOn('B13', { config: { ...CT, mp0: ON_DIRECTORY }, detail: { changes } });
    expect(remark).toMatch(/already pending.*temporary directory/);
  });

  test('that the job skips by its path needs a change to the job, and none to the guest', () => {
    const facts = { jobs: [job('a', { excludedPaths: ['/var/lib/mysql'] })] };
    const { change, remark } = adviceOn('B13', { config: { ...CT, mp0: `${MOUNT},backup=1` }, facts });
    expect([change, remark]).toEqual([undefined, expect.stringContaining('exclude-path')]);
  });
});

test.each([
  ['7.4.20', false],
  ['8.4.21', true],
  ['9.1.1', true],
])('on %s, the command that enrols the keys is offered: %s', (version, isOffered) => {
  const { change } = adviceOn('G35', { config: { bios: 'ovmf', efidisk0: EFI }, facts: { release: parseRelease(version) } });
  expect(change !== undefined).toBe(isOffered);
});
