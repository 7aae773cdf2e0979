/** What an answer says where the API shows only part of the truth. */

import { describe, expect, test } from 'vitest';
import { replicate } from '../../contract/agreement/planted-faults.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf, openingOf } from '../../support/read-answer.ts';
import { nodeRule } from '../../support/small-cluster.ts';

const dataOf = async (lab, tool: string, args = {}) => (await lab.ask(tool, args, { form: 'structured' })).structured;
const rebootOf = async (lab) => (await dataOf(lab, 'get_node_status', { node: 'pve1', sections: ['reboot'] })).reboot;

test.each([
  ["lacks its series' package", ['helper', '6.14.8-2-pve-signed'], 'unknown'],
  ['has it', ['helper', '6.14', '6.14.8-2-pve-signed'], 'yes'],
  ['has a newer series', ['helper', '6.17', '6.17.2-1-pve-signed', '6.14.8-2-pve-signed'], 'yes'],
  ["lacks a newer series' package", ['helper', '6.14', '6.17.2-1-pve-signed', '6.14.8-2-pve-signed'], 'unknown'],
  ['has only an older series, without its package', ['helper', '6.8.12-1-pve-signed'], 'yes'],
  ['has no helper', ['6.14.8-2-pve-signed'], 'yes'],
])('a reboot, if the list of kernels %s', async (_, endings, safe) => {
  const lab = new HomeLab();
  const installed = { CurrentState: 'Installed', OldVersion: '1' };
  lab.responses['/nodes/{node}/apt/versions'] = [
    { Package: 'proxmox-ve', RunningKernel: '6.14.8-2-pve', ...installed },
    ...endings.map((ending) => ({ Package: `proxmox-kernel-${ending}`, ...installed })),
  ];
  expect(await rebootOf(lab)).toMatchObject({ safe });
});

