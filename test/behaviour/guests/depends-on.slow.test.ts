/** Beside a node, a task, a storage, HA or a replication job in trouble stand the health check's findings about what it needs. */

import { afterEach, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { ApiError } from '../../../src/api/errors.ts';
import type { OutputForm } from '../../../src/config/settings.ts';
import { examineOperations } from '../../../src/health/subject/examine-operations.ts';
import { examineStorages } from '../../../src/health/subject/examine-storages.ts';
import { readInventory } from '../../../src/pve/inventory/read-inventory.ts';
import { mergeStorages } from '../../../src/pve/storage/read-storage.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { readTaskConfig } from '../../../src/tools/tasks/read-task-config.ts';
import { headlineOf, sectionsOf, sublineOf, tableOf } from '../../support/read-answer.ts';
import { GIB, responsesOf, type SmallCluster } from '../../support/small-cluster.ts';
import { stubCall } from '../../support/stub-call.ts';
import { toolNamed } from '../../support/tool-named.ts';

const NOW = Math.floor(Date.now() / 1000);
const PRIVILEGES = Object.fromEntries(['Sys', 'VM', 'Datastore', 'SDN', 'Mapping', 'Pool'].map((kind) => [`${kind}.Audit`, 1]));
const STATUS = { cpu: 0.1, wait: 0.01, uptime: 900_000, memory: { used: GIB, total: 256 * GIB }, cpuinfo: { cpus: 32 } };
const NETWORK = [{ iface: 'vmbr0', type: 'bridge', active: 1 }];
const USUAL = {
  '/access/roles': [{ roleid: 'Reader', privs: Object.keys(PRIVILEGES).join() }],
  '/access/acl': [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }],
  '/nodes/n1/status': STATUS,
  '/nodes/n1/network': NETWORK,
  '/nodes/n2/network': NETWORK,
  '/nodes/n1/disks/lvm': { children: [] },
  '/nodes/n1/disks/zfs': [{ name: 'tank', health: 'ONLINE' }],
  '/nodes/n1/dns': { dns1: '192.0.2.1' },
  '/nodes/n2/dns': { dns1: '192.0.2.1' },
};

const degraded = (node: string) => ({ [`/nodes/${node}/disks/zfs`]: [{ name: 'tank', health: 'DEGRADED' }] });
const Resources = z.array(z.looseObject({ type: z.string() }));
/** The inventory of the usual cluster, with other figures for its nodes. */
function nodesWith(figures: object) {
  const rows = Resources.parse(responsesOf({}, NOW)['/cluster/resources']);
  return { '/cluster/resources': rows.map((row) => (row.type === 'node' ? { ...row, ...figures } : row)) };
}
const onTank = { config: { scsi0: 'tank:vm-100-disk-0,size=8G' } };

const Rows = z.array(z.object({ what: z.string() })).default([]);
const Findings = z.array(z.object({ id: z.string(), severity: z.string(), evidence: z.string() })).default([]);
const Shown = z.object({ findings: Findings, depends_on: Rows, related_objects: Rows, next: z.array(z.string()).default([]) });

function open(cluster: SmallCluster, changes: object) {
  const responses: Record<string, unknown> = { ...responsesOf(cluster, NOW), ...USUAL, ...changes };
  const sent: string[] = [];
  const call = stubCall((path, params, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    const filled = path.replace(/\{(\w+)\}/g, (_, name) => String(params[name]));
    if (!path.startsWith('/access/')) sent.push(filled);
    return responses[filled] ?? (path.endsWith('/time') ? { time: Math.floor(Date.now() / 1000) } : []);
  });
  return { call, session: call.session, sent };
}

function ask(cluster: SmallCluster, changes: object, tool: string, args = {}, form?: 'text') {
  return askIn(open(cluster, changes), tool, args, form);
}

