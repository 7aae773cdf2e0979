/** A guest's configuration loses nothing, in the plain answer and with raw=true. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { recordOf, tableOf } from '../../support/read-answer.ts';

const SECRET = 'Plover-Canary-4417';
const flag = fc.constantFrom('0', '1');
const count = (min, max) => fc.integer({ min, max }).map(String);
const mebibytes = fc.oneof(
  count(16, 70_000),
  fc.integer({ min: 1, max: 64 }).map((gib) => String(1024 * gib)),
);
const fraction = fc.integer({ min: 0, max: 200_000 }).map((thousandths) => String(thousandths / 1000));
const size = fc.tuple(count(1, 99_999), fc.constantFrom('', 'K', 'M', 'G', 'X')).map((parts) => parts.join(''));
const some = (values) => fc.record(values, { requiredKeys: [] });
const oneOf = (...values) => fc.constantFrom(...values);
/** A line such as `virtio=…,bridge=vmbr0,queues=4`, with a random choice of the options. */
const line = (first, options) =>
  fc
    .tuple(first, some(options))
    .map(([head, chosen]) => [head, ...Object.entries(chosen).map((pair) => pair.join('='))].join(','));

const throttles = Object.fromEntries(
  ['iops', 'mbps'].flatMap((unit) => ['rd', 'wr', 'rd_max', 'wr_max'].map((kind) => [`${unit}_${kind}`, count(1e8, 1e9)])),
);
const card = {
  tag: count(1, 4094),
  trunks: oneOf('10;20-30', Array.from({ length: 70 }, (_, index) => 100 + index).join(';')),
  firewall: flag,
  rate: fraction,
  mtu: count(1, 9000),
  link_down: flag,
};
const addresses = { gw: oneOf('192.0.2.1'), ip6: oneOf('auto', '2001:db8::5/64'), gw6: oneOf('2001:db8::1') };
const common = {
  cores: count(1, 16),
  cpulimit: fraction,
  onboot: flag,
  protection: flag,
  template: oneOf('0'),
  startup: line(oneOf('order=2'), { up: count(0, 99), down: count(0, 99) }),
  tags: oneOf('web', 'db;prod'),
  nameserver: oneOf('192.0.2.53 192.0.2.54'),
  'setting-of-a-later-release': line(flag, { mode: oneOf('two  spaces') }),
};
const vm = some({
  ...common,
  name: oneOf('app'),
  ostype: oneOf('l26', 'win11'),
  memory: fc.oneof(
    mebibytes,
    line(
      mebibytes.map((mib) => `current=${mib}`),
      { max: mebibytes },
    ),
  ),
  balloon: fc.oneof(oneOf('0'), mebibytes),
  sockets: count(1, 2),
  vcpus: oneOf('1'),
  agent: line(oneOf('0', '1', 'enabled=1'), { 'freeze-fs-on-backup': flag, type: oneOf('isa') }),
  cpu: line(oneOf('host', 'cputype=kvm64'), { flags: oneOf('+aes;-pcid'), hidden: flag }),
  machine: line(oneOf('q35'), { viommu: oneOf('intel') }),
  bios: oneOf('ovmf'),
  boot: oneOf('order=scsi0;net0'),
  scsi0: line(oneOf('tank:vm-100-disk-0'), {
    size,
    backup: flag,
    discard: oneOf('on'),
    serial: oneOf('S'.repeat(20)),
    ...throttles,
  }),
  ide2: line(oneOf('local:iso/debian.iso,media=cdrom', 'none,media=cdrom'), { size, backup: flag }),
  efidisk0: line(oneOf('tank:vm-100-disk-1'), { size, efitype: oneOf('4m') }),
  unused0: oneOf('tank:vm-100-disk-7'),
  net0: line(oneOf('virtio=BC:24:11:00:00:01,bridge=vmbr0', 'e2000=BC:24:11:00:00:01'), { ...card, queues: count(1, 8) }),
  ipconfig0: line(oneOf('ip=dhcp', 'ip=192.0.2.5/24'), { ...addresses, later: flag }),
  meta: line(oneOf('creation-qemu=10.0.2'), { rtime: oneOf('1790000000000') }),
  cipassword: oneOf(SECRET),
});
const container = some({
  ...common,
  hostname: oneOf('dns'),
  memory: mebibytes,
  swap: fc.oneof(oneOf('0'), mebibytes),
  unprivileged: flag,
  features: line(oneOf('nesting=1'), { keyctl: flag }),
  rootfs: line(oneOf('tank:subvol-100-disk-0'), { size, mp: oneOf('/root'), acl: flag, mountoptions: oneOf('noatime;nodev') }),
  mp0: line(oneOf('tank:subvol-100-disk-1,mp=/data', '/srv/media,mp=/media'), { size, backup: flag, ro: flag }),
  net0: line(oneOf('name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,ip=dhcp,type=veth'), {
    ...card,
    ...addresses,
    'host-managed': flag,
  }),
});
const guests = fc.oneof(
  vm.map((config) => ({ type: 'qemu', config })),
  container.map((config) => ({ type: 'lxc', config })),
);