test.each([
  ['running', 'unknown', "doesn't list"],
  ['stopped', undefined, "doesn't exist"],
])("a guest that is %s on a bridge that the node doesn't list", async (status, safe, words) => {
  const lab = new HomeLab();
  lab.addGuest(100, { status, config: { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr7' } });
  if (safe) expect(await rebootOf(lab)).toMatchObject({ safe });
  expect(openingOf((await lab.ask('get_guest', { vmid: 100 })).text)).toContain(words);
});

test.each([{}, { node: 'pve1' }])('S20 with %j finds a mounted directory that has just gone', async (args) => {
  const lab = new HomeLab();
  lab.storages.push({
    storage: 'usb',
    type: 'dir',
    path: '/mnt/usb',
    is_mountpoint: 'yes',
    content: 'backup',
    total: 9e12,
    used: 1,
  });
  lab.responses['/nodes/{node}/storage'] = lab.storages.map((row) => ({
    ...row,
    enabled: 1,
    active: Number(row.storage !== 'usb'),
  }));
  const { findings } = await dataOf(lab, 'check_health', { check: ['S20'], ...args });
  expect(findings).toMatchObject([{ id: 'PVE-S20', on: [expect.stringContaining('usb')] }]);
});

describe('a running clone with the same address', () => {
  function labWithClone(others = 0) {
    const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2'] });
    const config = (vmid) => ({ net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:${vmid - 90},ip=10.0.0.50/24` });
    lab.addGuest(100, { type: 'lxc', address: '10.0.0.50', config: config(100) });
    lab.addGuest(101, { type: 'lxc', address: '10.0.0.50', config: config(101), row: { node: 'pve2' } });
    for (let at = 0; at < others; at += 1) lab.addGuest(102 + at);
    return lab;
  }

  test('is found in a small cluster', async () => {
    expect(openingOf((await labWithClone().ask('get_guest', { vmid: 100 })).text)).toContain('10.0.0.50');
  });

  test('is found among 30 guests on the other node', async () => {
    const lab = labWithClone(28);
    Object.assign(lab.guests[1], { vmid: 199 });
    for (const guest of lab.guests.slice(1)) guest.row = { node: 'pve2' };
    lab.takes = () => 20;
    expect((await lab.ask('get_guest', { vmid: 100 })).text).toMatch(/Duplicate IP/);
  });

  test('is said to be skipped in a large one', async () => {
    expect(openingOf((await labWithClone(29).ask('get_guest', { vmid: 100 })).text)).toContain('duplicate IP addresses');
  });

  test.each([
    ['on its own node', 'pve1', 'tank'],
    ['on a shared storage that is full', 'pve2', 'nas'],
  ])('is waited for %s', async (_, node, storage) => {
    const lab = Object.assign(labWithClone(), { takes: ({ path }) => (path.includes('/101/') ? 2_000 : 0) });
    if (storage === 'nas') lab.storages.push({ storage, type: 'nfs', shared: 1, content: 'rootdir', total: 1e12, used: 0.98e12 });
    for (const { config } of lab.guests) config.rootfs = config.rootfs.replace('tank', storage);
    lab.guests[1].row.node = node;
    expect((await lab.ask('get_guest', { vmid: 100 })).text).toMatch(/Duplicate IP/);
  });

  test("isn't waited for because of a local storage that it can't use", async () => {
    const lab = Object.assign(labWithClone(), { isLost: ({ path }) => path.includes('/101/') });
    lab.storages[1].used = 0.98 * lab.storages[1].total;
    expect((await lab.ask('get_guest', { vmid: 100 })).ms).toBeLessThan(2_000);
  });

  test("doesn't hold up the answer if its node hangs", async () => {
    const lab = Object.assign(labWithClone(), { isLost: ({ path }) => path.includes('/101/') });
    const { text, ms } = await lab.ask('get_guest', { vmid: 100 });
    expect(ms).toBeLessThan(2_000);
    expect(openingOf(text)).toContain('duplicate IP addresses');
    expect([linesOf(text, 'Problem'), linesOf(text, 'Coverage')]).toEqual([[], [expect.stringContaining('other guests')]]);
  });
});

describe('after a crash 20 minutes ago', () => {
  /** Adds a boot's task. Its UPID holds the node's uptime of 20 s, in hundredths. */
  function addBoot(lab, age: number): void {
    lab.addTask('startall', '', age - 20);
    for (const task of lab.tasks) if (task.type === 'startall') task.upid = task.upid.replace('0000B000', '000007D0');
  }

  /** The node was down for five minutes. Guest 100 last had a figure so many seconds before that. */
  function labAfterCrash(lastRan: number, ranAgain = false) {
    const lab = new HomeLab();
    lab.addGuest(100, { status: 'stopped', config: { onboot: 0 } });
    lab.addTask('qmstart', 100, 3 * DAY);
    addBoot(lab, 1_200);
    const history = (hasFigure) =>
      Array.from({ length: 60 }, (_, at) => 60 * (59 - at)).map((ago) => ({
        time: NOW - ago,
        cpu: hasFigure(ago) ? 0.1 : undefined,
      }));
    lab.responses = {
      '/cluster/resources': [
        { type: 'node', node: 'pve1', status: 'online', uptime: 1_200 },
        { type: 'qemu', vmid: 100, node: 'pve1', name: 'g100', status: 'stopped' },
      ],
      '/nodes/{node}/rrddata': history((ago) => ago >= 1_500 || ago < 1_200),
      '/nodes/{node}/qemu/{vmid}/rrddata': history((ago) => ago >= 1_500 + lastRan || (ranAgain && ago === 300)),
    };
    return lab;
  }

  /** The node crashed again, and has been up for five minutes. */
  function labAfterTwoCrashes(startStatus = undefined) {
    const lab = labAfterCrash(0);
    if (startStatus !== undefined) lab.addTask('qmstart', 100, 1_000, startStatus);
    addBoot(lab, 300);
    lab.responses['/cluster/resources'][0].uptime = 300;
    return lab;
  }

  test("a crash before the timeline's period isn't blamed on a later boot", async () => {
    const lab = labAfterTwoCrashes();
    expect((await dataOf(lab, 'get_incident_timeline', { since: '10m' })).summary).not.toContain('still off');
  });

  test.each([
    ['ran until then', labAfterCrash(0), true],
    ['ran until the first of two crashes', labAfterTwoCrashes(), true],
    ['then failed to start', labAfterTwoCrashes('no such volume'), true],
    ['was started after the first, and ended by itself', labAfterTwoCrashes('OK'), false],
    ['was already off', labAfterCrash(HOUR / 4), false],
    ['was already off, and a backup has run it since', labAfterCrash(HOUR / 4, true), false],
  ])('the timeline and G37 agree on a guest that %s', async (_, lab, isLeftOff) => {
    const { summary, events } = await dataOf(lab, 'get_incident_timeline', { since: '1h' });
    const { findings = [] } = await dataOf(lab, 'check_health', { check: ['G37'] });
    const names = (text: string): boolean => /100 \(g100\) went down with pve1/.test(text);
    const isBlamed = findings.some(({ evidence }) => evidence.includes('went down with'));
    expect([names(summary), events.some(({ what }) => names(what)), isBlamed]).toEqual([isLeftOff, isLeftOff, isLeftOff]);
  });
});

test.each([
  ['vzdump', '', 'root@pam', /backup/],
  ['stopall', '', 'root@pam', /all guests/],
  ['vzdump', 101, 'root@pam', undefined],
  ['vzdump', '', 'ann@pve', undefined],
])('a shutdown within %s %s by %s', async (type, id, user, during) => {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.addTask(type, id, 602);
  lab.addTask('qmshutdown', 100, 600);
  lab.tasks[0].user = user;
  const { tasks } = await dataOf(lab, 'list_recent_tasks');
  expect(tasks.find((task) => task.type === 'qmshutdown').during).toEqual(during && expect.stringMatching(during));
});

test('the counts are those of the rows', async () => {
  const lab = new HomeLab();
  const warning = (message: string) => ({ severity: 'HEALTH_WARN', summary: { message }, detail: [] });
  const checks = {
    MON_DOWN: warning('1/3 mons down'),
    OSDMAP_FLAGS: warning('noout flag(s) set'),
    RECENT_CRASH: warning('1 crash'),
  };
  lab.responses['/cluster/ceph/status'] = { health: { status: 'HEALTH_WARN', checks } };
  const { text } = await lab.ask('check_health', { check: ['E01'] });
  expect([/(\d+) warning/.exec(openingOf(text))[1], text.match(/^.*\t.*(?:mons down|noout|1 crash)/gm).length]).toEqual(['3', 3]);
});

test.each([
  ['10.0.0.0/24', true],
  ['10.0.0.100', false],
])("a search for %s says that firewalls weren't searched: %s", async (query, isSaid) => {
  const lab = new HomeLab();
  lab.addGuest(100, { type: 'lxc', config: { net0: 'name=eth0,bridge=vmbr0,ip=10.0.0.100/24' } });
  const { text } = await lab.ask('search_inventory', { query, deep: true });
  expect([text.includes('g100'), linesOf(text, 'Note').join().includes('firewall aliases')]).toEqual([true, isSaid]);
});

test('the Hidden line names each container whose configuration is refused', async () => {
  const lab = new HomeLab();
  for (const vmid of [101, 103]) lab.addGuest(vmid, { type: 'lxc' });
  lab.fails = (job) =>
    /lxc.*(?:config|pending)$/.test(job.path)
      ? { status: 403, reason: `Permission check failed (/vms/${lab.guestOf(job).vmid}, VM.Config.Options)` }
      : undefined;
  const { hidden } = await dataOf(lab, 'check_health', { check: ['G24'] });
  expect(JSON.stringify(hidden).match(/\/vms\/\d+/g)).toEqual(['/vms/101', '/vms/103']);
});

test("a guest isn't said to be on an unlisted bridge if its node's network is unread", async () => {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.fails = ({ path }) => (path.endsWith('/network') ? { status: 500, reason: 'failed' } : undefined);
  const { summary, reboot } = await dataOf(lab, 'get_node_status', { node: 'pve1', sections: ['reboot'] });
  expect([reboot.safe, summary.includes("doesn't list")]).toEqual(['unknown', false]);
});

describe('a replica', () => {
  const container = (mp0, rest = {}) => ({
    type: 'lxc',
    config: { rootfs: 'tank:subvol-100-disk-0', mp0 },
    replicas: { n2: {} },
    ...rest,
  });

  test.each([
    ['tank:subvol-100-disk-1,mp=/data,replicate=0', ['mp0']],
    ['hidden:subvol-100-disk-1,mp=/data,replicate=0', ['mp0']],
    ['tank:subvol-100-disk-1,mp=/data', undefined],
    ['nas:100/vm-100-disk-1.raw,mp=/data,replicate=0', undefined],
    ['/srv/data,mp=/data,replicate=0', undefined],
  ])('of a guest with %s lacks %j', async (mp0, disks) => {
    const cluster = { guests: { 100: container(mp0) } };
    const list = (await askSmall(cluster, 'list_replication')).structured;
    const guest = (await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['replication'] })).structured;
    expect([list.jobs[0].left_out, guest.replication[0].left_out]).toEqual([disks, disks]);
    expect([list.summary, guest.summary].map((summary) => summary.includes('mp0'))).toEqual([!!disks, !!disks]);
  });

  test("whose guest's configuration is unread leaves a gap", async () => {
    const lab = new HomeLab();
    lab.addGuest(100);
    replicate(lab);
    lab.fails = ({ path }) => (path.includes('/qemu/100/') ? { status: 500, reason: 'failed' } : undefined);
    expect(await dataOf(lab, 'list_replication')).toMatchObject({ jobs: [{ state: 'ok' }], problems: [{ kind: 'upstream' }] });
  });

  test.each([
    ['is stale', container('tank:subvol-100-disk-1', { replicas: { n2: { disable: 1, last_sync: 1e9 } } }), ['PVE-H14']],
    ['lacks a disk', container('tank:subvol-100-disk-1,replicate=0'), ['PVE-G18']],
    ["doesn't exist", container('tank:subvol-100-disk-1', { replicas: {} }), []],
  ])('that HA needs and that %s gives area=replication the alarms %j', async (_, guest, ids) => {
    const cluster = { guests: { 100: { ...guest, ha: 'started' } }, rules: [nodeRule('ct:100', 'n1,n2', { strict: 1 })] };
    const { findings = [] } = (await askSmall(cluster, 'check_health', { area: ['replication'], severity: 'warning' }))
      .structured;
    expect(findings.map(({ id }) => id)).toEqual(ids);
  });
});

test.each([
  ['a static address', 'bridge=vmbr0,ip=10.0.0.5/24', true],
  ['DHCP', 'bridge=vmbr0,ip=dhcp', false],
  ['a fault', 'bridge=vmbr9,ip=10.0.0.5/24', false],
])("a guest's network with %s says that duplicates weren't checked", async (_, net0, saysSo) => {
  const lab = new HomeLab();
  lab.addGuest(100, { type: 'lxc', config: { net0: `name=eth0,hwaddr=BC:24:11:00:00:64,${net0}` } });
  expect(
    linesOf((await lab.ask('get_guest_network', { vmid: 100 })).text, 'Not checked')
      .join()
      .includes('duplicates'),
  ).toBe(saysSo);
});

test.each([
  [500, {}, false],
  [500, { list: 'acl' }, false],
  [500, { on: '/' }, false],
  [500, { user: 'root@pam' }, false],
  [403, {}, true],
  [403, { list: 'acl' }, true],
])('a status %d for the ACL, with %j, is blamed on the token: %s', async (status, args, isBlamed) => {
  const lab = new HomeLab();
  lab.fails = ({ path }) => (path === '/access/acl' ? { status, reason: 'failed' } : undefined);
  expect(/this token can't read/i.test((await dataOf(lab, 'review_access', args)).summary)).toBe(isBlamed);
});

test.each([
  ['yesterday', NOW - DAY, 0, true],
  ['tomorrow', NOW + DAY, 0, false],
  ['never, although its user has', 0, NOW - DAY, true],
])('the first line names a token that expires %s', async (_, ofToken, ofUser, isNamed) => {
  const lab = new HomeLab();
  lab.responses['/access/users'] = [
    { userid: 'ci@pve', enable: 1, expire: ofUser, tokens: [{ tokenid: 'deploy', expire: ofToken }] },
  ];
  expect((await dataOf(lab, 'review_access', { list: 'tokens' })).summary.includes('ci@pve!deploy has expired')).toBe(isNamed);
  expect((await dataOf(lab, 'review_access', { list: 'users' })).summary.includes('ci@pve has expired')).toBe(ofUser > 0);
});

test.each([
  ['qmstart', 'started', 'HA or root@pam'],
  ['qmstart', undefined, 'root@pam'],
  ['qmsnapshot', 'started', 'root@pam'],
])('a %s by root of a guest whose HA state is %s was begun by %s', async (type, hastate, who) => {
  const lab = new HomeLab();
  lab.addGuest(100, { row: { hastate } });
  lab.addTask(type, 100, HOUR);
  expect((await dataOf(lab, 'list_recent_tasks', { vmid: 100 })).summary).toContain(` by ${who}`);
});

test.each([
  [5 * HOUR, false],
  [90 * DAY, true],
])('package lists that were refreshed %d s ago are doubted: %s', async (age, isDoubted) => {
  const lab = new HomeLab();
  lab.addTask('aptupdate', '', age);
  expect((await lab.ask('list_updates')).text.includes('out of date')).toBe(isDoubted);
});

test('package lists are doubted if only one of the nodes has refreshed them', async () => {
  const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2'] });
  lab.addTask('aptupdate', '', HOUR);
  expect((await lab.ask('list_updates')).text).toContain('out of date');
});

test("another user's start of an HA guest isn't laid on HA", async () => {
  const lab = new HomeLab();
  lab.addGuest(100, { row: { hastate: 'started' } });
  lab.addTask('qmstart', 100, HOUR);
  for (const task of lab.tasks) Object.assign(task, { user: 'ann@pve', upid: task.upid.replace('root@pam', 'ann@pve') });
  expect((await dataOf(lab, 'list_recent_tasks', { vmid: 100 })).summary).toContain(' by ann@pve');
});
