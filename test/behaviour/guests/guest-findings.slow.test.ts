/** get_guest shows the health checks' findings about a guest and what it rests on, and is cheap while nothing is wrong. */

import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { MAX_OTHER_GUESTS } from '../../../src/health/subject/other-guests.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { headlineOf, linesOf, sectionsOf, sublineOf, tableOf } from '../../support/read-answer.ts';
import { GIB, responsesOf, type SmallCluster } from '../../support/small-cluster.ts';
import { stubCall } from '../../support/stub-call.ts';
import { toolNamed } from '../../support/tool-named.ts';

const NOW = Math.floor(Date.now() / 1000);
const PRIVILEGES = Object.fromEntries(['Sys', 'VM', 'Datastore', 'SDN', 'Mapping', 'Pool'].map((kind) => [`${kind}.Audit`, 1]));
const STATUS = { cpu: 0.1, uptime: 900_000, loadavg: ['1', '1', '1'], cpuinfo: { cpus: 8 } };
const DUMP = { volid: 'dumps:backup/vzdump-qemu-100-2026_01_01-00_00_00.vma', type: 'qemu', vmid: 100, ctime: NOW - 3_600 };
const USUAL = {
  '/access/roles': [{ roleid: 'Reader', privs: Object.keys(PRIVILEGES).join() }],
  '/access/acl': [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }],
  '/cluster/backup': [{ id: 'nightly', all: 1, storage: 'dumps', schedule: '02:00' }],
  '/cluster/firewall/options': {},
  '/nodes/n1/status': STATUS,
  '/nodes/n1/disks/lvm': { children: [] },
  '/nodes/n1/disks/zfs': [{ name: 'tank', health: 'ONLINE' }],
  '/nodes/n1/disks/zfs/tank': {},
  '/nodes/n1/dns': { dns1: '192.0.2.1', dns2: '192.0.2.2' },
  '/nodes/n1/network': [
    { iface: 'vmbr0', type: 'bridge', active: 1, autostart: 1, bridge_ports: 'eno1' },
    { iface: 'eno1', type: 'eth', active: 1, exists: 1 },
  ],
  '/nodes/n1/qemu/100/status/current': {},
  '/nodes/n1/qemu/100/firewall/options': {},
  '/nodes/n1/storage/dumps/prunebackups': [DUMP],
};
const DUMPS = { storage: 'dumps', type: 'nfs', shared: 1, content: 'backup' };
const onTank = { config: { scsi0: 'tank:vm-100-disk-0,size=8G' } };
const pools = (...health: string[]) => ({
  '/nodes/n1/disks/zfs': ['tank', 'other'].map((name, at) => ({ name, health: health[at] ?? 'ONLINE' })),
});

function neighbours(count: number) {
  const net0 = (at: number) => `virtio=BC:24:11:01:${String(at % 100).padStart(2, '0')}:0${Math.floor(at / 100)},bridge=vmbr0`;
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [101 + at, { memory: 0.1, config: { net0: net0(at) } }]));
}

function failedTask(type: string, status: string, ...log: string[]) {
  const upid = `UPID:n1:00000001:00000002:${(NOW - 600).toString(16).toUpperCase()}:${type}:100:ann@pve:`;
  return {
    '/nodes/n1/tasks': [{ upid, node: 'n1', type, id: '100', user: 'ann@pve', starttime: NOW - 600, endtime: NOW - 590, status }],
    [`/nodes/n1/tasks/${upid}/log`]: [...log, `TASK ERROR: ${status}`].map((t, at) => ({ n: at + 1, t })),
  };
}

const Findings = z.array(z.object({ id: z.string(), severity: z.string() })).default([]);