async function askIn({ session, sent }: ReturnType<typeof open>, tool: string, args = {}, form: OutputForm = 'structured') {
  const { structured = {}, text, isError } = await runTool(toolNamed(tool), args, session, { form, maxChars: 100_000 });
  expect(isError).toBeFalsy();
  const { findings, depends_on, related_objects, next } = Shown.parse(structured);
  const needs = [...depends_on, ...related_objects].map(({ what }) => what);
  const faults = findings.filter(({ severity }) => severity !== 'info').map(({ id }) => id);
  return {
    structured,
    text,
    needs,
    findings,
    faults,
    next: next.map((step) => step.split(' ')[0]),
    sent: [...new Set(sent)].sort(),
  };
}

function failedTask(type: string, status: string, ...log: string[]) {
  const upid = `UPID:n1:00000001:00000002:${(NOW - 600).toString(16).toUpperCase()}:${type}:100:root@pam:`;
  const task = { upid, node: 'n1', type, id: '100', user: 'root@pam', starttime: NOW - 600 };
  const responses = {
    '/nodes/n1/tasks': [{ ...task, status, endtime: NOW - 590 }],
    [`/nodes/n1/tasks/${upid}/status`]: { ...task, status: 'stopped', exitstatus: status },
    [`/nodes/n1/tasks/${upid}/log`]: [...log, `TASK ERROR: ${status}`].map((t, at) => ({ n: at + 1, t })),
  };
  return { upid, responses };
}

afterEach(() => vi.useRealTimers());

