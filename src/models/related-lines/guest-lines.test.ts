import { describe, expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../../test/support/digest.ts';
import { problemLinesIn } from '../../logs/digest-lines.ts';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { parseMappings } from '../../pve/nodes/read-mappings.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import type { Dependency } from '../dependencies/dependencies.ts';
import { type LoggedGuest, linesAboutGuest } from './guest-lines.ts';

const FOUND: Row = [2 * DAY, 'kernel: usb 2-4: New USB device found, idVendor=12ab, idProduct=0001'];
const linesOf = (guest: Partial<LoggedGuest>, ...rows: readonly Row[]) =>
  linesAboutGuest(digestOfRows([...ordinaryDays(), FOUND, ...rows]), { vmid: 140, ...guest });
const own = (guest: Partial<LoggedGuest>, ...rows: readonly Row[]) => problemLinesIn(linesOf(guest, ...rows).own);
const vm = (values: object) => ({ config: parseGuestConfig(values, 'qemu') });
const ct = (values: object) => ({ config: parseGuestConfig(values, 'lxc') });

const mappings = [
  ...parseMappings([{ id: 'card', map: ['node=n1,path=0000:41:00.0,id=1111:2222'] }], 'pci'),
  ...parseMappings([{ id: 'stick', map: ['node=n1,id=12ab:0001'] }], 'usb'),
];
const disks = parseDisks([{ devpath: '/dev/sdc', by_id_link: '/dev/disk/by-id/ata-DISK_A1' }], false);
const loop = (mac: string) => `kernel: vmbr0: received packet on eno1 with own address as source address (addr:${mac}, vlan:0)`;

/** Each line has `#` for what makes it the guest's, and is followed by that and by its innocent twin. */
const CASES: readonly (readonly [string, Partial<LoggedGuest>, string, string, string])[] = [
  ['cgroup', {}, 'kernel: cgroup: fork rejected by pids controller in /lxc.payload.#', '140', '1400'],
  ['firewall', {}, 'pve-firewall[4]: /etc/pve/firewall/#.fw (line 3) - errors in rule', '140', '141'],
  ['replication', {}, 'pvescheduler[4]: #-0: got unexpected replication job error', '140', '141'],
  ['linked clone', {}, "qm[4]: can't activate base-#-disk-1", '900-disk-0/vm-140', '140-disk-0/vm-141'],
  ['MAC', vm({ net0: 'virtio=BC:24:11:00:00:0A' }), loop('bc:24:11:00:00:#'), '0a', '0b'],
  ['address', ct({ net0: 'name=eth0,ip=192.0.2.14/24' }), 'kernel: nfs: server 192.0.2.# not responding', '14', '140'],
  ['live address', { addresses: ['2001:db8::5/64'] }, 'kernel: duplicate address 2001:db8::# detected', '5', '5:1'],
  ['volume', vm({ scsi0: 'nas:vm-777-disk-0' }), 'pvestatd[4]: volume nas:vm-777-disk-# is missing', '0', '1'],
  ['storage', vm({ scsi0: 'nas:140/vm-140-disk-0.raw' }), "pvestatd[9]: storage '#' is not online", 'nas', 'nas2'],
  ['PCI device', vm({ hostpci0: '05:00,pcie=1' }), 'kernel: vfio-pci 0000:#:00.1: reset failed', '05', '06'],
  ['IOMMU', vm({ hostpci0: 'host=0000:05:00.1' }), 'kernel: DMAR: Request device [05:00.#] fault addr 0', '1', '2'],
  ['graphics of the CPU', vm({ hostpci0: '0000:00:02.3' }), 'kernel: gfx 0000:00:#.0: engine hung', '02', '03'],
  ['physical function', vm({ hostpci0: '0000:18:02.4' }), 'kernel: nic 0000:#:00.0: queue is stuck', '18', '19'],
  ['port of a card', vm({ hostpci0: '0000:03:00.1' }), 'kernel: nic 0000:03:00.#: link is down', '1', '0'],
  ['virtual GPU', vm({ hostpci0: '0000:03:00.4' }), 'kernel: gfx 0000:03:00.#: engine hung', '0', '5'],
  ['chipset', vm({ hostpci0: '0000:00:1f.3' }), 'kernel: chip 0000:00:1f.#: timed out', '3', '0'],
  ['mapping', { ...vm({ hostpci0: 'mapping=card' }), mappings }, 'kernel: gfx 0000:#:00.0: engine hung', '41', '42'],
  ['USB id', vm({ usb0: 'host=0x12AB:0x0001' }), 'kernel: usb 2-#: USB disconnect, device number 5', '4', '41'],
  ['USB port', vm({ usb0: 'host=2-4' }), 'kernel: usb usb2-port#: cannot enable', '4', '5'],
  ['USB mapping', { ...vm({ usb0: 'mapping=stick' }), mappings }, 'kernel: usb 2-#: USB disconnect', '4', '5'],
  ['device file', ct({ dev0: '/dev/dri/renderD128,gid=104' }), 'kernel: # 0000:03:00.0: ring timeout', 'amdgpu', 'igb'],
  ['raw device', ct({ lxc: [['lxc.mount.entry', '/dev/ttyUSB0 zigbee none bind']] }), 'kernel: ttyUSB#: urb failed', '0', '1'],
  ['bind mount', ct({ mp0: '/mnt/my-nas/a,mp=/a' }), 'systemd[1]: mnt-#.mount: Mount failed', 'my\\x2dnas', 'my'],
  ['top folder', ct({ mp0: '/srv,mp=/a' }), 'systemd[1]: Failed to mount /srv#.', '', '/other'],
  ['folder of storages', ct({ mp0: '/mnt/pve,mp=/a' }), "pvestatd[9]: can't open '/mnt/pve#'", '', '/other'],
  ['folder', ct({ mp0: '/srv/a,mp=/a' }), "pvestatd[9]: can't open '/srv/a#'", '/file', '.old'],
  ['disk', { ...vm({ scsi1: '/dev/disk/by-id/ata-DISK_A1' }), disks }, 'kernel: I/O error, dev #, sector 8', 'sdc1', 'sdca'],
];

test.each(CASES)("a line is a guest's by its %s", (_, guest, line, mine, twin) => {
  expect([mine, twin].map((name) => own(guest, [500, line.replace('#', name)]).length)).toEqual([1, 0]);
});

test('a card resets a virtual function at every start', () => {
  expect(own(vm({ hostpci0: '18:02.4' }), [500, 'kernel: nic 0000:18:00.0: VF Reset msg received from vf 4'])).toEqual([]);
});

test("a guest that is its node's client is in trouble only if it is refused", () => {
  const often = (line: string) => own({ addresses: ['192.0.2.14/24'] }, ...repeated(12, 500, 20, () => line)).length;
  expect(often('pvedaemon[4]: authentication failure; rhost=::ffff:192.0.2.14 user=a@pve')).toBe(0);
  expect(often('pveproxy[4]: problem with client ::ffff:192.0.2.14; Connection reset by peer')).toBe(0);
  expect(often('postfix/smtpd[4]: disconnect from unknown[192.0.2.14] quit=1')).toBe(0);
  expect(often('rpc.mountd[4]: authenticated mount request from 192.0.2.14:871 for /a')).toBe(0);
  expect(often('rpc.mountd[4]: refused mount request from 192.0.2.14 for /a: unmatched host')).toBe(1);
});

describe('a USB id', () => {
  const found = (port: string, product = '0001'): Row => [DAY + HOUR, FOUND[1].replace('2-4', port).replace('0001', product)];
  const failing = (...rows: readonly Row[]) =>
    ['2-4', '2-5'].filter(
      (port) => own(vm({ usb0: 'host=12ab:0001' }), ...rows, [500, `kernel: usb ${port}: read failed`]).length,
    );

  test('follows its device to another port', () => {
    expect(failing([DAY + 2 * HOUR, 'kernel: usb 2-4: USB disconnect, device number 3'], found('2-5'))).toEqual(['2-5']);
    expect(failing([DAY + 2 * HOUR, 'kernel: Linux version 6.8.0'], found('2-5'))).toEqual(['2-5']);
  });

  test('names no port if two devices have it, or another device has taken the port', () => {
    expect([failing(found('2-5')), failing(found('2-4', '0002'))]).toEqual([[], []]);
  });
});

test.each([
  'nvme nvme0: using unchecked data buffer',
  'block nvme0n1: No UUID available providing old NGUID',
  'usb 2-4: usbfs: process 88 (kvm) did not claim interface 0 before use',
  'libceph: osd3 (1)192.0.2.3:6801 socket closed (con state OPEN)',
])('a healthy device logs: %s', (line) => {
  expect(problemLinesIn(digestOfRows([...ordinaryDays(), [500, `kernel: ${line}`, 4]]).unusual)).toEqual([]);
});

test("another guest's trouble on the same storage is neither this one's nor its node's", () => {
  const lines = linesOf(vm({ scsi0: 'nas:140/vm-140-disk-0.raw' }), [500, "qm[4]: VM 141 failed on storage 'nas'"]);
  expect(lines).toEqual({ own: [], below: [], ofNode: [], chronic: [] });
});

test('a line stays apart from the same said of many other devices', () => {
  const lines = repeated(6, 500, 0, (n) => `kernel: gfx 0000:0${n + 1}:00.0: engine hung`);
  expect(own(vm({ hostpci0: '05:00' }), ...lines)).toMatchObject([{ count: 1, names: ['0000:05:00.0'] }]);
});

test.each<readonly [Pick<Dependency, 'kind' | 'name' | 'devices'>, string, string, string]>([
  [{ kind: 'ZFS pool', name: 'tank' }, 'kernel: zio pool=# vdev=/dev/x error=5', 'tank', 'tank2'],
  [{ kind: 'volume group', name: 'pve', devices: ['/dev/nvme1n1p3'] }, 'kernel: nvme #: timeout', 'nvme1', 'nvme10'],
  [{ kind: 'thin pool', name: 'pve/data' }, 'dmeventd[4]: WARNING: Thin pool #-tpool is 96% full', 'pve-data', 'big-data'],
  [{ kind: 'Ceph', name: 'cluster' }, 'kernel: #: osd3 down', 'libceph', 'widget'],
])('a line about %o lies below a guest', (need, line, mine, twin) => {
  const dependencies = [{ ...need, node: 'n1', state: '', fault: undefined }];
  expect([mine, twin].map((name) => linesOf({ dependencies }, [500, line.replace('#', name)]).below.length)).toEqual([1, 0]);
});

describe("QEMU's lines", () => {
  const said = (pid: number, ago = 500): Row => [ago, `QEMU[${pid}]: kvm: Guest says index 9 is available`];

  test("are trouble in any words, and a VM's by its process since its start", () => {
    const since = (digestOfRows([said(88)]).unusual[0]?.first ?? 0) - 100;
    const process = { pid: 88, since };
    expect(own({ process }, said(77, 550), said(88))).toMatchObject([{ count: 1, vmids: [140] }]);
    expect(own({ process }, said(88, 700))).toEqual([]);
  });
});

test("a container's volume is the device that was mounted at its start, until that is mounted anew", () => {
  const start = (ago: number, vmid: number): Row[] => [
    [ago, `systemd[1]: Started pve-container@${vmid}.service - PVE LXC Container: ${vmid}.`],
    [ago - 1, 'kernel: EXT4-fs (dm-7): mounted filesystem 1a r/w with ordered data mode.'],
  ];
  const error: Row = [500, 'kernel: EXT4-fs error (device dm-7): bad entry'];
  expect(own({}, ...start(2 * DAY, 140), error)).toMatchObject([{ fault: 'file-system' }]);
  expect(own({}, ...start(2 * DAY, 140), ...start(DAY, 141), error)).toEqual([]);
});

describe('what AppArmor refuses', () => {
  const refused = (operation: string, comm: string, profile = 'lxc-140_</var/lib/lxc>') =>
    `kernel: audit: type=1400 audit(1.2:3): apparmor="DENIED" operation="${operation}" class="file" namespace="root//lxc-140_<-var-lib-lxc>" profile="${profile}" name="/proc/sys/the/file/that/it/needs" pid=77 comm="${comm}" requested_mask="r" denied_mask="r" fsuid=100000 ouid=100000`;

  test('is trouble if a program needs it, also among the refusals of every day, and keeps who was refused what', () => {
    const daily = repeated(50, 4 * DAY + HOUR, 7_000, () => refused('mount', '(sd-gens)'));
    const [line, another] = own({}, ...daily, [500, refused('mount', 'dockerd')]);
    expect([line?.count, another]).toEqual([1, undefined]);
    expect(line?.example).toMatch(/that\/it\/needs" comm="dockerd"/);
    expect(own({}, [500, refused('open', 'app')])).toHaveLength(1);
  });

  test('is trouble if it is the mount of a share', () => {
    expect(own({}, [500, `${refused('mount', 'mount')} fstype="fuse.sshfs"`])).toHaveLength(1);
  });

  test.each([
    refused('open', '(ionclean)'),
    refused('mount', 'mount'),
    refused('sendmsg', 'logger', 'rsyslogd'),
    `${refused('mount', 'mount')} fstype="fusectl"`,
    refused('ptrace', 'containerd-shim'),
    refused('file_inherit', 'snap-confine'),
  ])('is not if containers do without: %#', (line) => expect(own({}, [500, line])).toEqual([]));
});

test("a failure of every day stays among a guest's lines, and what is only a warning by its priority is kept apart", () => {
  const daily = (line: string, count = 50, every = 7_000) =>
    linesOf({}, ...repeated(count, 4 * DAY + HOUR, every, () => line).map(([ago]): Row => [ago, line, 4]));
  expect(daily('kernel: tap140i0: dropped a packet')).toMatchObject({ own: [{ whyShown: 'chronic' }], chronic: [] });
  expect(daily('kernel: tap140i0: state 7')).toMatchObject({ own: [], chronic: [{ whyShown: 'chronic' }] });
  expect(daily('kernel: tap140i0: state 7', 5, DAY).chronic).toEqual([]);
  expect(daily('kernel: tap141i0: state 7').chronic).toEqual([]);
  expect(daily("pvedaemon[4]: VM 140 qmp command 'guest-ping' failed - got timeout").chronic).toEqual([]);
});

test("another guest's task keeps its error, even if that names this guest's volume", () => {
  const now = digestOfRows([[0, 'kernel: widget failed']]).unusual[0]?.first ?? 0;
  const upid = `UPID:n1:000001F4:00000002:${(now - 600).toString(16).toUpperCase()}:qmstart:141:root@pam:`;
  const error: Row = [599, 'pvedaemon[500]: volume nas:vm-777-disk-0 is missing', 3];
  const guest = vm({ scsi0: 'nas:vm-777-disk-0' });
  expect(own(guest, error)).toHaveLength(1);
  expect(own(guest, [600, `pvedaemon[70]: <root@pam> starting task ${upid}`], error)).toEqual([]);
});