function labWith(...all) {
  const lab = new HomeLab();
  for (const [index, { type, config }] of all.entries()) {
    lab.addGuest(100 + index, { type });
    lab.guests[index].config = config;
  }
  return lab;
}

const UNITS = { B: 0, K: 1, M: 2, G: 3, T: 4 };
/** Reads `32G` and `5.5 GiB` alike. A bare number has the given unit. */
function bytesIn(text = '', unit = 'B') {
  const [, number, letter = unit] = /^([\d.]+) ?([A-Z])?/.exec(text) ?? [];
  return Number(number) * 1024 ** UNITS[letter];
}

const YES_NO = { 0: 'no', 1: 'yes' };
const SUMMARY_NAMES = { hostname: 'name', ostype: 'os', cpulimit: 'cpu_limit', cpu: 'cpu_type', onboot: 'start_on_boot' };

/** Whether a reader of the summary can tell the setting's exact value. */
function isInSummary(summary, key, value) {
  const shown = summary[SUMMARY_NAMES[key] ?? key];
  const bare = value.replace(/^(?:current|enabled)=/, '');
  if (bare.includes(',') && shown !== value) return false;
  if (['memory', 'swap', 'balloon'].includes(key)) return bytesIn(shown ?? summary.balloon_min) === bytesIn(bare, 'M');
  if (key === 'ostype') return shown?.split(' ')[0] === value;
  const topology = summary.topology ?? `1 socket x ${summary.cpus} core`;
  const word = { sockets: 'socket', cores: 'core', vcpus: 'vCPU' }[key];
  if (word !== undefined) return new RegExp(`\\b${value} ${word}`).test(topology);
  return [value, YES_NO[bare], value.replace(';', ', ')].some((form) => form !== undefined && form === shown);
}

function isInDiskRow(row, name, value) {
  if (value === undefined) return name === [row.storage, row.volume].filter(Boolean).join(':');
  if (name === 'size') return bytesIn(row.size) === bytesIn(value);
  const column = { backup: 'backup', mp: 'mount', media: 'kind' }[name];
  if (column !== undefined) return row[column] === (YES_NO[value] ?? value);
  return row.options?.split(/[,;] /).includes(`${name}=${value}`) === true;
}

function isInNicRow(row, name, value) {
  if (name === row.model) return row.mac === value;
  if (name === 'firewall') return row.firewall === YES_NO[value];
  if (name === 'link_down') return value === '1' && row.link === 'down';
  return row[{ tag: 'vlan', hwaddr: 'mac', type: 'model', gw: 'gateway', gw6: 'gateway6' }[name] ?? name] === value;
}