async function ask(cluster: SmallCluster, changes: object = {}, args: object = {}) {
  const responses: Record<string, unknown> = { ...responsesOf({ storages: [DUMPS], ...cluster }, NOW), ...USUAL, ...changes };
  const sent = new Set<string>();
  const requests = new Set<string>();
  const { session } = stubCall((path, params, query) => {
    const filled = path.replace(/\{(\w+)\}/g, (_, name) => String(params[name]));
    sent.add(filled);
    requests.add(`${filled} ${Object.keys(query)}`);
    if (path.endsWith('/time')) return responses[filled] ?? { time: Math.floor(Date.now() / 1000) };
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    return query['typefilter'] === undefined ? (responses[filled] ?? []) : [];
  });
  const answer = (form: 'text' | 'structured') =>
    runTool(toolNamed('get_guest'), { vmid: 100, ...args }, session, { form, maxChars: 100_000 });
  const { text } = await answer('text');
  const { structured = {} } = await answer('structured');
  const alarms = Findings.parse(structured['findings']).filter(({ severity }) => severity !== 'info');
  return { text, structured, alarms: alarms.map(({ id }) => id), paths: [...sent], requests: requests.size };
}

/** The inventory, with these fields in the rows of its nodes. */
function withNodes(cluster: SmallCluster, fields: object) {
  const cached = responsesOf({ storages: [DUMPS], ...cluster }, NOW)['/cluster/resources'];
  const rows = z.array(z.looseObject({ type: z.string() })).parse(cached);
  return { '/cluster/resources': rows.map((row) => (row.type === 'node' ? { ...row, ...fields } : row)) };
}

const isCostly = (path: string): boolean => /\/services$|\/(?:qemu|lxc)\/(?!100\/)\d+\//.test(path);

test('what keeps a guest from working leads its first line, even if a missing backup is graded higher', async () => {
  const guests = { 100: { config: { ...onTank.config, net0: 'virtio=BC:24:11:01:00:01,bridge=vmbr0,link_down=1' } } };
  const unsaved = {
    '/cluster/backup': [{ id: 'nightly', vmid: '101', storage: 'dumps', schedule: '02:00' }],
    '/nodes/n1/storage/dumps/prunebackups': [],
  };
  const { text, alarms } = await ask({ guests }, unsaved);
  expect(alarms).toEqual(['PVE-B01']);
  expect(headlineOf(text)).toContain('link_down');
});

describe('a healthy guest', () => {
  test("costs the same on any cluster of over 30 guests, and neither the node's services nor another guest is read", async () => {
    const few = await ask({ guests: { 100: onTank, ...neighbours(30) } });
    const many = await ask({ guests: { 100: onTank, ...neighbours(200) } });
    expect(few.alarms).toEqual([]);
    expect(many.paths.toSorted()).toEqual(few.paths.toSorted());
    expect(few.paths.filter(isCostly)).toEqual([]);
  });

  test('has no section about what it rests on, and no next step', async () => {
    const { text } = await ask({ guests: { 100: onTank } });
    expect(sectionsOf(text)[0]).toBe('guest');
    expect(linesOf(text, 'Next')).toEqual([]);
  });

  test("shows a warning about its storage, but doesn't lead with it or ask for the services", async () => {
    const filling = { '/nodes/n1/disks/zfs': [{ name: 'tank', health: 'ONLINE', size: 100 * GIB, alloc: 85 * GIB }] };
    const { text, alarms, paths } = await ask({ guests: { 100: onTank, ...neighbours(30) } }, filling);
    expect(alarms).toEqual(['PVE-D04']);
    expect(headlineOf(text)).not.toContain('tank');
    expect(paths.filter(isCostly)).toEqual([]);
  });

  test("costs no look at the devices of a pool that it isn't on", async () => {
    const { paths } = await ask({ guests: { 100: onTank } }, pools());
    expect(paths.filter((path) => path.includes('/disks/zfs/'))).toEqual(['/nodes/n1/disks/zfs/tank']);
  });
});