describe('a node', () => {
  test("a healthy one's answer is at most three lines longer than its headline, figures and services", async () => {
    const PLAIN_LINES = 17;
    const { text } = await ask({ guests: { 100: {} } }, {}, 'get_node_status', { node: 'n1' }, 'text');
    expect(sectionsOf(text)).toEqual(['status', 'time']);
    expect(text.split('\n').length).toBeLessThanOrEqual(PLAIN_LINES + 3);
  });

  test('without the journal, an answer that finds nothing says so, and offers no timeline', async () => {
    const { structured, next } = await ask({}, {}, 'get_node_status', { node: 'n1' });
    expect(structured['hidden']).toMatchObject([{ privilege: 'Sys.Syslog' }]);
    expect(next).toEqual(['check_health']);
  });

  test('shows a broken pool and a storage that is away, and neither lists a storage nor wakes a disk', async () => {
    const disks = [
      { devpath: '/dev/sda', type: 'hdd' },
      { devpath: '/dev/nvme0n1', type: 'nvme' },
    ];
    const changes = { ...degraded('n1'), '/nodes/n1/disks/list': disks, '/nodes/n1/disks/smart': { health: 'FAILED!' } };
    const guests = { 100: { config: { ide2: 'nas:iso/a.iso,media=cdrom' } } };
    const { faults, sent } = await ask({ nodes: { n1: { unreachable: ['nas'] } }, guests }, changes, 'get_node_status', {
      node: 'n1',
    });
    expect(faults).toEqual(['PVE-D01', 'PVE-D03', 'PVE-S01']);
    expect(sent.filter((path) => path.endsWith('/smart'))).toHaveLength(1);
    expect(sent.filter((path) => /^\/nodes\/n1\/storage(?!.*rrddata)/.test(path))).toEqual([]);
  });

  test("that is busy for a moment gets no verdict, and one with a lasting load gets the health check's", async () => {
    const busy = await ask({}, nodesWith({ cpu: 0.97, maxcpu: 32 }), 'get_node_status', { node: 'n1' });
    expect([busy.faults, busy.structured['strain']]).toEqual([[], [expect.anything()]]);
    const loaded = await ask({}, { '/nodes/n1/status': { ...STATUS, loadavg: ['160', '160', '160'] } }, 'get_node_status', {
      node: 'n1',
    });
    expect([loaded.faults, loaded.structured['strain']]).toEqual([['PVE-N06'], [expect.anything()]]);
  });

  test("that is healthy costs the same with any number of guests, and no guest's configuration", async () => {
    const sentWith = async (count: number) => {
      const guests = Object.fromEntries(Array.from({ length: count }, (_, at) => [100 + at, {}]));
      return (await ask({ guests }, {}, 'get_node_status', { node: 'n1' })).sent;
    };
    const few = await sentWith(1);
    expect(await sentWith(40)).toEqual(few);
    expect(few.filter((path) => /\/(?:qemu|lxc)\//.test(path))).toEqual([]);
  });

  test('runs no smartctl if that is switched off', async () => {
    const cluster = open({}, { ...degraded('n1'), '/nodes/n1/disks/list': [{ devpath: '/dev/nvme0n1', type: 'nvme' }] });
    const session = { ...cluster.session, health: { ...cluster.session.health, skip: ['smart' as const] } };
    const { sent } = await askIn({ ...cluster, session }, 'get_node_status', { node: 'n1' });
    expect(sent.filter((path) => /\/disks\/(?:list|smart)/.test(path))).toEqual([]);
  });

  test('that waits for its disks names the guest that keeps them busy', async () => {
    const changes = {
      '/nodes/n1/status': { ...STATUS, wait: 0.5 },
      '/nodes/n1/qemu/101/rrddata': [{ time: NOW, diskread: 0, diskwrite: 90e6 }],
    };
    const { structured, next } = await ask({ guests: { 100: {}, 101: {} } }, changes, 'get_node_status', { node: 'n1' });
    expect(structured['strain']).toMatchObject([{ guests: [expect.stringMatching(/^101 /)] }]);
    expect(next).toEqual(['get_metrics', 'list_node_disks']);
  });

  test('that waits for a scrub says so, and sends nobody to wake its disks', async () => {
    const changes = {
      '/nodes/n1/status': { ...STATUS, wait: 0.5 },
      '/nodes/n1/disks/zfs': [{ name: 'tank', health: 'ONLINE' }],
      '/nodes/n1/disks/zfs/tank': { scan: 'scrub in progress since Sun Dec 13 00:24:01 2026' },
    };
    const { structured, next } = await ask({}, changes, 'get_node_status', { node: 'n1' });
    expect(structured['depends_on']).toContainEqual({ what: 'ZFS pool tank', current_state: expect.stringContaining('scrub') });
    expect(next).toEqual(['get_metrics']);
  });

  test("isn't short of memory if the health check takes that for a ZFS cache of unknown size", async () => {
    const status = { ...STATUS, memory: { used: 250 * GIB, total: 256 * GIB } };
    const changes = (memory: number) => {
      const rows = Resources.parse(responsesOf({ guests: { 100: { memory } } }, NOW)['/cluster/resources']);
      const full = rows.map((row) => (row.type === 'node' ? { ...row, mem: 250 * GIB, maxmem: 256 * GIB } : row));
      return { '/cluster/resources': full, '/nodes/n1/status': status };
    };
    const strainWith = async (memory: number) =>
      (await ask({ guests: { 100: { memory } } }, changes(memory), 'get_node_status', { node: 'n1' })).structured['strain'];
    expect(await strainWith(8)).toBeUndefined();
    expect(await strainWith(240)).toHaveLength(1);
  });

  test('that is offline has a first line within the limit, and the rest in a note', async () => {
    const node = `n1-${'x'.repeat(50)}`;
    const guests = Object.fromEntries(
      Array.from({ length: 16 }, (_, at) => [
        100_000_000 + at,
        { node, ...(at % 2 ? { ha: 'started' } : { replicas: { n2: {} } }), ...onTank },
      ]),
    );
    const dead = { [`/nodes/${node}/status`]: new ApiError('node-unreachable', 'No route to host.') };
    const { text } = await ask(
      { nodes: { [node]: { offline: true }, n2: {} }, guests },
      dead,
      'get_node_status',
      { node },
      'text',
    );
    expect(headlineOf(text).length).toBeLessThanOrEqual(240);
    expect(sublineOf(text)).toMatch(/^No backup/);
  });
});

describe('a failed task', () => {
  const { upid, responses } = failedTask('qmstart', 'start failed: QEMU exited with code 1');

  test("shows its guest's storage and the pool under it, though the log names neither", async () => {
    const changes = { ...responses, ...degraded('n1') };
    const cluster = { guests: { 100: onTank } };
    expect((await ask(cluster, changes, 'get_task', { upid })).needs).toEqual([
      'guest 100 g100',
      'storage tank',
      'ZFS pool tank',
      'interface vmbr0',
      'node n1',
    ]);
    expect((await ask(cluster, changes, 'list_recent_tasks', { state: 'problem' })).needs).toEqual(['ZFS pool tank on n1']);
  });

  test.each([
    ["lvcreate 'pve/vm-100-disk-0' error: no room", ['storage lvm']],
    ["zfs error: cannot create 'tank/vm-100-disk-0': out of space", ['storage tank']],
    ["unable to open '/mnt/pve/nas/dump/a.vma'", ['storage nas']],
    ["unable to open '/etc/pve/nodes/n1/a.conf', '/mnt/pve/nas2/b' and '/srv/tank/c'", []],
  ])('shows the storage whose pool or directory it names: %s', async (status, storages) => {
    const task = failedTask('qmrestore', status);
    const { needs } = await ask({}, task.responses, 'get_task', { upid: task.upid });
    expect(needs.filter((what) => what.startsWith('storage'))).toEqual(storages);
  });

  test('a start shows the settings that it can fail on, from one read, until the guest runs', async () => {
    const hook = failedTask('vzstart', 'startup failed', 'Script exited with status 28', 'Failed to run lxc.hook.pre-start');
    const config = { mp0: '/srv/a,mp=/a', dev0: '/dev/x', cores: 2, lxc: [['lxc.idmap', 'u 0 1 1']] };
    const opened = (status: string) => open({ guests: { 100: { type: 'lxc', status, config } } }, hook.responses);
    const stopped = opened('stopped');
    const { structured } = await askIn(stopped, 'get_task', { upid: hook.upid });
    expect(String(structured['start_settings']).match(/^[\w.]+(?=: )/gm)).toEqual(['mp0', 'dev0', 'lxc.idmap']);
    expect(JSON.stringify(structured['why'])).toContain('Status 28');
    expect(stopped.sent.filter((path) => path.endsWith('/config'))).toHaveLength(1);
    const options = { form: 'text', maxChars: 100_000, guestSettings: false } as const;
    const { text } = await runTool(toolNamed('get_task'), { upid: hook.upid }, stopped.session, options);
    expect([text.includes('Status 28'), text.includes('/srv/a')]).toEqual([true, false]);
    expect((await askIn(opened('running'), 'get_task', { upid: hook.upid })).structured).not.toHaveProperty('start_settings');
  });

  test("of several guests doesn't take one's configuration for that of all", async () => {
    const { call } = open({ guests: { 100: onTank, 101: {} } }, {});
    const inventory = await readInventory(call);
    const involved = { node: undefined, guests: inventory.guests, storages: [], candidates: [], target: undefined };
    expect((await readTaskConfig(call, inventory, involved)).data).toBeUndefined();
  });

  test("isn't followed up by the plain list of tasks", async () => {
    const { sent } = await ask({ guests: { 100: onTank } }, responses, 'list_recent_tasks');
    expect(sent.filter((path) => /\/(?:disks|services|config)/.test(path))).toEqual([]);
  });

  test('that has been running for long shows what is in trouble under it', async () => {
    const changes = { ...responses, ...degraded('n1'), [`/nodes/n1/tasks/${upid}/status`]: { upid, status: 'running' } };
    expect((await ask({ guests: { 100: onTank } }, changes, 'get_task', { upid })).faults).toEqual(['PVE-D03']);
  });

  test('gives the severity of what is wrong under it', async () => {
    const { findings } = await ask({ guests: { 100: onTank } }, { ...responses, ...degraded('n1') }, 'get_task', { upid });
    expect(findings).toContainEqual(expect.objectContaining({ id: 'PVE-D03', severity: 'critical' }));
  });

  test('leads with its own error, whatever else is wrong, and has that error once before its log', async () => {
    const { text } = await ask({ guests: { 100: onTank } }, { ...responses, ...degraded('n1') }, 'get_task', { upid }, 'text');
    const [beforeLog = ''] = text.split('## log');
    expect(headlineOf(text)).toMatch(/QEMU exited with code 1\)\.$/);
    expect(beforeLog.match(/QEMU exited with code 1/g)).toHaveLength(1);
    expect(tableOf(text, 'findings').map((row) => row['id'])).toEqual(['PVE-D03']);
  });

  test('with an error of any length has a first line of at most 240 characters, which ends as the error does', async () => {
    const long = failedTask('qmstart', `${'a step went wrong: '.repeat(30)}no such device`);
    const summary = String((await ask({}, long.responses, 'get_task', { upid: long.upid })).structured['summary']);
    expect([summary.length <= 240, summary.endsWith('no such device).')]).toEqual([true, true]);
  });

  test('leads to the timeline only if its log leaves the cause open', async () => {
    const plain = failedTask('qmstart', "volume 'nas:iso/a.iso' does not exist");
    expect((await ask({ guests: { 100: {} } }, responses, 'get_task', { upid })).next).toEqual([
      'get_incident_timeline',
      'get_guest',
    ]);
    expect((await ask({ guests: { 100: {} } }, plain.responses, 'get_task', { upid })).next).toEqual(['get_guest']);
  });

  test("a migration needs the guest's storage on its target too", async () => {
    const moved = failedTask('qmigrate', 'migration aborted', "starting migration of VM 100 to node 'n2' (192.0.2.2)");
    const cluster = { nodes: { n1: {}, n2: { unreachable: ['nas'] } }, guests: { 100: {} } };
    const { needs } = await ask(cluster, moved.responses, 'list_recent_tasks', { state: 'problem' });
    expect(needs).toEqual(['storage nas on n2']);
  });
});

test('the needs of several guests are all read, in whatever order they come', async () => {
  const { call } = open({ guests: { 100: {}, 101: onTank } }, {});
  const inventory = await readInventory(call);
  const works = inventory.guests.toReversed().map((guest) => ({ node: 'n1', guest }));
  const { data } = await examineOperations(call, inventory, works);
  expect(data.dependencies.filter(({ kind }) => kind === 'storage').map(({ name }) => name)).toEqual(['nas', 'tank']);
});

describe('a storage that is away', () => {
  const share = { storage: 'share', type: 'nfs', shared: 1, server: '192.0.2.50' };
  const config = { ipconfig0: 'ip=192.0.2.50/24' };
  const nodes = { n1: { unreachable: ['share'] } };

  test("shows that its pool isn't imported", async () => {
    const { needs } = await ask({ nodes: { n1: { unreachable: ['tank'] } } }, { '/nodes/n1/disks/zfs': [] }, 'list_storage');
    expect(needs).toEqual(['storage tank', 'ZFS pool tank']);
  });

  test("isn't looked at from a node that hangs on its storages", async () => {
    const { call, sent } = open({ nodes: { n1: { unreachable: ['tank'] } } }, {});
    const inventory = await readInventory(call);
    const away = mergeStorages(inventory, []).filter(({ storage }) => storage === 'tank');
    const silentStorages = [{ node: 'n1', how: 'hangs', suspects: away }] as const;
    const { data } = await examineStorages(call, inventory, { storages: away, silentStorages, node: undefined });
    expect(sent.filter((path) => path.startsWith('/nodes/'))).toEqual([]);
    expect(data.findings.map(({ check }) => check.id)).toContain('PVE-S20');
  });

  test('shows the stopped guest that serves it, but blames no stopped copy of a running server', async () => {
    const serverIn = async (guests: SmallCluster['guests']) =>
      (await ask({ nodes, storages: [share], ...(guests && { guests }) }, {}, 'list_storage')).findings.map(({ evidence }) => [
        /served by guest (\d+)/.exec(evidence)?.[1],
        evidence.includes('stopped'),
      ]);
    const off = { status: 'stopped', config };
    expect(await serverIn({ 100: off })).toEqual([['100', true]]);
    expect(await serverIn({ 100: {}, 101: off })).toEqual([['101', true]]);
    expect(await serverIn({ 100: off, 101: { config } })).toEqual([['101', false]]);
  });
});

test("a pool's faulty disk leads to its SMART values, which aren't read unasked", async () => {
  const changes = {
    ...degraded('n1'),
    '/nodes/n1/disks/zfs/tank': { children: [{ name: 'tank', children: [{ name: '/dev/sdb1', state: 'FAULTED' }] }] },
    '/nodes/n1/disks/list': [{ devpath: '/dev/sdb', type: 'hdd' }],
  };
  const { structured, sent } = await ask({}, changes, 'list_node_disks', { node: 'n1' });
  expect(structured['next']).toEqual([expect.stringMatching(/^list_node_disks node=n1 smart=\/dev\/sdb /)]);
  expect(sent).not.toContain('/nodes/n1/disks/smart');
});

test('HA in trouble shows the services that are down', async () => {
  const services = { '/nodes/n2/services': ['pve-ha-lrm', 'postfix'].map((name) => ({ name, state: 'failed' })) };
  const { needs } = await ask({ guests: { 100: { ha: 'queued' } } }, services, 'get_ha_status');
  expect(needs).toEqual(['service pve-ha-lrm']);
});

test('a failing replication job shows the pool on its target', async () => {
  const guests = { 100: { ...onTank, replicas: { n2: { fail_count: 2, error: 'no room' } } } };
  expect((await ask({ guests }, degraded('n2'), 'list_replication')).needs).toEqual(['ZFS pool tank on n2']);
});

test("a failing replication job shows that its target isn't among the nodes of a storage", async () => {
  const storages = [{ storage: 'fast', type: 'zfspool', pool: 'tank', nodes: 'n1' }];
  const guests = {
    100: { config: { scsi0: 'fast:vm-100-disk-0,size=8G' }, replicas: { n2: { fail_count: 2, error: 'failed' } } },
  };
  expect((await ask({ storages, guests }, {}, 'list_replication')).needs).toEqual(['storage fast on n2']);
});

test("a failing replication job doesn't blame a storage that it doesn't copy", async () => {
  const config = { ...onTank.config, ide2: 'nas:iso/a.iso,media=cdrom' };
  const guests = { 100: { config, replicas: { n2: { fail_count: 2, error: 'no room' } } } };
  const nodes = { n1: {}, n2: { unreachable: ['nas', 'tank'] } };
  expect((await ask({ nodes, guests }, {}, 'list_replication')).needs).toEqual(['storage tank on n2', 'ZFS pool tank on n2']);
});

test.each([
  [
    'list_storage',
    {},
    [
      '/cluster/resources',
      ...['disks/lvm', 'disks/lvmthin', 'disks/zfs', 'disks/zfs/tank', 'storage'].map((path) => `/nodes/n1/${path}`),
      '/storage',
    ],
  ],
  // The jobs choose the backups whose logs are read, and the time gives the nodes' offset.
  ['list_recent_tasks', { state: 'problem' }, ['/cluster/backup', '/cluster/resources', '/nodes/n1/tasks', '/nodes/n1/time']],
  // The guest's settings show the disks that its job leaves out.
  ['list_replication', {}, ['/cluster/replication', '/cluster/resources', '/nodes/n1/qemu/100/config', '/nodes/n1/replication']],
  ['list_node_network', { node: 'n1' }, ['/cluster/resources', '/nodes/n1/network', '/nodes/n1/sdn/zones/localnetwork/bridges']],
])('while nothing is wrong, %s reads nothing but its list', async (tool, args, paths) => {
  const nodes = tool === 'list_replication' ? { n1: {}, n2: {} } : { n1: {} };
  const cluster = { nodes, guests: { 100: { replicas: { n2: {} } } } };
  expect((await ask(cluster, {}, tool, args)).sent).toEqual(paths);
});

test('while nothing is wrong, get_ha_status asks no node for its services or pools', async () => {
  const { sent } = await ask({ guests: { 100: { ha: 'started' } } }, {}, 'get_ha_status');
  expect(sent.filter((path) => /\/(?:services|disks|journal)/.test(path))).toEqual([]);
});