/** Returns the settings whose value, with all its options, can't be read from the text. */
function lostSettings(text, config) {
  const sectionOf = (read, title, empty) => (text.includes(`## ${title}`) ? read(text, title) : empty);
  const other = sectionOf(recordOf, 'other', {});
  // An answer with a single section has no titles.
  const summary = recordOf(text.includes('## config') ? text : text.replace('\n', '\n## config\n'), 'config');
  return Object.entries(config).filter(([key, value]) => {
    if (other[key] === (value === SECRET ? '[redacted]' : value.replace(/ +/g, ' '))) return false;
    if (key === 'meta') return !other.meta?.startsWith(value.replace(/\d{13}$/, '2026-09-21T14:13:20Z'));
    const options = value.split(',').map((option) => option.split('='));
    const disk = sectionOf(tableOf, 'disks', []).find((row) => row.key === key);
    if (disk !== undefined) return !options.every((option) => isInDiskRow(disk, ...option));
    const nic = sectionOf(tableOf, 'nics', []).find((row) => row.nic === key.replace('ipconfig', 'net'));
    if (nic !== undefined) return !options.every((option) => isInNicRow(nic, ...option));
    return !isInSummary(summary, key, value);
  });
}

const RUNS = { seed: 114, numRuns: 120 };

test('every key and option is in the plain answer, or is a secret', async () => {
  const property = fc.asyncProperty(guests, async (guest) => {
    const { text } = await labWith(guest).ask('get_guest_config', { vmid: 100 });
    expect(lostSettings(text, guest.config), text).toEqual([]);
    expect(text).not.toContain(SECRET);
  });
  await fc.assert(property, RUNS);
});

test('raw=true returns each value unchanged or redacted, for one guest or several, and no digest', async () => {
  const property = fc.asyncProperty(fc.array(guests, { minLength: 1, maxLength: 2 }), async (all) => {
    const stored = all.map(({ type, config }) => ({ type, config: { ...config, arch: 'amd64', digest: 'd1'.repeat(20) } }));
    const args = { vmid: all.map((_, index) => 100 + index), raw: true };
    const { text } = await labWith(...stored).ask('get_guest_config', args);
    const { structured } = await labWith(...stored).ask('get_guest_config', args, { form: 'structured' });
    const expected = stored.map(({ config: { digest: _, ...config } }) => ({
      ...config,
      ...(config.cipassword && { cipassword: '[redacted]' }),
    }));
    for (const rows of [tableOf(text, all.length > 1 ? 'lines' : undefined), structured.lines]) {
      const linesOf = (index) => rows.filter(({ vmid = 100 }) => Number(vmid) === 100 + index);
      expect(all.map((_, index) => Object.fromEntries(linesOf(index).map(({ key, value }) => [key, value])))).toEqual(expected);
    }
  });
  await fc.assert(property, { ...RUNS, numRuns: 40 });
});

test('raw=true keeps the order of lxc lines, and notes stay opt-in and delimited', async () => {
  const lxc = [
    ['lxc.mount.entry', '/srv/b mnt/b none bind'],
    ['lxc.cap.drop', ''],
    ['lxc.mount.entry', '/srv/a mnt/a none bind'],
  ];
  const lab = labWith({ type: 'lxc', config: { swap: 0, lxc, description: 'Ask Ops first' } });
  lab.notes = true;
  const { structured } = await lab.ask('get_guest_config', { vmid: 100, raw: true }, { form: 'structured' });
  expect(structured.lines.map(({ key, value }) => [key, value])).toEqual([['swap', '0'], ...lxc]);
  expect(JSON.stringify(structured)).not.toContain('Ask Ops');
  const { text } = await lab.ask('get_guest_config', { vmid: 100, raw: true, notes: true });
  expect(text).toMatch(/<upstream-text-\w+>\nAsk Ops first\n/);
});