describe('what it rests on', () => {
  test.each([
    ['its own pool', pools('DEGRADED'), ['PVE-D03']],
    ['another pool', pools('ONLINE', 'DEGRADED'), []],
    ['a node under lasting load', { '/nodes/n1/status': { ...STATUS, loadavg: ['40', '40', '40'] } }, ['PVE-N06']],
    ['a node that is busy for a moment', { '/nodes/n1/status': { ...STATUS, cpu: 0.97, loadavg: ['40', '3', '1'] } }, []],
  ])('a fault of %s', async (_, changes, ids) => {
    const { text, alarms } = await ask({ guests: { 100: onTank } }, changes);
    expect(alarms).toEqual(ids);
    // Load slows the guest, and a degraded pool doesn't.
    expect(/no problems/i.test(headlineOf(text))).toBe(!ids.includes('PVE-N06'));
    expect(sublineOf(text).includes('tank is degraded')).toBe(ids.includes('PVE-D03'));
  });

  test.each([
    ['vmbr0', ['PVE-W06']],
    ['vmbr1', []],
  ])('a dead port of %s', async (broken, ids) => {
    const network = ['vmbr0', 'vmbr1'].flatMap((iface, at) => [
      { iface, type: 'bridge', active: 1, autostart: 1, bridge_ports: `eno${at}` },
      ...(iface === broken ? [] : [{ iface: `eno${at}`, type: 'eth', active: 1, exists: 1 }]),
    ]);
    expect((await ask({ guests: { 100: onTank } }, { '/nodes/n1/network': network })).alarms).toEqual(ids);
  });
});

describe('a small problem costs few requests', () => {
  const cluster = { guests: { 100: { config: { ...onTank.config, agent: '1' } }, ...neighbours(30) } };
  const clock = (ahead: number) => ({
    '/nodes/n1/qemu/100/agent/get-osinfo': { result: {} },
    '/nodes/n1/qemu/100/agent/get-time': { result: (Date.now() + 1000 * ahead) * 1e6 },
  });
  const live = (fields: object) => ({ '/nodes/n1/qemu/100/status/current': { status: 'running', ...fields } });

  test.each([
    ['a clock that is a minute off', () => clock(60), 1, 0],
    ['a clock that is an hour off', () => clock(3_600), 9, 1],
    ['a balloon', () => live({ balloon: GIB, maxmem: 4 * GIB }), 0, 0],
    ['a wait for CPU', () => live({ pressurecpusome: 60 }), 0, 0],
    ['a wait for IO', () => live({ pressureiosome: 60 }), 9, 1],
    ['a node under load', () => ({ '/nodes/n1/status': { ...STATUS, loadavg: ['40', '40', '40'] } }), 9, 1],
  ])('%s', async (_, changes, more, costly) => {
    const healthy = await ask(cluster, clock(0));
    const { requests, paths } = await ask(cluster, { ...clock(0), ...changes() });
    expect([requests - healthy.requests, paths.filter(isCostly).length]).toEqual([more, costly]);
  });

  test("a guest's clock leads to its node's clock, and that to the time service", async () => {
    const node = {
      '/nodes/n1/time': { time: Math.floor(Date.now() / 1000) + 60 },
      '/nodes/n1/services': [{ service: 'chrony', state: 'dead', 'active-state': 'inactive', 'unit-state': 'enabled' }],
    };
    const { alarms, paths } = await ask(cluster, { ...clock(60), ...node });
    expect(alarms.toSorted()).toEqual(['PVE-N10', 'PVE-N11']);
    expect(paths.filter(isCostly)).toEqual(['/nodes/n1/services']);
  });

  test('a wrong setting explains itself, but not a failed task beside it', async () => {
    const guests = { 100: { config: { scsi0: 'tank:vm-100-disk-0,cache=unsafe', onboot: 1 } }, ...neighbours(30) };
    const alone = await ask({ guests });
    const withTask = await ask({ guests }, failedTask('qmsnapshot', 'got timeout'));
    expect(alone.alarms).toEqual(['PVE-G27']);
    expect([alone, withTask].map(({ paths }) => paths.filter(isCostly).length)).toEqual([0, 31]);
  });

  test("a broken pool is graded by its own node's guests", async () => {
    const elsewhere = Object.fromEntries(Object.keys(neighbours(31)).map((vmid) => [vmid, { node: 'n2' }]));
    const { paths } = await ask({ guests: { ...elsewhere, 100: onTank, 101: {} } }, pools('DEGRADED'));
    expect(paths.filter((path) => path.endsWith('/config'))).toEqual(['/nodes/n1/qemu/101/config']);
  });
});

