/** The time between the start of planned work, or the loss of a node, and its end. */
import { describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { GIB, nodeRule, responsesOf, type SmallCluster } from '../../support/small-cluster.ts';

const NOW = Math.floor(Date.now() / 1000);
const HA_GUEST = { 100: { ha: 'started' } };
const LOCAL_ISO = { ide2: 'local:iso/a.iso,media=cdrom' };
const ISO_LISTING = { '/nodes/n1/storage/local/content': [{ volid: 'local:iso/a.iso', content: 'iso' }] };

function task(type: string, id: number | string, age: number, status = 'OK') {
  const upid = `UPID:n1:00000A00:0000B000:${(NOW - age).toString(16).toUpperCase()}:${type}:${id}:root@pam:`;
  const end = status === 'running' ? {} : { endtime: NOW - age + 5, status };
  return { upid, node: 'n1', type, id: String(id), user: 'root@pam', starttime: NOW - age, ...end };
}

/** Returns one of the cluster's responses, with each row changed. */
function changed(cluster: SmallCluster, path: string, change: (row) => object | false) {
  return { [path]: responsesOf(cluster, NOW)[path].map((row) => ({ ...row, ...change(row) })) };
}

const silentFor = (cluster: SmallCluster, seconds: number, node = 'n1') =>
  changed(cluster, '/cluster/ha/status/current', (row) => row.node === node && { timestamp: NOW - seconds });

const ask = async (...question: Parameters<typeof askSmall>) => (await askSmall(...question)).structured;

describe('a node that is offline', () => {
  const cluster = { nodes: { n2: {}, n1: { offline: true }, n3: {} }, guests: { 100: { ha: 'stopped' }, 101: {} } };
  const noRoute = new ApiError('node-unreachable', 'No route to host');
  const withTasks = (...tasks) => ({
    '/nodes/n1/version': noRoute,
    '/nodes/n1/status': noRoute,
    '/cluster/tasks': tasks,
    ...silentFor(cluster, 600),
  });

  test.each([
    ['get_node_status', { node: 'n1' }],
    ['get_cluster_overview', {}],
    ['check_health', { check: ['Q02'] }],
    ['check_health', { vmid: 101 }],
    ['check_health', { node: 'n1', area: 'backups' }],
    ['get_guest', { vmid: 101 }],
    ['get_ha_status', {}],
    ['get_incident_timeline', {}],
  ])('%s tells a shutdown from a power cut', async (tool, args) => {
    const saysShutdown = async (...tasks) =>
      /shut ?down or reboot/.test((await ask(cluster, tool, args, withTasks(...tasks))).summary);
    expect(await saysShutdown(task('stopall', '', 700))).toBe(true);
    expect(await saysShutdown(task('stopall', '', 700), task('qmstart', 101, 650))).toBe(false);
    expect(await saysShutdown(task('stopall', '', 7_000))).toBe(false);
  });

  test("doesn't explain the loss of another node", async () => {
    const twoOffline = { nodes: { ...cluster.nodes, n4: { offline: true }, n5: {} } };
    const responses = { '/nodes/n4/version': noRoute, '/nodes/n4/status': noRoute, ...withTasks(task('stopall', '', 700)) };
    expect((await ask(twoOffline, 'get_cluster_overview', {}, responses)).summary).toMatch(/^n1 and n4 are offline\./);
  });

  test('stays critical after a shutdown', async () => {
    const { findings } = await ask(cluster, 'check_health', { check: ['Q02'] }, withTasks(task('stopall', '', 700)));
    expect(findings).toMatchObject([{ id: 'PVE-Q02', severity: 'critical', remark: expect.stringContaining('should be back') }]);
  });
});

test.each([
  ['is stopping its guests', [task('stopall', '', 900, 'running')], 'unknown'],
  ['waits for HA to move its guests', [task('stopall', '', 700), task('qmigrate', 100, 200, 'migration aborted')], 'unknown'],
  ['is back', [task('stopall', '', 400), task('startall', '', 100)], 'yes'],
  ['stopped its guests long ago', [task('stopall', '', 7_000)], 'yes'],
])('while another node %s, the verdict on a reboot is as given', async (_name, tasks, safe) => {
  const cluster = { nodes: { n1: {}, n2: {}, n3: {} } };
  const askAbout = (node) => ask(cluster, 'get_node_status', { node, sections: ['reboot'] }, { '/cluster/tasks': tasks });
  expect((await askAbout('n2')).reboot.safe).toBe(safe);
  expect((await askAbout('n1')).reboot.safe).toBe('yes');
});

test("a node's name keeps its spelling in each reason against a reboot", async () => {
  const cluster = { nodes: { n1: {}, n2: {}, n3: {}, oak: {}, elm: {} } };
  const tasks = ['oak', 'elm'].map((node) => {
    const stop = task('stopall', '', 900, 'running');
    return { ...stop, node, upid: stop.upid.replace('n1', node) };
  });
  const { summary } = await ask(cluster, 'get_node_status', { node: 'n2', sections: ['reboot'] }, { '/cluster/tasks': tasks });
  expect(summary.match(/\b(?:oak|elm)\b/gi).sort()).toEqual(['elm', 'oak']);
});

describe('a shutdown that waits', () => {
  const cluster = {
    nodes: { n1: { lrm: 'maintenance mode' }, n2: {}, n3: {} },
    guests: { ...HA_GUEST, 101: {} },
    rules: [nodeRule('vm:100', 'n1', { strict: 1 })],
  };
  const unit = (service: string, state: string, active: string) => ({
    service,
    state,
    'active-state': active,
    'unit-state': 'enabled',
  });
  const stopped = (...names: string[]) => names.map((name) => unit(name, 'dead', 'inactive'));
  const STOPPING_LRM = unit('pve-ha-lrm', 'stop', 'deactivating');
  const FOR_SHUTDOWN = stopped('pvescheduler', 'cron', 'chrony');
  const STOP_ALL = [task('stopall', '', 60, 'running'), task('qmshutdown', 101, 59, 'running')];

  test.each([
    ['for HA', [STOPPING_LRM, ...FOR_SHUTDOWN], [], '100'],
    ['for its own guests', FOR_SHUTDOWN, STOP_ALL, '101'],
  ])('%s is one alarm that names the guests', async (_name, services, tasks, vmid) => {
    const statuses = tasks.map(({ upid }) => [`/nodes/n1/tasks/${upid}/status`, { status: 'running' }]);
    const responses = { '/nodes/n1/services': services, '/cluster/tasks': tasks, ...Object.fromEntries(statuses) };
    const { findings, summary } = await ask(cluster, 'check_health', { check: ['N09', 'N10'] }, responses);
    expect(findings).toMatchObject([{ id: 'PVE-N09', severity: 'critical', evidence: expect.stringContaining(vmid) }]);
    expect(summary).toContain('is shutting down');
  });

  test.each([
    ["only HA's service restarts", [STOPPING_LRM, ...stopped('cron')]],
    ['services are stopped, and nothing waits', FOR_SHUTDOWN],
  ])('is not assumed if %s', async (_name, services) => {
    const { summary } = await ask(cluster, 'check_health', { check: ['N09'] }, { '/nodes/n1/services': services });
    expect(summary).toMatch(/^Service \S+ is down/);
  });

  test.each([
    ['get_ha_status', {}],
    ['get_node_status', { node: 'n1' }],
  ])('leads in %s, even once the node has stopped reporting', async (tool, args) => {
    const responses = {
      '/nodes/n1/services': [STOPPING_LRM, ...FOR_SHUTDOWN, ...stopped('pvestatd')],
      ...changed(cluster, '/cluster/resources', (row) => row.type === 'node' && row.node === 'n1' && { status: 'unknown' }),
    };
    expect((await ask(cluster, tool, args, responses)).summary).toMatch(
      /^(Node n1 is online\. It|HA manages [^.]*\. Node n1) is shutting down/,
    );
  });

  test.each([
    ['get_cluster_overview', {}],
    ['check_health', {}],
    ['check_health', { node: 'n1' }],
  ])('explains to %s %j why the node has stopped reporting', async (tool, args) => {
    const silent = changed(
      cluster,
      '/cluster/resources',
      (row) => row.type === 'node' && row.node === 'n1' && { status: 'unknown' },
    );
    const blamesReports = async (...services) => {
      const { summary, next } = await ask(cluster, tool, args, { ...silent, '/nodes/n1/services': services });
      return [summary.includes('n1 reports no status'), String(next).includes('systemctl status pvestatd')];
    };
    expect(await blamesReports(STOPPING_LRM, ...FOR_SHUTDOWN, ...stopped('pvestatd'))).toEqual([false, false]);
    expect(await blamesReports(...stopped('pvestatd'))).toEqual([true, true]);
  });

  test.each([
    ['moves', {}],
    ['fails to move', LOCAL_ISO],
  ])('is named once, and not as maintenance mode, while HA %s a guest', async (_name, config) => {
    const moving = { nodes: cluster.nodes, guests: { 100: { ha: 'migrate', config } } };
    const countsWith = async (...services) => {
      const { summary } = await ask(moving, 'get_ha_status', {}, { '/nodes/n1/services': services });
      return [/is shutting down/g, /maintenance mode/gi].map((words) => summary.match(words)?.length ?? 0);
    };
    expect(await countsWith(STOPPING_LRM, ...FOR_SHUTDOWN)).toEqual([1, 0]);
    expect(await countsWith()).toEqual([0, 1]);
  });
});

test('a failed service is named once in the sentence about it', async () => {
  const failed = { service: 'pve-cluster', state: 'failed', 'active-state': 'failed', 'unit-state': 'enabled' };
  const { summary } = await ask({}, 'get_node_status', { node: 'n1' }, { '/nodes/n1/services': [failed] });
  expect(summary.match(/pve-cluster/g)).toHaveLength(1);
});

describe('a node that was just lost', () => {
  const lost = { nodes: { n2: {}, n1: { offline: true }, n3: {} }, guests: HA_GUEST };

  test.each<[string, SmallCluster, number, boolean]>([
    ['a minute ago', {}, 60, true],
    ['while HA fences it', { guests: { 100: { ha: 'fence' } } }, 100, true],
    ['that was the master', { nodes: { n1: { offline: true }, n2: {}, n3: {} } }, 150, true],
    ['an hour ago', {}, 3_600, false],
    ['without quorum', { nodes: { n2: {}, n1: { offline: true }, n3: { offline: true } } }, 60, false],
    ['while HA is disarmed', { armed: 'disarmed' }, 60, false],
    ['that its guest is tied to', { rules: [nodeRule('vm:100', 'n1', { strict: 1 })] }, 60, false],
    ['whose guest is frozen for a reboot', { guests: { 100: { ha: 'freeze' } } }, 60, false],
    ['whose guest is meant to be off', { guests: { 100: { ha: 'stopped' } } }, 60, false],
  ])('%s', async (_name, changes, age, isRestartDue) => {
    const cluster = { ...lost, ...changes };
    const { summary } = await ask(cluster, 'get_ha_status', {}, silentFor(cluster, age));
    expect(summary.includes('HA should restart 100')).toBe(isRestartDue);
  });

  test.each([
    ['is replicated', { n2: {} }, true],
    ["isn't replicated", {}, false],
  ])('where no shared storage takes disks, and the guest %s', async (_name, replicas, isRestartDue) => {
    const cluster = { ...lost, guests: { 100: { ha: 'started', replicas } } };
    const forBackups = (row) => row.storage === 'nas' && { content: 'backup,iso' };
    const responses = {
      ...silentFor(cluster, 60),
      ...changed(cluster, '/storage', forBackups),
      ...changed(cluster, '/cluster/resources', forBackups),
    };
    expect((await ask(cluster, 'get_ha_status', {}, responses)).summary.includes('HA should restart 100')).toBe(isRestartDue);
  });

  const inactiveOn = (...nodes: string[]) =>
    changed(lost, '/cluster/resources', (row) => row.storage === 'nas' && nodes.includes(row.node) && { status: 'unknown' });
  const servedBy = (server: string) => changed(lost, '/storage', (row) => row.storage === 'nas' && { server });

  test.each([
    ['is down on all other nodes', inactiveOn('n2', 'n3'), false],
    ['is down on one of them', inactiveOn('n2'), true],
    ['was served by that node', servedBy('n1'), false],
    ['is served by another', servedBy('n2'), true],
  ])('where the only shared storage %s', async (_name, responses, isRestartDue) => {
    const { summary } = await ask(lost, 'get_ha_status', {}, { ...silentFor(lost, 60), ...responses });
    expect([summary.includes('HA should restart 100'), /can't restart 100 .* nas /.test(summary)]).toEqual([
      isRestartDue,
      !isRestartDue,
    ]);
  });

  const nasWith = (settings) => changed(lost, '/storage', (row) => row.storage === 'nas' && settings);

  test.each([
    ['is disabled', nasWith({ disable: 1 })],
    [
      'takes only containers',
      {
        ...nasWith({ content: 'rootdir' }),
        ...changed(lost, '/cluster/resources', (row) => row.storage === 'nas' && { content: 'rootdir' }),
      },
    ],
  ])("a shared storage that %s neither promises a VM's restart, nor is blamed", async (_name, responses) => {
    const { summary } = await ask(lost, 'get_ha_status', {}, { ...silentFor(lost, 60), ...responses });
    expect(summary).not.toMatch(/restart 100/);
  });

  test("isn't also named for its missing heartbeat or its guest's state, while the restart is due", async () => {
    const cluster = { ...lost, guests: { 100: { ha: 'fence' } } };
    const faultsAfter = async (age: number) => {
      const { summary } = await ask(cluster, 'get_ha_status', {}, silentFor(cluster, age));
      return [summary.includes('no heartbeat'), summary.includes('fencing the node')];
    };
    expect(await faultsAfter(150)).toEqual([false, false]);
    expect(await faultsAfter(3_600)).toEqual([true, true]);
  });

  test('the note on a due restart is left out if no guest can start', async () => {
    const notesWith = async (responses) =>
      (await ask(lost, 'get_ha_status', {}, { ...silentFor(lost, 60), ...responses })).notes ?? [];
    expect((await notesWith(inactiveOn('n2', 'n3'))).length).toBe((await notesWith(inactiveOn('n2'))).length - 1);
  });
});

describe('a guest that HA moves', () => {
  const nodes = { n1: { lrm: 'maintenance mode' }, n2: {}, n3: {} };
  const failed = (age: number) => [task('qmigrate', 100, age, 'Host key verification failed')];

  test.each([
    ['with a local ISO image', { ha: 'migrate', config: LOCAL_ISO }, [], /runs.*ejected/],
    ['between two attempts', { ha: 'started', config: LOCAL_ISO }, [], /runs.*ejected/],
    ['whose migration has just failed', { ha: 'migrate' }, failed(30), /runs.*Host key/],
    ['whose migration failed hours ago', { ha: 'migrate' }, failed(9_000), /^$/],
    ['whose migration holds its lock', { ha: 'migrate', lock: 'migrate' }, [], /^$/],
  ])('%s', async (_name, guest, tasks, problem) => {
    const { resources } = await ask({ nodes, guests: { 100: guest } }, 'get_ha_status', {}, { '/cluster/tasks': tasks });
    expect(resources[0].problem ?? '').toMatch(problem);
  });
});

describe('the reboot plan', () => {
  const plan = (cluster: SmallCluster, responses = {}) =>
    ask(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] }, responses);
  const prefersN1 = [nodeRule('vm:100', 'n1:2,n2:1,n3:1')];

  test.each<[string, SmallCluster, object]>([
    ['prefers this node', { rules: prefersN1 }, { action: 'maintenance mode' }],
    [
      'is in a group that does',
      { groups: [{ group: 'g', nodes: 'n1' }], guests: { 100: { ha: 'started', haRow: { group: 'g' } } } },
      { action: 'maintenance mode' },
    ],
    [
      'has failback off',
      { rules: prefersN1, guests: { 100: { ha: 'started', haRow: { failback: 0 } } } },
      { action: 'migrate live' },
    ],
    [
      'likes a fuller node as much',
      { rules: [nodeRule('vm:100', 'n1,n3')], nodes: { n1: {}, n2: {}, n3: { free: 9 } } },
      { action: 'migrate live', to: 'n3' },
    ],
    [
      "shares its node with one that HA can't move",
      { rules: prefersN1, guests: { ...HA_GUEST, 101: { ha: 'started', config: { usb0: 'host=1-2' } } } },
      { action: 'shut down', why: expect.stringContaining('101') },
    ],
  ])('for an HA guest that %s', async (_name, cluster, step) => {
    const { reboot_guests: steps, reboot } = await plan({ guests: HA_GUEST, ...cluster });
    expect(steps.find(({ vmid }) => vmid === 100)).toMatchObject(step);
    expect(reboot.safe).toBe('yes');
  });

  test('leaves the other guests to be migrated by hand, and says how to end maintenance mode', async () => {
    const { reboot_guests: steps, notes } = await plan({ rules: prefersN1, guests: { ...HA_GUEST, 101: { ha: 'started' } } });
    expect(steps).toMatchObject([
      { vmid: 101, action: 'migrate live' },
      { vmid: 100, action: 'maintenance mode' },
    ]);
    expect(notes.join()).toContain('node-maintenance disable n1');
  });

  const UPTIME = 90_000;
  const NO_DEVICE = 'Device /dev/dri does not exist';
  const start = (afterBoot: number, status = 'OK') => task('qmstart', 100, UPTIME - afterBoot, status);
  const slowStartAll = { ...task('startall', '', UPTIME - 30), endtime: NOW - UPTIME + 1_000 };

  test.each([
    ['failed at boot, and was started by hand', 'running', [start(3_600), start(40, NO_DEVICE)], true, 'unknown'],
    ['failed late in a slow boot', 'running', [start(3_600), start(900, NO_DEVICE), slowStartAll], true, 'unknown'],
    ['failed once by hand', 'running', [start(9_000), start(8_000, NO_DEVICE)], false, 'yes'],
    ['failed before the last boot', 'running', [start(40), start(-500, NO_DEVICE)], false, 'yes'],
    ['is off, and last failed to start', 'stopped', [start(9_000, NO_DEVICE)], true, 'yes'],
    ['is off, and started by hand after failing at boot', 'stopped', [start(9_000), start(40, NO_DEVICE)], true, 'yes'],
    ['is off, and started after failing by hand', 'stopped', [start(9_000), start(8_000, NO_DEVICE)], false, 'yes'],
  ])('for a guest that %s', async (_name, status, tasks, isQuoted, safe) => {
    const cluster = { nodes: { n1: {} }, guests: { 100: { status, config: { onboot: 1 } } } };
    const uptime = changed(cluster, '/cluster/resources', ({ type }) => type === 'node' && { uptime: UPTIME });
    const { reboot, reboot_guests: steps, summary } = await plan(cluster, { ...uptime, '/nodes/n1/tasks': tasks });
    expect([reboot.safe, steps[0].failed_start?.includes(NO_DEVICE) ?? false]).toEqual([safe, isQuoted]);
    expect(summary.includes('would start')).toBe(status === 'stopped' && !isQuoted);
  });

  test("promises nothing if the tasks can't be read", async () => {
    const cluster = { guests: { 100: { config: { onboot: 1 } } } };
    expect((await plan(cluster, { '/nodes/n1/tasks': new ApiError('timeout', 'No answer.') })).reboot.safe).toBe('unknown');
  });

  test('says that a migration would save a guest that has no start at boot', async () => {
    const { summary } = await plan({ guests: { 100: {}, 101: { config: { usb0: 'host=1-2' } } } });
    expect(summary).toMatch(/101 \(g101\) won't come back\..*100 \(g100\) won't come back unless migrated/s);
  });

  test('says so too if that takes maintenance mode', async () => {
    const guests = { 100: { ha: 'started', pending: { net0: 'virtio=A,bridge=vmbr7' } } };
    expect((await plan({ guests, rules: prefersN1 })).summary).toContain("100 (g100) won't come back unless migrated");
  });

  test('names what a stopped pvestatd leaves unchecked', async () => {
    const cluster = { guests: { 100: { config: { onboot: 1 } } } };
    const silent = changed(
      cluster,
      '/cluster/resources',
      ({ node }) => node === 'n1' && { status: 'unknown', maxmem: undefined, mem: undefined },
    );
    const { coverage_why: reasons } = await plan(cluster, silent);
    expect(String(reasons)).toContain('state of its guests and storages');
  });
});

