/** The search finds a thing in each of the forms in which people, their equipment and our own answers write it. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { redactPve } from '../../support/redact-pve.ts';
import { stubCall } from '../../support/stub-call.ts';
import { toolNamed } from '../../support/tool-named.ts';

const SECRET = 'Zq7plumTart91';
const CONFIGS: Record<number, object> = {
  100: {
    ostype: 'win11',
    agent: '1',
    cpu: 'host,flags=+aes',
    machine: 'pc-q35-8.1',
    cores: 2,
    memory: '4096',
    onboot: 1,
    startup: 'order=2,up=30',
    net0: 'virtio=BC:24:11:20:01:0A,bridge=vmbr1,tag=20,firewall=1',
    scsi0: 'local:100/vm-100-disk-0.qcow2,discard=on,size=32G',
    hostpci0: '0000:01:00.0,pcie=1',
    description: 'Owner: Bob',
  },
  101: {
    ostype: 'l26',
    agent: '1',
    cores: 24,
    net0: 'e1000=BC:24:11:20:01:0B,bridge=vmbr10',
    ipconfig0: 'ip=10.0.0.11/24,gw=10.0.0.1',
    scsi0: 'local-lvm:base-900-disk-0/vm-101-disk-0,backup=0,size=8G',
    ide2: 'local:iso/tools.iso,media=cdrom',
    usb0: 'host=1-2',
    cipassword: SECRET,
    digest: '5e1f0c',
    args: `-spice port=5900,password=${SECRET}`,
    description: `password: ${SECRET}`,
  },
  102: { ostype: 'win10', agent: '0,fstrim_cloned_disks=1', cpu: 'x86-64-v2-AES', memory: 'current=2048' },
  200: {
    ostype: 'debian',
    cores: 2,
    unprivileged: 1,
    features: 'nesting=1,keyctl=1',
    lxc: [['lxc.apparmor.profile', 'unconfined']],
  },
};
const REPORTS: Record<number, string> = { 100: 'Windows Server 2022 Standard', 101: 'Ubuntu 22.04.3 LTS' };
const RESOURCES = [
  { type: 'node', node: 'pve1', status: 'online' },
  { type: 'storage', storage: 'local', node: 'pve1', status: 'available' },
  { type: 'qemu', vmid: 100, name: 'dc', node: 'pve1', status: 'running', tags: 'windows' },
  { type: 'qemu', vmid: 101, name: 'web', node: 'pve1', status: 'running', pool: 'prod' },
  { type: 'qemu', vmid: 102, name: 'desk', node: 'pve1', status: 'stopped' },
  { type: 'lxc', vmid: 200, name: 'dns', node: 'pve1', status: 'stopped' },
];

const Found = z.object({
  found: z.array(z.object({ id: z.string(), match: z.array(z.string()) })).default([]),
  notes: z.array(z.string()).default([]),
});

async function search(query: string, deep = false, guestSettings = true) {
  const paths: string[] = [];
  const { session } = stubCall((path, { vmid }) => {
    paths.push(path);
    if (path === '/cluster/resources') return RESOURCES;
    if (path.endsWith('/config')) return redactPve(path, { data: CONFIGS[Number(vmid)] }).value.data;
    if (path.endsWith('/get-osinfo')) return { result: { 'pretty-name': REPORTS[Number(vmid)] } };
    return path.includes('/agent/') ? { result: [] } : path === '/access/permissions' ? {} : [];
  });
  const outcome = await runTool(toolNamed('search_inventory'), { query, deep }, session, {
    form: 'structured',
    maxChars: 100_000,
    guestSettings,
  });
  expect(outcome.isError).toBe(false);
  const { found, notes } = Found.parse(outcome.structured);
  return { ids: found.map(({ id }) => id).join(' '), found, notes, paths };
}

const each = (ids: string, ...queries: string[]) => queries.map((query) => [query, ids] as const);

test.each([
  ...each('100', 'cpu=host', 'cpu: host', 'CPU = host', '--cpu host', '"cpu=host"', 'cpu_type: host', 'cpu: host,flags=+aes'),
  ...each('100', 'machine=q35', 'memory=4096', 'memory: 4 GiB', 'size=32G', 'onboot=1', 'start_on_boot: yes', 'startup: order=2'),
  ...each(
    '100',
    'bridge=vmbr1',
    'firewall=1',
    'discard=on',
    'hostpci=',
    'hostpci0=0000:01:00',
    'bridge=vmbr1,tag=20',
    'Owner: Bob',
  ),
  ...each('101', 'cpu=kvm64', 'model=e1000', 'firewall=0', 'backup: no', 'storage=local-lvm', 'gateway: 10.0.0.1', 'pool=prod'),
  ...each('102', 'cpu=x86*', 'agent=0', 'memory=2G', 'ostype=win10'),
  ...each('200', 'nesting=1', 'features: keyctl=1', 'lxc.apparmor.profile: unconfined', 'type=lxc'),
  ...each('100 101', 'agent=1', 'agent: enabled', 'status=running'),
  ...each('100 200', 'cores=2', 'cpus: 2'),
  ...each('101 102', 'machine=i440fx'),
  ...each('101', 'cpu_type: kvm64 (default)', '10.0.0.11/24 (configured)', 'ip: 10.0.0.11/24 (reported on eth0)'),
  ...each('101 102 200', 'onboot: not set', 'onboot: not set (default: 0)', 'startup=not set'),
  ...each('101 102 200', 'onboot=0'),
  ...each('100', 'bc24.1120.010a', 'bc24-1120-010a', 'bc2411-20010a', 'BC241120010A', 'BC-24-11-20-01-0A', 'BC 24 11 20 01 0A'),
  ...each('100', 'bc:24:11:20:1:a', '01bc.2411.2001.0a', '20:01:0a', 'mac: BC:24:11:20:01:0A', 'VLAN ID 20', 'vlan: 20'),
  ...each('101', '10.0.0.0/24', '10.0.0.11/24', '10.0.0.0/255.255.255.0', '10.0.0.0 255.255.0.0', '10.0.0.*', '10.0.0.x'),
  ...each('101', 'ip=10.0.0.11', '10.0.0.11:443', 'https://10.0.0.11:8443/login', 'root@10.0.0.11'),
  ...each('101', 'tap101i0', 'fwpr101p0', 'VM 101', 'vm:101', 'qemu/101', '/vms/101', '101 web', 'web (101)', '101-0', 'we*'),
  ...each('101', 'pbs:backup/vm/101/2026-01-31T02:00:00Z', 'vzdump-qemu-101-2026_01_31-02_00_00.vma.zst', 'web.example.com'),
  ...each('101', '/etc/pve/qemu-server/101.conf', 'UPID:pve1:00001234:00ABCDEF:69000000:qmstart:101:root@pam:'),
  ...each('pve1', 'node pve1', 'node:pve1', 'https://pve1.example.com:8006', 'root@pve1'),
  ...each('local', 'storage local', 'storage/pve1/local'),
])('%s finds %s', async (query, ids) => {
  expect((await search(query)).ids).toBe(ids);
});

test.each([
  ...each('100 102', 'windows', 'Microsoft Windows', 'os=windows', 'windows server'),
  ...each('100', 'windows server 2022', 'win2022', 'win11', 'hostpci', 'cpu:host', 'cpu host'),
  ...each('102', 'Windows 10'),
  ...each('101', 'ubuntu', 'Ubuntu 22.04', 'os: Ubuntu 22.04.3 LTS'),
  ...each('101 200', 'linux'),
  ...each('200', 'debian'),
  ...each('', 'windows 11', 'ubuntu 24.04'),
  ...each('101', 'local-lvm:vm-101-disk-0', '/dev/zvol/rpool/data/vm-101-disk-0-part1', '/dev/mapper/pve-vm--101--disk--0'),
  ...each('101', 'rpool/data/vm-101-disk-0@daily', '/var/lib/vz/template/iso/tools.iso'),
  ...each('100', 'local:100/vm-100-disk-0.qcow2', '/var/lib/vz/images/100/vm-100-disk-0.qcow2'),
  ...each('', 'ceph:vm-101-disk-0'),
])('with deep=true, %s finds "%s"', async (query, ids) => {
  expect((await search(query, true)).ids).toBe(ids);
});

test('a match says whether an OS is reported or configured, and whether a value is only the default', async () => {
  expect((await search('windows', true)).found.map(({ match }) => match)).toEqual([
    ['tag windows', 'OS Windows Server 2022 Standard: reported'],
    ['OS Windows 10/2016/2019: configured'],
  ]);
  expect((await search('cpu=kvm64')).found[0]?.match).toEqual(['cpu: kvm64 (not set)']);
});

test('agents are asked for their OS only in a deep search for one', async () => {
  const asksOs = async (query: string, deep: boolean) =>
    (await search(query, deep)).paths.some((path) => path.endsWith('osinfo'));
  expect([await asksOs('ubuntu', true), await asksOs('ubuntu', false), await asksOs('ubuntu-web-1', true)]).toEqual([
    true,
    false,
    false,
  ]);
});

test.each([
  ['nothing', false],
  ['nothing', true],
  ['10.9.9.9', false],
  ['vlan 99', true],
  ['cpu=epyc', false],
  ['colour=red', false],
  ['pool=none', false],
])('an empty result for %s says what was compared', async (query, deep) => {
  const { ids, notes } = await search(query, deep);
  expect(ids).toBe('');
  expect(notes.filter((note) => note.startsWith('Searched '))).toHaveLength(1);
});

test('an empty result for a setting names the values that it has', async () => {
  expect((await search('cpu=epyc')).notes.join()).toContain('kvm64');
});

test("a caller without the tools for guests isn't told a setting's values", async () => {
  expect((await search('cpu=epyc', true, false)).notes.join()).not.toContain('kvm64');
});

test("a configuration's hash, which covers its secrets, is neither found nor shown", async () => {
  const { ids, notes } = await search('digest=5e*');
  expect([ids, (await search('digest=0')).notes]).toEqual(['', notes]);
  expect(notes.join()).not.toContain('5e1f0c');
});

test('an OS that a plain search finds as a tag is not passed off as the whole answer', async () => {
  expect(await search('windows')).toMatchObject({ ids: '100', notes: [expect.stringMatching(/^Searched /)] });
});

test.each(['%', 'cipassword=%', 'cipassword: %*', 'password=%', 'args=%*', 'notes: %', 'cipassword %'])(
  'the right guess at a hidden value gets the same answer as a wrong one: %s',
  async (form) => {
    for (const length of [4, SECRET.length]) {
      const right = await search(form.replace('%', SECRET.slice(0, length)), true);
      const wrong = await search(form.replace('%', 'Yk3pearCake55'.slice(0, length)), true);
      expect(right.ids).toBe('');
      expect(right).toEqual(wrong);
    }
  },
);

test.each([
  ...each('', 'cpu=host', 'cpu host', 'hostpci', 'hostpci0=', 'ubuntu', 'os=ubuntu'),
  ...each('100', 'Bob', 'discard=on', '+aes', 'win11'),
  ...each('101', '10.0.0.11', '10.0.0.1', 'pool=prod', 'web', 'vm-101-disk-0'),
])(
  `a caller without the tools for guests finds texts, but not settings by their names: it searches for %s and finds "%s"`,
  async (query, ids) => {
    expect((await search(query, true, false)).ids).toBe(ids);
  },
);