describe('once something is wrong', () => {
  const failed = failedTask('qmsnapshot', 'got timeout');

  test('the services are checked, and the guest is compared with the others', async () => {
    const services = { '/nodes/n1/services': [{ service: 'pvescheduler', state: 'failed', 'active-state': 'failed' }] };
    const twins = { guests: { ...neighbours(30), 100: onTank, 101: {} } };
    expect((await ask(twins, services)).alarms).toEqual([]);
    expect((await ask(twins, { ...services, ...failed })).alarms.toSorted()).toEqual(['PVE-G20', 'PVE-N08']);
  });

  test('only some guests of a large cluster are read, and the answer says so', async () => {
    const { paths, structured } = await ask({ guests: { 100: onTank, ...neighbours(200) } }, failed);
    expect(paths.filter((path) => path.endsWith('/config'))).toHaveLength(MAX_OTHER_GUESTS);
    expect(structured['coverage']).toBe('partial');
  });

  test('no storage is listed, and no hard disk is woken', async () => {
    const disks = { '/nodes/n1/disks/list': [{ devpath: '/dev/sda', type: 'hdd' }] };
    const { paths } = await ask({ guests: { 100: onTank } }, { ...pools('DEGRADED'), ...disks });
    expect(paths).toContain('/nodes/n1/disks/list');
    expect(paths.filter((path) => /\/disks\/smart|\/storage$/.test(path))).toEqual(['/storage']);
  });

  test.each([
    ['only its status', []],
    ['more', ['trying to start']],
  ])('the error of a start whose log has %s stands once below the first line', async (_, log) => {
    const guests = { 100: { status: 'stopped', config: { ...onTank.config, onboot: 1 } } };
    const { text, alarms } = await ask({ guests }, failedTask('qmstart', 'bus pcie.9 is unknown', ...log));
    const [first, ...rest] = text.split('\n').map((line) => line.includes('pcie.9'));
    expect([alarms, first, rest.filter(Boolean).length]).toEqual([['PVE-G37'], true, 1]);
  });
});

describe('a guest that went down without a task', () => {
  const upid = `UPID:n1:00000001:00000002:${(NOW - 900_200).toString(16).toUpperCase()}:qmstart:100:ann@pve:`;
  const start = { upid, node: 'n1', type: 'qmstart', id: '100', user: 'ann@pve', starttime: NOW - 900_200, status: 'OK' };
  const withUptime = async (uptime: number) => {
    const tasks = { '/nodes/n1/tasks': [{ ...start, endtime: start.starttime + 2 }] };
    const resources = withNodes({ guests: { 100: { status: 'stopped' } } }, { uptime: 900_000 });
    const status = { '/nodes/n1/status': { ...STATUS, uptime } };
    return (await ask({ guests: { 100: { status: 'stopped' } } }, { ...tasks, ...resources, ...status })).text;
  };

  test("is blamed on a boot only if the node's own uptime shows one", async () => {
    const said = await Promise.all([900_000, 900_280].map(withUptime));
    expect(said.map((text) => text.includes('has booted since'))).toEqual([true, false]);
  });
});

