/** Volumes that are left out on purpose, each beside the accident that looks like it. */
import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { definition, detail, details, GIB, type GivenFacts, guest, job } from '../../../test/support/health-facts.ts';

type Raw = Readonly<Record<string, string>>;
const SYSTEM = { qemu: { scsi0: 'tank:vm-100-disk-0,size=32G' }, lxc: { rootfs: 'tank:subvol-100-disk-0,size=8G' } };
const VOLUME = 'tank:subvol-100-disk-1,size=200G';
const DISK = 'tank:vm-100-disk-1,backup=0';

function excluding(type: 'qemu' | 'lxc', volumes: Raw, more: GivenFacts = {}) {
  const one = guest(100, { type, name: 'vault' });
  return findingsOf('B13', {
    jobs: [job('nightly')],
    guests: [one, guest(101)],
    details: details(detail(one, { ...SYSTEM[type], ...volumes })),
    ...more,
  });
}

const served = (server: string) => ({ definitions: [definition('store', { plugin: 'pbs', server })] });
const reports = (address: string) => ({ ...served('192.0.2.40'), guestAddresses: new Map([[100, [address]]]) });
const mounts = (mount: string, gib: number) => ({
  leftOutFileSystems: new Map([[100, [{ mount, type: 'ext4', used: 1, total: gib * GIB, device: undefined }]]]),
});

test.each<[string, 'qemu' | 'lxc', Raw, string, GivenFacts?]>([
  ['media, with backup=0', 'lxc', { mp0: `${VOLUME},mp=/media,backup=0` }, 'info'],
  ['a database, with backup=0', 'lxc', { mp0: `${VOLUME},mp=/var/lib/mysql,backup=0` }, 'critical'],
  ['a database in a bind mount', 'lxc', { mp0: '/tank/db,mp=/var/lib/mysql' }, 'warning'],
  ['a cache, with backup=0', 'lxc', { mp0: `${VOLUME},mp=/var/cache/x,backup=0` }, 'info'],
  ['a volume that is only mounted like a cache', 'lxc', { mp0: `${VOLUME},mp=/var/cache/x` }, 'critical'],
  ["another guest's volume", 'lxc', { mp0: 'tank:subvol-101-disk-1,size=200G,mp=/srv' }, 'info'],
  ['the volume of a guest that is gone', 'lxc', { mp0: 'tank:subvol-99-disk-1,size=200G,mp=/srv' }, 'critical'],
  ['a disk that is only named like scratch space', 'qemu', { scsi1: `${DISK},serial=scratch,size=200G` }, 'critical'],
  ['a small disk', 'qemu', { scsi1: `${DISK},size=10G` }, 'info', mounts('/scratch', 9.3)],
  ['a small disk with a database', 'qemu', { scsi1: `${DISK},size=10G` }, 'warning', mounts('/var/lib/mysql', 9.3)],
  ['a small disk beside a database', 'qemu', { scsi1: `${DISK},size=10G` }, 'info', mounts('/var/lib/mysql', 5)],
  [
    'a small disk beside a saved one of its size',
    'qemu',
    { scsi1: `${DISK},size=10G`, scsi2: 'tank:vm-100-disk-2,size=10G' },
    'info',
    mounts('/var/lib/mysql', 9.3),
  ],
  [
    "the disk of a VM that reports the backup server's address",
    'qemu',
    { scsi1: `${DISK},size=1T` },
    'info',
    reports('192.0.2.40'),
  ],
  ['the disk of a VM that reports another', 'qemu', { scsi1: `${DISK},size=1T` }, 'critical', reports('192.0.2.41')],
  [
    'the disk of a VM that is only named like the server',
    'qemu',
    { scsi1: `${DISK},size=1T` },
    'critical',
    served('vault.example'),
  ],
])('backups without %s', (_, type, volumes, severity, more) => {
  expect(excluding(type, volumes, more).map((found) => found.severity)).toEqual([severity]);
});

test('each volume is a fault of its own, with its own change', () => {
  const found = excluding('lxc', { mp0: '/tank/films,mp=/films', mp1: `${VOLUME},mp=/srv`, mp2: '/tank/db,mp=/var/lib/mysql' });
  expect(found.map(({ fault, severity, change }) => [fault, severity, change?.steps])).toEqual([
    ['mp1', 'critical', [`ssh n1 pct set 100 --mp1 ${VOLUME},mp=/srv,backup=1`]],
    ['mp2', 'critical', undefined],
  ]);
});

const PASSED = '/dev/disk/by-id/ata-A,size=500G,backup=0';

test.each<[string, Raw, string[]]>([
  ['is the only one', { scsi0: PASSED }, ['critical']],
  ['boots, beside a saved one', { scsi1: PASSED, boot: 'order=ide2;scsi1;scsi0' }, ['critical']],
  ['boots by the legacy setting', { scsi1: PASSED, bootdisk: 'scsi1' }, ['critical']],
  ['is one of two, with no boot order and none saved', { scsi0: PASSED, scsi1: PASSED }, ['critical']],
  ['holds data', { scsi1: PASSED, boot: 'order=scsi0;scsi1' }, ['info']],
  ['lies beside a saved one, with no boot order', { sata0: PASSED }, ['info']],
  ['is the only one of a VM that boots from USB', { scsi0: PASSED, boot: 'order=usb0' }, ['info']],
  ['is read-only', { scsi0: `${PASSED},ro=1` }, ['info']],
])('backups without a passed-through disk that %s', (_, volumes, severities) => {
  expect(excluding('qemu', volumes).map(({ severity }) => severity)).toEqual(severities);
});

test('a passed-through boot disk can be included', () => {
  const [found] = excluding('qemu', { scsi0: PASSED });
  expect(found?.change?.steps).toEqual(['ssh n1 qm set 100 --scsi0 /dev/disk/by-id/ata-A,size=500G,backup=1']);
});

test.each([
  ['/tank/photos,mp=/photos,backup=1', [['info', true]]],
  ['/tank/photos,mp=/photos', [['info', false]]],
])('a bind mount %s: the finding says if the flag is ignored', (mp0, expected) => {
  const found = excluding('lxc', { mp0 });
  expect(found.map((finding) => [finding.severity, JSON.stringify(finding).includes('even with backup=1')])).toEqual(expected);
});
