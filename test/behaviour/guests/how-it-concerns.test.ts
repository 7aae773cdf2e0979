/** How a finding about something else reaches a guest, and what an all-clear about a guest rests on. */

import { describe, expect, test } from 'vitest';
import { HOUR, HomeLab } from '../../support/home-lab.ts';
import { headlineOf } from '../../support/read-answer.ts';
import { GIB } from '../../support/small-cluster.ts';

const STRUCTURED = { form: 'structured' };
const HDD = { storage: 'hdd', type: 'dir', path: '/mnt/pve/hdd', content: 'images', total: 2_000 * GIB, used: GIB };

function labWith(guest = {}) {
  const lab = new HomeLab();
  lab.addGuest(100, guest);
  return lab;
}

/** The alarms about guest 100, as `{ 'PVE-N02': 'its node' }`. */
async function linksIn(lab, tool, args = {}) {
  const { findings = [] } = (await lab.ask(tool, { vmid: 100, ...args }, STRUCTURED)).structured;
  return Object.fromEntries(findings.filter(({ severity }) => severity !== 'info').map(({ id, through }) => [id, through]));
}

describe.each(['check_health', 'get_guest'])('%s', (tool) => {
  test('says that a full root file system reaches the guest through its node', async () => {
    const lab = Object.assign(labWith(), { rootUsed: 89.5 * GIB });
    expect(await linksIn(lab, tool)).toEqual({ 'PVE-N02': 'its node' });
  });

  test.each(['tank:vm-100-disk-0', '/dev/zvol/tank/games'])('ties a degraded pool to the disk %s', async (volume) => {
    const lab = labWith({ config: { scsi0: `${volume},size=8G` } });
    lab.pools[0].health = 'DEGRADED';
    expect(await linksIn(lab, tool)).toMatchObject({ 'PVE-D03': "its disks' storage" });
  });

  test("doesn't tie a degraded pool to a volume in another, whose name begins alike", async () => {
    const lab = labWith({ config: { scsi0: '/dev/zvol/tank2/games,size=8G' } });
    lab.pools = [
      { ...lab.pools[0], health: 'DEGRADED' },
      { ...lab.pools[0], name: 'tank2' },
    ];
    expect(await linksIn(lab, tool)).not.toHaveProperty('PVE-D03');
  });

  test("tells the storage of a CD image from that of the guest's disks", async () => {
    const lab = labWith({ config: { ide2: 'isos:iso/debian.iso,media=cdrom' } });
    lab.storages.push({
      storage: 'isos',
      type: 'nfs',
      content: 'iso',
      shared: 1,
      total: 100 * GIB,
      used: GIB,
      status: 'unknown',
    });
    lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'isos:iso/debian.iso', content: 'iso', size: GIB }];
    expect(await linksIn(lab, tool)).toMatchObject({ 'PVE-S01': 'the storage of its CD image or snippet' });
  });

  test('says that a dead bridge port reaches the guest through its network', async () => {
    const lab = labWith({ config: { net0: 'virtio=BC:24:11:00:00:64,bridge=vmbr1' } });
    lab.interfaces = [{ iface: 'vmbr1', type: 'bridge', active: 1, autostart: 1, bridge_ports: 'eno2' }];
    expect(await linksIn(lab, tool)).toEqual({ 'PVE-W06': 'its network' });
  });

  test("gives the guest's own finding no link", async () => {
    const links = await linksIn(labWith({ fileSystems: [{ share: 0.99 }] }), tool);
    expect(Object.values(links)).toEqual([undefined]);
  });

  test.each([
    [undefined, undefined],
    ['ignored', undefined],
    ['started', 'HA, which manages it'],
  ])("with the HA state %s, a failed pve-ha-lrm's link is %s", async (hastate, link) => {
    const lab = Object.assign(labWith({ row: { hastate } }), { rootUsed: 89.5 * GIB });
    const failed = {
      name: 'pve-ha-lrm',
      service: 'pve-ha-lrm',
      state: 'dead',
      'active-state': 'failed',
      'unit-state': 'enabled',
    };
    lab.responses['/nodes/{node}/services'] = [failed];
    lab.responses['/cluster/ha/status/current'] = [{ id: 'service:vm:101', type: 'service', sid: 'vm:101', state: 'started' }];
    const links = await linksIn(lab, tool);
    expect(['PVE-N08' in links, links['PVE-N08']]).toEqual([link !== undefined, link]);
  });

  test.each([
    ['a ZFS pool', {}, true],
    ['a disk that is passed through', { scsi0: '/dev/disk/by-id/ata-A1,size=930G' }, true],
    ['a directory', { scsi0: 'hdd:100/vm-100-disk-0.qcow2,size=8G' }, true],
    [
      'a share, with a local CD image',
      { scsi0: 'nas:100/vm-100-disk-0.raw,size=8G', ide2: 'local:iso/a.iso,media=cdrom' },
      false,
    ],
    ['a share', { scsi0: 'nas:100/vm-100-disk-0.qcow2,size=8G' }, false],
  ])("an all-clear for a guest on %s says that the node's disks were skipped: %s", async (_, config, isSaid) => {
    const lab = labWith({ config });
    lab.storages.push({ storage: 'nas', type: 'nfs', content: 'images', shared: 1, total: 100 * GIB, used: GIB });
    lab.storages.push(HDD);
    lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'local:iso/a.iso', content: 'iso', size: GIB }];
    const headline = headlineOf((await lab.ask(tool, { vmid: 100 })).text);
    expect([/No problems found/.test(headline), headline.includes('physical disks')]).toEqual([true, isSaid]);
  });
});