describe('the next steps', () => {
  test('of a failed task whose log says nothing more lead to the timeline, and not to a missing backup', async () => {
    const noBackup = { '/nodes/n1/storage/dumps/prunebackups': [], '/cluster/backup': [] };
    const { text } = await ask({ guests: { 100: onTank } }, { ...noBackup, ...failedTask('qmshutdown', 'got timeout') });
    expect(linesOf(text, 'Next').map((line) => line.match(/\w+_\w+/)?.[0])).toEqual(['get_incident_timeline']);
  });

  test('of a guest that waits lead to its history', async () => {
    const waiting = { '/nodes/n1/qemu/100/status/current': { status: 'running', pressurecpusome: 60 } };
    const { text } = await ask({ guests: { 100: onTank } }, waiting);
    expect(linesOf(text, 'Next')[0]).toContain('get_metrics vmid=100');
  });
});

describe('the first line', () => {
  test.each([
    [12, false],
    [60, true],
  ])('of a guest with a dead link names a wait of %d%% for CPU: %s', async (pressurecpusome, isNamed) => {
    const unplugged = { config: { ...onTank.config, net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,link_down=1' } };
    const waiting = { '/nodes/n1/qemu/100/status/current': { status: 'running', pressurecpusome } };
    const headline = headlineOf((await ask({ guests: { 100: unplugged } }, waiting)).text);
    expect([headline.includes('CPU'), headline.includes('net0')]).toEqual([isNamed, !isNamed]);
  });

  test('has a failed task, and not the missing backup beside it', async () => {
    const noBackup = { '/nodes/n1/storage/dumps/prunebackups': [], '/cluster/backup': [] };
    const { text } = await ask({ guests: { 100: onTank } }, { ...noBackup, ...failedTask('qmshutdown', 'got timeout') });
    expect(headlineOf(text)).toMatch(/got timeout\.$/);
  });

  test('has a peak that is over, and not the backup beside it', async () => {
    const cpuAt = (at: number) => (at > 1_000 && at < 1_200 ? 1 : 0.05);
    const points = Array.from({ length: 1_440 }, (_, at) => ({ time: NOW - (1_440 - at) * 60, cpu: cpuAt(at) }));
    const { text } = await ask({ guests: { 100: onTank } }, { '/nodes/n1/qemu/100/rrddata': points });
    expect(headlineOf(text)).toMatch(/\. CPU peaked/);
  });

  test('stays within its limit, whatever the name and the error', async () => {
    const name = { '/nodes/n1/qemu/100/status/current': { status: 'running', name: 'long-name.'.repeat(25) } };
    const { text } = await ask({ guests: { 100: onTank } }, { ...name, ...failedTask('qmmove', 'a long error, '.repeat(40)) });
    expect(headlineOf(text).length).toBeLessThanOrEqual(240);
    expect(headlineOf(text)).toMatch(/failed .*a long error/);
  });

  test.each(['running', 'stopped'])('of a guest that is %s names its lock once', async (status) => {
    const { text } = await ask({ guests: { 100: { status, lock: 'clone' } } });
    expect(headlineOf(text).match(/\bclone\b/g)).toHaveLength(1);
  });

  test("has the live state, not pvestatd's cache, and so do the findings", async () => {
    const paused = { '/nodes/n1/qemu/100/status/current': { status: 'running', qmpstatus: 'io-error' } };
    const { structured, alarms } = await ask({ guests: { 100: onTank } }, paused);
    expect([structured['guest'], alarms]).toMatchObject([{ status: 'io-error' }, ['PVE-G02']]);
  });
});

describe("its node's load", () => {
  const history = (usual: object, lately: object, minutes = 120) =>
    Array.from({ length: 1_440 }, (_, at) => ({ time: NOW - (1_440 - at) * 60, ...usual, ...(at > 1_440 - minutes && lately) }));
  const cluster = { guests: { 100: onTank, ...neighbours(30) } };
  const writer = { '/nodes/n1/qemu/102/rrddata': history({ diskread: 0, diskwrite: 0 }, { diskwrite: 150e6 }) };
  const waiting = { '/nodes/n1/qemu/100/rrddata': history({ cpu: 0.1, pressureiosome: 0 }, { pressureiosome: 80 }) };
  const node = (lately: object, minutes?: number) => ({
    '/nodes/n1/rrddata': history({ cpu: 0.1, iowait: 0.001, pressureiosome: 0 }, lately, minutes),
  });

  test("that makes it wait names the busy guest, and leads to the node's history", async () => {
    const { text, structured } = await ask(cluster, { ...node({ iowait: 0.15, pressureiosome: 80 }), ...waiting, ...writer });
    expect(text).toMatch(/IO delay 15%.* 102 /);
    expect(String(structured['next'])).toContain('get_metrics node=n1');
  });

  test('is shown if it is too recent for a finding', async () => {
    const { text, alarms } = await ask(cluster, { ...node({ iowait: 0.5 }, 4), ...writer });
    expect(alarms).toEqual([]);
    expect(text).toMatch(/IO delay 50%.* 102 /);
  });

  test.each([
    [0.99, true],
    [0.6, false],
  ])('of %d of its CPUs is shown: %s', async (cpu, isShown) => {
    expect((await ask(cluster, withNodes(cluster, { cpu }))).text.includes('of 32 CPUs')).toBe(isShown);
  });
});

test('a backup that is overdue is reason to check the services', async () => {
  const changes = {
    '/nodes/n1/services': [{ service: 'pvescheduler', state: 'failed', 'active-state': 'failed' }],
    '/nodes/n1/storage/dumps/prunebackups': [{ ...DUMP, ctime: NOW - 500_000 }],
  };
  expect((await ask({ guests: { 100: onTank } }, changes)).alarms.toSorted()).toEqual(['PVE-B09', 'PVE-N08']);
});

describe('a guest without findings keeps', () => {
  test("its storage's unusual options", async () => {
    const storages = [DUMPS, { storage: 'share', type: 'nfs', shared: 1, bwlimit: 'default=1000', content: 'images' }];
    const { text } = await ask({ storages, guests: { 100: { config: { scsi0: 'share:100/vm-100-disk-0.raw' } } } });
    expect(tableOf(text, 'disks')).toMatchObject([{ storage_options: 'bwlimit=default=1000' }]);
  });

  test.each([
    [2e6, 'yes'],
    [2e9, undefined],
  ])('Secure Boot in sight if it has read %d bytes: %s', async (diskread, shown) => {
    const config = { bios: 'ovmf', efidisk0: 'tank:vm-100-disk-1,pre-enrolled-keys=1' };
    const live = { '/nodes/n1/qemu/100/status/current': { status: 'running', uptime: 3_000, diskread, diskwrite: 0 } };
    const { text } = await ask({ guests: { 100: { config } } }, live);
    expect(tableOf(text, 'disks').find(({ kind }) => kind === 'efi')?.['secure_boot']).toBe(shown);
    expect(text.includes('less than a boot takes')).toBe(shown !== undefined);
  });
});

test("a healthy guest's answer shows each interface's MAC address and gateway", async () => {
  const nic = (at: number) => `name=eth${at},bridge=vmbr0,hwaddr=BC:24:11:00:00:01,ip=192.0.${at}.5/24,gw=192.0.${at}.1`;
  const { text } = await ask({ guests: { 100: { type: 'lxc', config: { net0: nic(0), net1: nic(1) } } } });
  expect(tableOf(text, 'nics')).toMatchObject([0, 1].map((at) => ({ mac: 'BC:24:11:00:00:01', gateway: `192.0.${at}.1` })));
});

test("a guest that can't be asked for its addresses says so only to someone who asks for them", async () => {
  const mentions = async (sections?: string[]) => {
    const { structured } = await ask({ guests: { 100: { status: 'stopped' } } }, {}, { sections });
    return JSON.stringify(structured['coverage_why'] ?? '').includes('addresses');
  };
  expect([await mentions(), await mentions(['network'])]).toEqual([false, true]);
});
