/** `~` sees each line of a configuration whole, but never a secret in it. */
import { createRandom } from 'fake-proxmox/world/random.ts';
import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { openFleet } from './random-fleet.ts';

const DISK_OPTIONS = 'aio=native backup=0 cache=none discard=on iothread=1 mbps_rd=12.5 replicate=0 serial=WD-1 ssd=1'.split(' ');
const MOUNT_OPTIONS = 'acl=1 backup=1 mountoptions=noatime;nodev quota=1 ro=1 shared=1'.split(' ');
const CARD_OPTIONS = 'firewall=1 link_down=1 mtu=9000 rate=12.5 tag=20 trunks=10;30-39'.split(' ');
const LXC_LINES = [
  ['lxc.apparmor.profile', 'unconfined'],
  ['lxc.cgroup.devices.allow', 'c 10:200 rwm'],
  ['lxc.cgroup2.devices.allow', 'c 226:* rwm'],
  ['lxc.mount.entry', '/dev/dri dev/dri none bind,optional,create=dir'],
  ['lxc.idmap', 'u 0 100000 65536'],
];

/** Returns a guest, and the lines that each field of a condition stands for. */
function planGuest(random, vmid) {
  const someOf = (items) => items.filter(() => random.chance(0.3));
  const isVm = random.chance(0.5);
  const size = `size=${random.pick([8, 32])}G`;
  const address = `BC:24:11:00:00:${vmid - 90}`;
  const card = isVm ? `${random.pick(['virtio', 'e1000'])}=${address}` : `name=eth0,hwaddr=${address},ip=dhcp,type=veth`;
  const net0 = [card, `bridge=vmbr${random.int(0, 2)}`, ...someOf(CARD_OPTIONS)].join();
  const volume = (at) => `${random.pick(['lvm', 'tank'])}:vm-${vmid}-disk-${at}`;
  const disks = isVm
    ? { scsi0: [volume(0), ...someOf(DISK_OPTIONS), size].join(), unused0: volume(1) }
    : {
        rootfs: `${volume(0)},${size}`,
        mp0: [random.pick([volume(1), '/mnt/media']), 'mp=/srv', ...someOf(MOUNT_OPTIONS)].join(),
      };
  const lxc = isVm ? [] : someOf(LXC_LINES);
  return {
    vmid,
    guest: { type: isVm ? 'qemu' : 'lxc', config: { ...disks, net0, lxc } },
    lines: { disks: Object.values(disks), net: [net0], lxc: lxc.map((line) => line.join(': ')) },
  };
}

test.each([0, 1, 2, 3, 4])('each guest of cluster %i is found by any option of its disk, card and lxc. lines', async (seed) => {
  const random = createRandom(`lines/${seed}`);
  const plans = Array.from({ length: 8 }, (_, at) => planGuest(random, 100 + at));
  const cluster = { guests: Object.fromEntries(plans.map(({ vmid, guest }) => [vmid, guest])) };
  for (const field of ['disks', 'net', 'lxc']) {
    const options = new Set(plans.flatMap(({ lines }) => lines[field].flatMap((line) => line.split(/,|: /))));
    expect(options.size).toBeGreaterThan(0);
    for (const option of options) {
      const owners = plans.filter(({ lines }) => lines[field].some((line) => line.includes(option)));
      const { structured, text } = await askSmall(cluster, 'list_guests', { where: `${field}~${option}` });
      expect(structured?.guests.map(({ vmid }) => vmid) ?? text, option).toEqual(owners.map(({ vmid }) => vmid));
    }
  }
});

const SECRET = 'hunter2Xy7Qm4';

test.each([
  ['disks', 'qemu', { scsi1: `iscsi://admin:${SECRET}@192.0.2.1/iqn.2026-01.example/1,size=8G` }],
  ['disks', 'qemu', { scsi1: `lvm:vm-2000-disk-1,password=${SECRET},size=8G` }],
  ['iso', 'qemu', { ide2: `local:iso/a.iso,media=cdrom,password=${SECRET}` }],
  ['net', 'qemu', { net1: `virtio=BC:24:11:00:00:01,bridge=vmbr0,password=${SECRET}` }],
  ['disks', 'lxc', { mp0: `/mnt/share,mp=/srv,password=${SECRET}` }],
  ['lxc', 'lxc', { lxc: [['lxc.environment', `DB=${SECRET}`]] }],
  ['lxc', 'lxc', { lxc: [['lxc.mount.entry', `//nas/share srv cifs username=admin,password=${SECRET} 0 0`]] }],
  ['lxc', 'lxc', { lxc: [['lxc.hook.start', `/usr/bin/login --password ${SECRET}`]] }],
])('a right and a wrong guess at a secret get the same answer: %s of %s, %j', async (field, type, config) => {
  const { lab, plans, ask } = await openFleet('planted', { guests: 6 });
  const { vmid } = plans.find(({ isVm }) => isVm === (type === 'qemu'));
  Object.assign(lab.demo.world.guests.get(vmid).detail.config, config);
  for (const operator of ['~', '!~', '=']) {
    for (const guess of [SECRET, SECRET.slice(0, 7), 'hunter3', 'redacted']) {
      const answer = await ask({ where: [`vmid=${vmid}`, `${field}${operator}${guess}`] });
      expect([answer.guests, answer.unknown]).toMatchObject([[], [{ reason: 'a secret in it is hidden' }]]);
    }
  }
  expect(JSON.stringify(await ask({ where: [`${field}!=none`] }))).not.toContain(SECRET);
});

test("the server's own token can't be guessed from a disk's line", async () => {
  const { lab, plans, ask } = await openFleet('planted', { guests: 6 });
  const { vmid } = plans.find(({ isVm }) => isVm);
  const { secret } = lab.demo.token('auditor');
  Object.assign(lab.demo.world.guests.get(vmid).detail.config, { scsi1: `lvm:vm-2000-disk-1,serial=${secret}` });
  const answer = await ask({ where: [`disks~serial=${secret.slice(0, 12)}`] });
  expect([answer.guests, answer.unknown]).toMatchObject([[], [{ vmids: [String(vmid)] }]]);
});