test('a full backup target is named as that, also in the first line', async () => {
  const lab = labWith();
  lab.storages[2].used = lab.storages[2].total;
  expect(await linksIn(lab, 'check_health')).toEqual({ 'PVE-S03': 'its backup target' });
  expect(headlineOf((await lab.ask('check_health', { vmid: 100 })).text)).toContain('its backup target');
});

test('a full storage of both its disks and its backups is named as both', async () => {
  const lab = labWith({ config: { scsi0: 'hdd:100/vm-100-disk-0.raw,size=8G' } });
  lab.storages.push({ ...HDD, content: 'images,backup', used: HDD.total });
  lab.jobs[0].storage = 'hdd';
  expect(await linksIn(lab, 'check_health')).toMatchObject({ 'PVE-S03': "its disks' storage, and its backup target" });
});

test.each([
  ['pve-ha-crm', false],
  ['watchdog-mux', false],
  ['pvestatd', true],
])('a failed %s concerns a guest outside HA: %s', async (service, isShown) => {
  const lab = labWith();
  lab.responses['/nodes/{node}/services'] = [
    { name: service, service, state: 'dead', 'active-state': 'failed', 'unit-state': 'enabled' },
  ];
  lab.responses['/cluster/ha/status/current'] = [{ id: 'service:vm:101', type: 'service', sid: 'vm:101', state: 'started' }];
  expect('PVE-N08' in (await linksIn(lab, 'check_health', { check: ['N08'] }))).toBe(isShown);
});

