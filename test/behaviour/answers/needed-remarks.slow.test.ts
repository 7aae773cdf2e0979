/** A remark appears where it helps, and only where it is true. */
import { describe, expect, test } from 'vitest';
import { DAY, HOUR, HomeLab } from '../../support/home-lab.ts';
import { labWithPool } from '../../support/limited-labs.ts';
import { headlineOf, openingOf, sublineOf, tableOf } from '../../support/read-answer.ts';
import { labWith } from '../../support/several-labs.ts';

const GIB = 2 ** 30;
const ask = async (lab: HomeLab, tool: string, args = {}) => (await lab.ask(tool, args)).text;

function troubledLab(): HomeLab {
  const lab = labWithPool();
  lab.addGuest(103, { status: 'stopped', config: { lock: 'backup' } });
  lab.addGuest(104, { backupAges: [20 * DAY] });
  return lab;
}

test.each([
  [{ check: 'G01' }, true],
  [{ check: 'G01,B09' }, false],
  [{ check: 'G01,B09', fields: 'id,accept' }, true],
])('check_health %o has the column accept: %s', async (args, hasColumn) => {
  const text = await ask(troubledLab(), 'check_health', args);
  expect(text).toContain('G01');
  expect(/accept (?:PVE-)?G01/.test(text)).toBe(hasColumn);
});

test.each([
  [100, 'is healthy'],
  [104, 'has an old backup'],
  [103, 'has another problem'],
])('get_guest %i, which %s, says that details of backups are hidden', async (vmid) => {
  expect(await ask(troubledLab(), 'get_guest', { vmid })).toContain('backup sizes and verification');
});

test.each([
  ['check_backup_coverage', {}, 'usb0', false],
  ['check_backup_coverage', { vmid: 103 }, 'usb0', true],
  ['get_guest', { vmid: 103 }, 'usb0', true],
  ['check_backup_coverage', {}, 'hostpci0', true],
])('%s %o says that %s may be a disk: %s', async (tool, args, key, isSaid) => {
  const lab = labWithPool();
  lab.addGuest(103, { config: { [key]: key === 'usb0' ? 'host=1-2' : '0000:01:00' } });
  expect((await ask(lab, tool, args)).includes('passed-through devices, if any, of 103')).toBe(isSaid);
});

describe('check_capacity', () => {
  const ALONE = 'no other node to take over';

  test('a single node is told that nothing takes over only if it was asked about', async () => {
    expect(await ask(labWith(100), 'check_capacity')).not.toContain(ALONE);
    expect(await ask(labWith(100), 'check_capacity', { node: 'pve1' })).toContain(ALONE);
  });

  test("a cluster's last node is told so", async () => {
    const lab = Object.assign(labWith(100), { nodes: ['pve1', 'pve2'], offlineNodes: ['pve2'] });
    expect(await ask(lab, 'check_capacity')).toContain(ALONE);
  });

  test('a single node without a visible storage still gets a first line', async () => {
    expect(headlineOf(await ask(Object.assign(labWith(100), { storages: [] }), 'check_capacity'))).not.toBe('');
  });
});

describe('the step to get_ceph_status', () => {
  function labOnCeph(health: object): HomeLab {
    const lab = new HomeLab();
    lab.storages.push({ storage: 'rbd', type: 'rbd', pool: 'rbd', shared: 1, content: 'images', total: 900 * GIB, used: GIB });
    lab.responses['/cluster/ceph/status'] = { health, osdmap: { num_osds: 3, num_up_osds: 3, num_in_osds: 3 } };
    lab.addGuest(100, { status: 'stopped', config: { scsi0: 'rbd:vm-100-disk-0,size=8G', lock: 'backup' } });
    lab.addTask('qmstart', 100, HOUR, 'start failed: got timeout');
    return lab;
  }
  const INACTIVE = {
    PG_AVAILABILITY: { severity: 'HEALTH_ERR', summary: { message: 'Reduced data availability: 9 pgs inactive' } },
  };

  test.each([
    [{ status: 'HEALTH_OK', checks: {} }, false],
    [{ status: 'HEALTH_ERR', checks: INACTIVE }, true],
  ])('with %o, a guest that has a problem gets it: %s', async (health, isSuggested) => {
    const text = await ask(labOnCeph(health), 'get_guest', { vmid: 100 });
    expect(text).toContain('storage rbd');
    expect(text.includes('get_ceph_status')).toBe(isSuggested);
  });
});