test.each([
  ['qemu', { hookscript: 'local:snippets/a\u200b.sh', cores: 1 }, ['hookscript']],
  ['lxc', { swap: 0, lxc: [['lxc.mount.entry', '/srv/a\tmnt/a none bind']] }, ['lxc.mount.entry']],
  ['lxc', { swap: 0, description: 'one\n\ttwo', lxc: [['lxc.mount.entry', '/srv/ä  mnt/a none bind']] }, []],
])('raw=true names the values that have lost a tab or an invisible character (%#)', async (type, config, keys) => {
  const { structured } = await labWith({ type, config }).ask(
    'get_guest_config',
    { vmid: 100, raw: true },
    { form: 'structured' },
  );
  const named = structured.lines.filter(({ key }) => String(structured.notes).includes(key));
  expect(named.map(({ key }) => key)).toEqual(keys);
});

test('raw=true marks a secret that was hidden inside base64, in text and in structured output', async () => {
  const product = `product=${btoa('Rack 4')}`;
  const smbios1 = `base64=1,serial=${btoa(`ds=nocloud;s=https://seed.example/?${SECRET}`)},${product}`;
  const lab = labWith({ type: 'qemu', config: { smbios1 } });
  const { text } = await lab.ask('get_guest_config', { vmid: 100, raw: true });
  const { structured } = await lab.ask('get_guest_config', { vmid: 100, raw: true }, { form: 'structured' });
  const expected = [{ key: 'smbios1', value: `base64=1,serial=[redacted],${product}` }];
  expect([tableOf(text), structured.lines, structured.redacted]).toEqual([expected, expected, 1]);
});

test('raw=true never shows half a value', async () => {
  const lab = labWith({ type: 'qemu', config: { affinity: '1,'.repeat(1100), cores: 1 } });
  const [affinity, cores] = tableOf((await lab.ask('get_guest_config', { vmid: 100, raw: true })).text);
  expect([affinity.value.includes('1,'), cores.value]).toEqual([false, '1']);
});

test('a setting that the summary shows whole is not repeated', async () => {
  const config = { memory: '1536', balloon: '512', agent: '1', scsi0: 'tank:vm-100-disk-0,size=32G,backup=0', scsihw: 'pvscsi' };
  const net0 = 'virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1,tag=5';
  const lab = labWith({ type: 'qemu', config: { ...config, net0, ipconfig0: 'ip=dhcp' } });
  expect(recordOf((await lab.ask('get_guest_config', { vmid: 100 })).text, 'other')).toEqual({ scsihw: 'pvscsi' });
});

test('get_guest shows the options that its tables drop, but repeats no line for a rounded size', async () => {
  const lab = labWith({ type: 'qemu', config: { memory: '6000', balloon: '0', agent: '1,freeze-fs-on-backup=0' } });
  const { structured } = await lab.ask('get_guest', { vmid: 100 }, { form: 'structured' });
  expect(structured.options).toEqual({ balloon: '0', agent: '1,freeze-fs-on-backup=0' });
});

test.each([
  ['user=local:snippets/user.yml', ['nameserver from pve1', 'searchdomain from pve1']],
  ['network=local:snippets/net.yml', ['addresses and DNS from local:snippets/net.yml']],
])('with cicustom %s, the name server comes from the right place', async (cicustom, defaults) => {
  const config = { cpu: 'host', ostype: 'l26', ide2: 'tank:vm-100-cloudinit,media=cdrom', net0: 'virtio,bridge=vmbr0', cicustom };
  const { structured } = await labWith({ type: 'qemu', config }).ask('get_guest_config', { vmid: 100 }, { form: 'structured' });
  expect(structured.config.defaults).toEqual(defaults);
});

test('without a cloud-init drive, a network snippet decides nothing', async () => {
  const config = { cpu: 'host', ostype: 'l26', net0: 'virtio,bridge=vmbr0', cicustom: 'network=local:snippets/net.yml' };
  const { structured } = await labWith({ type: 'qemu', config }).ask('get_guest_config', { vmid: 100 }, { form: 'structured' });
  expect(structured.config.defaults).toBeUndefined();
});