describe('a migration', () => {
  const migration = (cluster: SmallCluster, responses = {}) =>
    ask(cluster, 'get_guest', { vmid: 100, sections: ['migration'] }, responses);

  test('is risky to a node on which a storage is only marked as shared', async () => {
    const storages = [{ storage: 'data', type: 'dir', path: '/srv/data', shared: 1, content: 'images' }];
    const verdictsOf = async (scsi0: string) => {
      const cluster = { storages, guests: { 100: { config: { scsi0 } } } };
      const smaller = changed(
        cluster,
        '/cluster/resources',
        ({ storage, node }) => storage === 'data' && node === 'n3' && { maxdisk: 600 * GIB },
      );
      return (await migration(cluster, smaller)).targets.map(
        (target) => `${target.node} ${target.live_migration} ${target.ha_recovery}`,
      );
    };
    expect(await verdictsOf('data:100/vm-100-disk-0.raw')).toEqual(['n2 yes yes', 'n3 risky risky']);
    expect(await verdictsOf('nas:100/vm-100-disk-0.raw')).toEqual(['n2 yes yes', 'n3 yes yes']);
  });

  test("isn't refused for a node where only a restart would fail", async () => {
    const nodes = { n1: {}, n2: {}, n3: { cpus: 4 } };
    expect((await migration({ nodes, guests: { 100: { pending: { cores: 6 } } } })).summary).toContain("couldn't restart on n3");
    expect((await migration({ nodes, guests: { 100: { config: { cores: 6 } } } })).summary).toContain("can't go to n3");
  });

  test('that HA would undo says so', async () => {
    const { summary } = await migration({ guests: HA_GUEST, rules: [nodeRule('vm:100', 'n1')] });
    expect(summary).toContain('HA would move it back to n1');
  });
});

test("a local ISO image keeps its alarm's identity, although HA may recover the guest", async () => {
  const cluster = { guests: { 100: { ha: 'started', config: LOCAL_ISO } } };
  const { findings } = await ask(cluster, 'check_health', { check: ['H13'] }, ISO_LISTING);
  expect(findings).toMatchObject([{ id: 'PVE-H13', severity: 'warning', accept: expect.stringContaining('local ISO') }]);
  const pinned = { ...cluster, rules: [nodeRule('vm:100', 'n1', { strict: 1 })] };
  expect((await ask(pinned, 'check_health', { check: ['H13'] }, ISO_LISTING)).findings).toMatchObject([
    { severity: 'info', accept: expect.stringContaining('HA rule') },
    { severity: 'info', accept: expect.stringContaining('local ISO') },
  ]);
});
