/** A condition means what was typed, or is refused with a spelling that does. */
import { describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { parseCallArgs } from '../../../src/cli/shell/tool-words.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { responsesOf } from '../../support/small-cluster.ts';
import { toolNamed } from '../../support/tool-named.ts';

const mac = (last) => `BC:24:11:00:00:${last}`;
const CLUSTER = {
  guests: {
    100: {
      memory: 8,
      ha: 'started',
      config: {
        scsi0: 'lvm:vm-100-disk-0,discard=on,size=32G',
        scsi1: 'nas:100/vm-100-disk-1.qcow2,backup=0,size=200G',
        ide2: 'nas:iso/virtio-win.iso,media=cdrom',
        net0: `virtio=${mac('0A')},bridge=vmbr1,firewall=1,tag=20`,
        net1: `e1000=${mac('0B')},bridge=vmbr0`,
        ipconfig0: 'ip=10.0.0.5/24,gw=10.0.0.1,ip6=fd00::5/64,gw6=fd00::1',
        ipconfig1: 'ip=10.0.1.5/24',
        vga: 'none',
        cpu: 'host,flags=+aes',
        description: 'Still needed, but why?',
        ostype: 'l26',
      },
    },
    101: {
      ha: 'disabled',
      status: 'stopped',
      config: {
        scsi0: 'lvm:vm-101-disk-0,size=8G',
        ide0: 'lvm:vm-101-cloudinit,media=cdrom',
        ide2: 'none,media=cdrom',
        net0: `virtio=${mac('0C')},bridge=vmbr10,tag=20,trunks=10;30-39`,
        ipconfig0: 'ip=10.0.0.6/24',
        ostype: 'win11',
      },
    },
    102: {
      type: 'lxc',
      status: 'stopped',
      config: {
        rootfs: 'lvm:vm-102-disk-0,size=8G',
        mp0: '/mnt/media,mp=/media',
        net0: 'name=eth0,bridge=vmbr0,ip=10.0.0.7/24,ip6=auto,type=veth',
        lxc: [['lxc.apparmor.profile', 'unconfined']],
        ostype: 'debian',
        swap: 512,
      },
    },
  },
};
const ROWS = {
  100: { name: 'app.example', tags: 'prod;20' },
  101: { name: 'db-app', tags: 'infra;on' },
  102: { name: 'media', tags: 'yes;unknown' },
};
const resources = responsesOf(CLUSTER, 0)['/cluster/resources'].map((row) => ({ ...row, ...ROWS[row.vmid] }));

const ask = (args, further = {}) => askSmall(CLUSTER, 'list_guests', args, { '/cluster/resources': resources, ...further });
const vmidsOf = ({ structured, text }) => structured?.guests.map(({ vmid }) => vmid) ?? text;

describe.each([
  ['in a list', (text) => [text]],
  ['as one string', (text) => text],
  ['from a shell', (text) => parseCallArgs(['list_guests', `where=${text}`], toolNamed).params.where],
])('a condition %s', (_, write) => {
  test.each([
    ['ha=disabled', [101]],
    ['ha!=disabled', [100, 102]],
    ['ha=enabled', [100]],
    ['ha=false', [102]],
    ['ha=true', [100, 101]],
    ['ha~n', []],
    ['tags=on', [101]],
    ['tags=unknown', [102]],
    ['vga=none', [100]],
    ['vga=not set', [101]],
    ['ide2=none', [101]],
    ['cpu_type~fault', []],
    ['net0~bridge=vmbr1,tag=20', [100]],
    ['net0=bridge=vmbr1,tag=20', [100]],
    ['net~vmbr0,tag=20', []],
    [`net0~virtio=${mac('0C')},bridge=vmbr10,tag=20`, [101]],
    ['net0~bridge=vmbr1,firewall=1,tag=20', [100]],
    ['net~name=eth0,bridge=vmbr0,ip=10.0.0.7/24,type=veth', [102]],
    ['net~virtio,bridge=vmbr0,tag=prod', [100]],
    ['net~vmbr0,type=lxc', [102]],
    ['net~vmbr1,status=running,tag=20', [100]],
    ['net=tag=2', []],
    ['net0~vmbr10,tag=20,status=stopped', [101]],
    ['net0~vmbr1,tag=prod', [100]],
    ['status=running,tag=20', [100]],
    ['scsi1~backup=0,size=200G', [100]],
    ['disks~disk-1.qcow2,backup=0', [100]],
    ['disks~vm-100-disk-0,size=200G', []],
    ['disks~vm-100-disk-0', [100]],
    ['disks=lvm:vm-101-disk-0', [101]],
    ['disks=vm-10', []],
    ['disks~/mnt/media', [102]],
    ['disks~virtio', []],
    ['iso=virtio-win.iso', [100]],
    ['lxc~apparmor', [102]],
    ['lxc~lxc.apparmor.profile: unconfined', [102]],
    ['lxc~lxc.apparmor.profile = unconfined', [102]],
    ['lxc~lxc.apparmor.profile=unconfined', [102]],
    ['disks~cloudinit', [101]],
    ['cpu_type~+aes', [100]],
    ['swap=512 MiB', [102]],
    ['notes~why?', [100]],
    ['vlan=10', [101]],
    ['vlan=35', [101]],
    ['vlan=40', []],
    ['vlan>38', [101]],
    ['vlan!=35', [100, 102]],
    ['ipv6!=none', [100]],
    ['ipv6=none', [101]],
    ['ipv6=unknown', [102]],
    ['ipv6=auto', [102]],
    ['ipv4~fd00', []],
    ['ipv4=10.0.0.*', [100, 101, 102]],
    ['ip~10.0.1.*', [100]],
    ['gateway=fd00::1', [100]],
    ['mac=bc-24-11-00-00-0c', [101]],
    ['name=app.*', [100]],
    ['tags~10.0.*', []],
    ['ostype=*26', [100]],
    ['mem<=100', [100]],
    ['status=shut down', [101, 102]],
    ['type!=VM', [102]],
  ])('%s finds %j', async (where, vmids) => {
    expect(vmidsOf(await ask({ where: write(where) }))).toEqual(vmids);
  });

  test.each([
    ['name!~^app', 'name!=app*', [101, 102]],
    ['name~app$', 'name=*app', [101]],
    ['name=^media$', 'name=media', [102]],
    ['name!~app.*', 'name!~app', [102]],
    ['name~/^db/', 'name=db*', [101]],
    ['name~^(app|db)', 'name=app*|db*', [100, 101]],
    ['name=db%', 'name=db*', [101]],
    ['tags!=prod,infra', 'tags!=prod|infra', [102]],
    ['tags=prod;infra', 'tags=prod|infra', [100, 101]],
    ['tags=prod infra', 'tags=prod|infra', [100, 101]],
    ['vmid=100, 102', 'vmid=100|102', [100, 102]],
    ['status!=running,paused', 'status!=running|paused', [101, 102]],
    ['ostype!=l26,debian', 'ostype!=l26|debian', [101]],
    ['ip=10.0.0.6,10.0.0.7', 'ip=10.0.0.6|10.0.0.7', [101, 102]],
    ['disks!~^nas', 'disks!~nas', [101, 102]],
    ['name!=db-.*', 'name!=db-*', [100, 102]],
    ['node!~n1.*', 'node!~n1', []],
    ['disks!~vm-100.*', 'disks!~vm-100', [101, 102]],
    ['disks~vm-101,vm-102', 'disks~vm-101|vm-102', [101, 102]],
  ])('%s is refused with the syntax, in which %s works', async (where, spelling, vmids) => {
    const { errorKind, text } = await ask({ where: write(where) });
    expect([errorKind, text.includes('| separates alternatives')]).toEqual(['bad-argument', true]);
    expect(vmidsOf(await ask({ where: write(spelling) }))).toEqual(vmids);
  });

  test.each([
    ['mem>=4096', 'memory>=4096M', [100]],
    ['mem<4G', 'memory<4G', [101, 102]],
  ])('%s is refused with %s, which works', async (where, spelling, vmids) => {
    const { errorKind, text } = await ask({ where: write(where) });
    expect([errorKind, /Write (\S+)/.exec(text)?.[1]]).toEqual(['bad-argument', spelling]);
    expect(vmidsOf(await ask({ where: write(spelling) }))).toEqual(vmids);
  });

  test.each([
    'name!~app-[0-9]',
    'name!=a*p',
    'name!~\\d',
    'storage!=lvm:vm-100-disk-0',
    'memory=1,5G',
    'os!~debian,colour=red',
    'tags=not prod',
    'disks!~size>10G',
    "tags!='prod','infra'",
  ])('%s is refused', async (where) => {
    expect((await ask({ where: write(where) })).errorKind).toBe('bad-argument');
  });
});

test("a condition of its own compares the guest's tags, even after a card", async () => {
  expect(vmidsOf(await ask({ where: ['net0~vmbr', 'tag=20'] }))).toEqual([100]);
  expect((await ask({ where: ['bridge=vmbr0,tag=30'] })).structured.notes).toContainEqual(expect.stringContaining('vlan=30'));
});

test('a comma at the end of an option finds only the whole option', async () => {
  expect(vmidsOf(await ask({ where: ['net~vmbr1,'] }))).toEqual([100]);
  expect(vmidsOf(await ask({ where: ['net=vmbr1,'] }))).toEqual([100]);
});

test.each([
  "'cpus>0','name=db*'",
  '["cpus>0", "name=db*"]',
  "cpus>0,'name=db*'",
  ',cpus>0,,name=db*,',
  'all,cpus>0,name=db*,all',
])('the string %s has two conditions', async (where) => {
  expect(vmidsOf(await ask({ where }))).toEqual([101]);
});

test('a string may be as long as a whole list of conditions, but no list may be longer', async () => {
  const long = `name=${'x|'.repeat(700)}media`;
  expect(vmidsOf(await ask({ where: long }))).toEqual([102]);
  expect((await ask({ where: [long, long] })).errorKind).toBe('bad-argument');
});

test.each([
  [{ where: ['discard!=on'] }, 'list_guests list=disks fields=vmid,name,key,discard '],
  [{ where: ['disks~lvm,discard!=on'] }, 'list_guests list=disks fields=vmid,name,key,discard '],
  [{ where: ['backup=0'] }, 'list_guests list=disks fields=vmid,name,key,backup '],
  [{ where: ['mtu=9000'] }, 'list_guests list=nics fields=vmid,name,nic,mtu '],
  [{ list: 'disks', node: 'n1', where: 'ssd=1,onboot=1,colour=red' }, 'list=disks node=n1 fields=vmid,name,key,ssd,onboot '],
  [{ list: 'disks', storage: 'lvm', where: ['ssd=1'] }, 'list=disks storage=lvm fields=vmid,name,key,ssd '],
  [{ list: 'nics', where: ['nic_model!=virtio'] }, 'list=nics fields=vmid,name,nic,nic_model '],
])('%j is refused with the list that shows each device', async (args, call) => {
  const { errorKind, text } = await ask(args);
  expect([errorKind, text]).toEqual(['bad-argument', expect.stringContaining(call)]);
});

test.each([
  ['storage!=lvm', ['100']],
  ['nic_model!=virtio', ['100']],
  ['vlan!=20', ['100']],
  ['disks!~discard=on', ['100']],
  ['net!~firewall=1', ['100']],
  ['storage!=lvm|nas', undefined],
  ['storage!=lvm,status=stopped', undefined],
  ['storage=lvm', undefined],
  ['tags!=prod', undefined],
])('%s names as left out, with devices of both kinds: %j', async (where, vmids) => {
  const { notes = [] } = (await ask({ where })).structured;
  expect(notes.find((note) => note.startsWith('Left out'))?.match(/\b10\d\b/g)).toEqual(vmids);
});

test.each([
  [
    { by: 'vlan', sort: 'name' },
    { 10: 1, 20: 2, '30-39': 1, none: 2 },
  ],
  [{ by: 'ipv6' }, { 'fd00::5': 1, none: 1, unknown: 1 }],
])('the groups of %j', async (args, counts) => {
  const { groups } = (await ask(args)).structured;
  expect(Object.fromEntries(groups.map(({ value, guests }) => [value, guests]))).toEqual(counts);
});

test('a storage leads to everything that uses it', async () => {
  const stepsOf = async (args) => (await ask(args)).structured.next ?? [];
  const step = [expect.stringContaining('depends_on=storage:lvm')];
  expect(await stepsOf({ where: ['storage=LVM'] })).toEqual(step);
  expect(await stepsOf({ storage: 'lvm', by: 'node' })).toEqual(step);
  expect(await stepsOf({ where: ['storage!=lvm'] })).toEqual([]);
});

test('only two storages get a step, however many a condition finds', async () => {
  const storages = ['san-a', 'san-b', 'san-c'].map((storage) => ({ type: 'storage', node: 'n1', storage, status: 'available' }));
  const { next } = (await ask({ where: ['storage~san-'] }, { '/cluster/resources': [...resources, ...storages] })).structured;
  expect(next.map((step) => step.match(/depends_on=(\S+)/)?.[1])).toEqual(['storage:san-a', 'storage:san-b']);
});

test.each([
  [{ where: ['cpu_type=host'] }, true],
  [{ by: 'bios' }, true],
  [{ where: ['memory>1G'] }, false],
  [{ where: ['notes~x'] }, false],
  [{ where: ['ip=10.0.0.5'] }, false],
])('%j says that settings may be pending: %s', async (args, says) => {
  const { notes = [] } = (await ask(args)).structured;
  expect(notes.some((note) => note.includes('pending'))).toBe(says);
});

test.each([
  [{ where: ['stopped_since>90d'] }, /^Can't tell/],
  [{ where: ['stopped_since>90d'], by: 'node' }, /^Can't tell(?!.*group)/],
  [{ where: ['vmid=101', 'bios=ovmf'] }, /^Can't tell/],
  [{ where: ['bios=ovmf'] }, /^0 of 3/],
  [{ tag: 'prod', by: 'node' }, /^1 of 3 guests matches tag=prod/],
])('the first line of %j, while VM 101 is unreadable', async (args, start) => {
  const further = { '/nodes/n1/qemu/101/config': new ApiError('upstream', 'The file is damaged.') };
  expect((await ask(args, further)).structured.summary).toMatch(start);
});