describe('list_recent_tasks', () => {
  const NO_STOP = 'no shutdown or stop';

  /** VM 100 had these tasks, an hour apart. */
  function labAfter(types: readonly string[], { status = 'stopped', age = HOUR, result = 'OK' } = {}): HomeLab {
    const lab = new HomeLab();
    lab.addGuest(100, { status });
    for (const [index, type] of types.toReversed().entries()) lab.addTask(type, 100, age + index * HOUR, result);
    return lab;
  }

  test.each([
    [['qmstart', 'qmsnapshot', 'qmstart'], {}, ' (2 starts and 1 snapshot)'],
    [['startall', 'startall', 'foo', 'foo', 'foo'], {}, ' (3 tasks foo and 2 starts of all guests)'],
    [['qmstart', 'qmstart'], { type: 'start' }, undefined],
    [['qmstart'], {}, undefined],
    [['qmstart', 'qmstop', 'qmreset', 'qmpause', 'qmresume'], {}, undefined],
  ])('the kinds of %o with %o', async (types, args, expected) => {
    const [count = ''] = headlineOf(await ask(labAfter(types), 'list_recent_tasks', args)).split('. ');
    expect(count).toMatch(/^Found \d/);
    expect(/ \(.*\)/.exec(count)?.[0]).toBe(expected);
  });

  test('a kind has its user only if all were by that one, who is not root', async () => {
    const lab = labAfter(['qmstart', 'qmstart', 'qmstop', 'qmstop', 'qmreset']);
    for (const task of lab.tasks.slice(1)) task.user = 'ann@pve';
    lab.tasks[2].user = 'bob@pve';
    expect(await ask(lab, 'list_recent_tasks', { vmid: 100 })).toContain('(2 stops, 2 starts by ann@pve and 1 reset)');
  });

  test.each([
    ['off after a start', labAfter(['qmstart']), {}, true],
    ['running', labAfter(['qmstart'], { status: 'running' }), {}, false],
    ['stopped by a task', labAfter(['qmstart', 'qmstop']), {}, false],
    ['off after a failed start', labAfter(['qmstart'], { result: 'start failed' }), {}, false],
    ['just started', labAfter(['qmstart'], { age: 8 }), {}, false],
    ['stopped by a task of another type', labAfter(['qmstart', 'qmstop']), { type: 'start' }, false],
    ['perhaps stopped after the period', labAfter(['qmstart']), { since: '5h', until: '30m' }, false],
    ['stopped by a task that may be hidden', Object.assign(labAfter(['qmstart']), { privileges: ['VM.Audit'] }), {}, false],
  ])('a missing stop, for a guest that is %s', async (_, lab, args, isSaid) => {
    const text = await ask(lab, 'list_recent_tasks', { vmid: 100, ...args });
    expect(tableOf(text)).not.toEqual([]);
    expect(text.includes(NO_STOP)).toBe(isSaid);
  });
});

describe("a firewall's few rules", () => {
  const MAIL = { type: 'in', action: 'ACCEPT', proto: 'tcp', dport: '25', comment: 'for the post' };
  const SSH = { type: 'in', action: 'DROP', macro: 'SSH', source: '10.0.0.0/8', dest: '10.0.0.11', iface: 'vmbr0' };

  test.each([
    ['are quoted', 1, [MAIL, SSH], 'Enabled: in ACCEPT tcp/25; in DROP SSH from 10.0.0.0/8 to 10.0.0.11 on vmbr0.'],
    [
      'leave out those that do nothing',
      1,
      [MAIL, { ...SSH, enable: 0 }, { type: 'group', action: 'gone' }],
      'Enabled: in ACCEPT tcp/25.',
    ],
    ['are not quoted if the firewall is off', 0, [MAIL], undefined],
    ['are not quoted if there are five', 1, [1, 2, 3, 4, 5].map((port) => ({ ...MAIL, dport: String(port) })), undefined],
    ['are not quoted if one has a source port', 1, [MAIL, { ...MAIL, sport: '99' }], undefined],
    [
      'are not quoted if one has an ICMP type',
      1,
      [{ type: 'in', action: 'DROP', proto: 'icmp', 'icmp-type': 'echo-request' }],
      undefined,
    ],
    ['are not quoted if one has an unknown setting', 1, [{ ...MAIL, weekday: 'mon' }], undefined],
  ])('%s', async (_, enable, rules, expected) => {
    const lab = new HomeLab();
    lab.responses = { '/cluster/firewall/options': { enable }, '/cluster/firewall/rules': rules };
    expect(/^Enabled.*/.exec(sublineOf(await ask(lab, 'get_firewall_rules')))?.[0]).toBe(expected);
  });
});

describe('get_guest_network', () => {
  test('the bridges show no fault only to a token that sees them', async () => {
    const lab = labWith(100);
    expect(await ask(lab, 'get_guest_network', { vmid: 100 })).toContain('show no fault');
    lab.privileges = lab.privileges.filter((name) => name !== 'SDN.Audit');
    lab.responses['/nodes/{node}/network'] = [{ iface: 'eno1', type: 'eth', active: 1, exists: 1 }];
    expect(await ask(lab, 'get_guest_network', { vmid: 100 })).not.toContain('show no fault');
  });

  test('a card that is unplugged is connected to nothing', async () => {
    const lab = new HomeLab();
    lab.addGuest(100, { config: { net1: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=7,link_down=1' } });
    expect(openingOf(await ask(lab, 'get_guest_network', { vmid: 100 }))).toMatch(/connected to vmbr0\./);
  });
});

test("get_node_status gives the guests' memory only if it sees all guests", async () => {
  const lab = new HomeLab();
  lab.addGuest(100, { type: 'lxc' });
  lab.memory.arc = 8 * GIB;
  expect(await ask(lab, 'get_node_status')).toContain('(16%; guests 1 GiB, ZFS cache 8 GiB)');
  lab.privileges = lab.privileges.filter((name) => name !== 'VM.Audit');
  expect(await ask(lab, 'get_node_status')).toContain('memory (16%; ZFS cache 8 GiB)');
});

test('list_updates says that all nodes run a version only if it has read all', async () => {
  const lab = Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2', 'pve3'] });
  lab.responses['/nodes/{node}/apt/versions'] = [
    { Package: 'pve-manager', Version: '9.2.11', OldVersion: '9.2.11', CurrentState: 'Installed', ManagerVersion: '9.2.11' },
  ];
  expect(await ask(lab, 'list_updates')).toContain('all run 9.2.11');
  lab.offlineNodes = ['pve3'];
  expect(await ask(lab, 'list_updates')).not.toContain('all run');
});

test('a token whose user expires is not counted as one that never does', async () => {
  const lab = new HomeLab();
  const tokens = [{ tokenid: 'ci', expire: 0 }];
  lab.responses['/access/users'] = [0, 2_000_000_000].map((expire, index) => ({
    userid: `u${index}@pve`,
    enable: 1,
    expire,
    tokens,
  }));
  expect(await ask(lab, 'review_access', { list: 'tokens' })).toContain('1 token never expires');
});