describe('a deep check of one guest', () => {
  function labWithDisks(healthOfOwn, healthOfOther, config = {}) {
    const lab = labWith({ config });
    lab.storages.push(HDD);
    const disk = { ...lab.disks[0], type: 'hdd' };
    lab.disks = [
      { ...disk, health: healthOfOwn },
      { ...disk, devpath: '/dev/sdb', serial: 'B1', used: 'ext4', health: healthOfOther },
    ];
    const healthOf = ({ query }) => lab.disks.find(({ devpath }) => devpath === query.disk).health;
    lab.responses['/nodes/{node}/disks/smart'] = (job) => ({ health: healthOf(job), type: 'ata', attributes: [] });
    const children = [{ name: 'tank', state: 'ONLINE', children: [{ name: '/dev/sda1', state: 'ONLINE' }] }];
    lab.responses['/nodes/{node}/disks/zfs/{name}'] = { name: 'tank', state: 'ONLINE', errors: 'No known data errors', children };
    return lab;
  }

  test('finds the failing disk under it', async () => {
    expect(await linksIn(labWithDisks('FAILED!', 'PASSED'), 'check_health', { deep: true })).toEqual({
      'PVE-D01': "its disks' storage",
    });
  });

  test.each([
    ['/dev/my-vg/games', true],
    ['/dev/mapper/my--vg-games', true],
    ['/dev/mapper/my--vg--2-games', false],
  ])('finds the failing disk under %s: %s', async (volume, isFound) => {
    const lab = labWithDisks('PASSED', 'FAILED!', { scsi0: `${volume},size=8G` });
    lab.responses['/nodes/{node}/disks/lvm'] = { children: [{ name: 'my-vg', children: [{ name: '/dev/sdb' }] }] };
    expect('PVE-D01' in (await linksIn(lab, 'check_health', { deep: true }))).toBe(isFound);
  });

  test("shows a failing disk that may hold the guest's directory, and says that this isn't known", async () => {
    const inDirectory = { scsi0: 'hdd:100/vm-100-disk-0.raw,size=8G' };
    const links = (...healths) => linksIn(labWithDisks(...healths, inDirectory), 'check_health', { deep: true });
    expect(await links('PASSED', 'FAILED!')).toEqual({ 'PVE-D01': expect.stringContaining('if that lies on this disk') });
    expect(await links('FAILED!', 'PASSED')).toEqual({});
  });

  test.each([{ used: undefined }, { used: 'LVM', osdid: 3 }])(
    "doesn't suspect a disk with %j of holding a directory",
    async (use) => {
      const lab = labWithDisks('PASSED', 'FAILED!', { scsi0: 'hdd:100/vm-100-disk-0.raw,size=8G' });
      Object.assign(lab.disks[1], use);
      expect(await linksIn(lab, 'check_health', { deep: true })).toEqual({});
    },
  );

  test("isn't replaced by the disks that a symptom has had read, since those leave out hard disks", async () => {
    const lab = labWithDisks('PASSED', 'PASSED');
    lab.addTask('qmigrate', 100, HOUR, 'migration aborted');
    const { text, sent } = await lab.ask('check_health', { vmid: 100, severity: 'critical' });
    expect(sent.some(({ path }) => path.endsWith('/disks/list'))).toBe(true);
    expect(text).toContain('hard disks');
    expect((await lab.ask('check_health', { vmid: 100, deep: true })).text).not.toContain('hard disks');
  });

  test('gives a plain all-clear if only another disk fails', async () => {
    const { text } = await labWithDisks('PASSED', 'FAILED!').ask('check_health', { vmid: 100, deep: true });
    expect(headlineOf(text)).toBe('No problems found on guest 100 g100.');
    expect(text).not.toContain("node's disks");
  });

  test('is the only one that wakes the disks', async () => {
    const { sent } = await labWithDisks('FAILED!', 'PASSED').ask('check_health', { vmid: 100 });
    expect(sent.filter(({ path }) => /disks\/(?:list|smart)/.test(path))).toEqual([]);
  });
});

test('a full root file system leads to the content of the storage on it', async () => {
  const lab = Object.assign(labWith(), { rootUsed: 89.5 * GIB });
  lab.storages[0].used = lab.rootUsed;
  const { findings } = (await lab.ask('check_health', { check: ['N02'] }, STRUCTURED)).structured;
  expect(findings).toMatchObject([{ next: expect.stringMatching(/^list_storage_content storage=local node=pve1/) }]);
});

test("sections=disks shows how full a VM's file systems are, and not its storage", async () => {
  const lab = labWith({ fileSystems: [{ share: 0.97 }] });
  const { text } = await lab.ask('get_guest', { vmid: 100, sections: ['disks'] });
  expect(text.match(/[\d.]+%/g)).toEqual(['97%', '97%']);
});

test("sections=disks shows how full a container's root disk is", async () => {
  const lab = labWith({ type: 'lxc', row: { disk: 6 * GIB } });
  const { disks } = (await lab.ask('get_guest', { vmid: 100, sections: ['disks'] }, STRUCTURED)).structured;
  expect(disks).toMatchObject([{ key: 'rootfs', used_pct: 75 }]);
});
