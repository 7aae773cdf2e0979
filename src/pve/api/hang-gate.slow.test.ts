import { describe, expect, test } from 'vitest';
import { openWorkers } from '../../../test/support/node-workers.ts';
import { readHealthBase } from '../../health/engine/read-base.ts';
import { createCall } from './call.ts';

const CONTENT = 'storage/{storage}/content';
const NAS = { storage: 'nas-backup' };
const BLOCKING = /pve1\/(?:disks\/(?!directory)|storage(?:$|.*\/(?:content|prunebackups)))/;
const signOf = (outcome) => outcome.sign ?? outcome;

/** Returns a `change` for the responses of one endpoint. */
function changing(end: string, change) {
  return ({ template }, data) => (template.endsWith(end) ? change(data) : data);
}

const NAS_INACTIVE = changing('/resources', (rows) =>
  rows.map((row) => (row.storage === NAS.storage ? { ...row, status: 'unknown' } : row)),
);

async function hangsIn(lab, client = lab.start()): Promise<string[]> {
  const { structured } = await lab.run(client.call('check_health', { check: ['N19', 'S20'], node: 'pve1' }));
  return structured.findings.map(({ id, severity }) => `${id} ${severity}`);
}

describe('while pvestatd has stalled', () => {
  test.each([90, 600])('for %i s, nothing that it runs is asked for, and that is a finding', async (seconds) => {
    const lab = await openWorkers();
    lab.stalledAt = lab.clock.now() - 1000 * seconds;
    for (const [tool, args] of [
      ['get_cluster_overview'],
      ['get_node_status', { node: 'pve1' }],
      ['list_storage'],
      ['list_node_disks', { node: 'pve1' }],
    ])
      await lab.run(lab.start().call(tool, args));
    expect(await hangsIn(lab)).toEqual(['PVE-N19 warning']);
    expect(lab.count(BLOCKING)).toBe(0);
  });

  test('a shared storage is listed through another node', async () => {
    const lab = await openWorkers();
    lab.stalledAt = lab.clock.now() - 90_000;
    await lab.run(lab.start().call('list_storage_content', { ...NAS, node: 'pve1', content: 'backup' }));
    expect([lab.count(BLOCKING), lab.count(/pve2.*content/)]).toEqual([0, 1]);
  });

  test('because it is stopped, everything is read', async () => {
    const lab = await openWorkers();
    lab.stalledAt = lab.clock.now() - 600_000;
    lab.change = changing('/services', (rows) =>
      rows.map((row) => (row.service === 'pvestatd' ? { ...row, state: 'dead' } : row)),
    );
    expect(await lab.start().ask('disks/lvm')).toBe('read');
    expect(await hangsIn(lab)).toEqual([]);
  });
});

test('an inactive storage is not listed', async () => {
  const lab = await openWorkers();
  lab.change = NAS_INACTIVE;
  expect(signOf(await lab.start().ask(CONTENT, NAS))).toBe('storage');
});

test.each([
  ['auditor', 0],
  ['full', 1],
])('for the token %s, a storage that holds only disks is listed %i times', async (role, times) => {
  const lab = await openWorkers();
  await lab.run(lab.start({ role }).call('list_storage_content', { storage: 'local-lvm', node: 'pve1' }));
  expect(lab.count(/content/)).toBe(times);
});

const withPgs = (pg: string, count: number) => ({
  health: { checks: { PG_AVAILABILITY: { detail: [{ message: `pg ${pg} is stuck inactive for 8m` }] } } },
  pgmap: {
    pgs_by_state: [
      { state_name: 'active+clean', count: 40 },
      { state_name: 'undersized+peered', count },
    ],
  },
});

test.each([
  ['its pool has inactive PGs', withPgs('6.0', 1), {}, 'storage'],
  ['its data pool has', withPgs('7.0', 1), { 'data-pool': 'other' }, 'storage'],
  ['only another pool has', withPgs('7.0', 1), {}, 'read'],
  ["Ceph doesn't name all inactive PGs", withPgs('7.0', 80), {}, 'storage'],
  ['the monitors have no quorum', new Error('got timeout'), {}, 'storage'],
  ['it belongs to another Ceph', withPgs('6.0', 1), { monhost: '192.0.2.1' }, 'read'],
])('an RBD storage, if %s', async (_, status, definition, outcome) => {
  const lab = await openWorkers();
  const { storage } = lab.demo.world.storages.find((one) => Object.values(one).includes('rbd'));
  const responses = {
    '/cluster/ceph/status': status,
    '/storage': [{ storage, type: 'rbd', pool: 'fast', ...definition }],
    '/nodes/{node}/ceph/pool': [
      { pool: 6, pool_name: 'fast' },
      { pool: 7, pool_name: 'other' },
    ],
  };
  lab.change = ({ template }, data) => responses[template] ?? data;
  expect(signOf(await lab.start().ask(CONTENT, { storage }))).toBe(outcome);
});

describe('after LVM has hung', () => {
  async function hung({ stalls }) {
    const lab = await openWorkers();
    lab.hang(/disks\/(?:list|lvm)|local-lvm\/content/);
    if (stalls) lab.stalledAt = lab.clock.now();
    await lab.lose('disks/lvm');
    return lab;
  }

  test('all that needs LVM is held back, the rest is read, and that is a finding', async () => {
    const lab = await hung({ stalls: false });
    const { ask } = lab.start();
    const held = [await ask('disks/list'), await ask('disks/lvmthin'), await ask(CONTENT, { storage: 'local-lvm' })];
    expect(held.map(signOf)).toEqual(['lost request', 'lost request', 'lost request']);
    expect([await ask('disks/zfs'), await ask(CONTENT, NAS)]).toEqual(['read', 'read']);
    expect(await hangsIn(lab)).toEqual(['PVE-N19 info']);
  });

  test('a month of daily commands costs one retry, which raises the alarm', async () => {
    const lab = await hung({ stalls: false });
    for (let day = 0; day < 30; day += 1) {
      lab.skip(86_400);
      await lab.lose('disks/lvm');
    }
    expect([lab.held(), await hangsIn(lab)]).toEqual([2, ['PVE-N19 warning']]);
  });

  test('with pvestatd, the second slot is kept, and all is read once that reports again', async () => {
    const lab = await hung({ stalls: true });
    expect(signOf(await lab.start().ask('disks/smart', {}, { disk: '/dev/sda' }))).toBe('pvestatd');
    lab.recover();
    expect(await lab.start().ask('disks/lvmthin')).toBe('read');
    expect([await hangsIn(lab), lab.files()]).toEqual([[], []]);
  });

  test('with pvestatd, the recovery counts although nobody asked before it', async () => {
    const lab = await hung({ stalls: true });
    lab.recover();
    lab.skip(86_400);
    expect(await lab.start().ask('disks/lvm')).toBe('read');
  });

  test('a pvestatd that keeps recovering without it gets one retry, and never the last worker', async () => {
    const lab = await hung({ stalls: true });
    for (const ago of [undefined, 90, undefined, 90, undefined]) {
      lab.skip(3_600);
      lab.stalledAt = ago && lab.clock.now() - 1000 * ago;
      await lab.lose('disks/lvm');
    }
    expect([lab.peak, lab.files().length]).toEqual([2, 2]);
  });

  const restart = (lab, ago: number) => ({
    node: 'pve1',
    type: 'srvrestart',
    id: 'pvedaemon',
    status: 'OK',
    starttime: Math.floor(lab.clock.now() / 1000) - ago,
  });

  test.each([
    ['a reboot', (lab) => (lab.bootedAt = lab.clock.now() - 60_000), 'read'],
    ['a restart of pvedaemon', (lab) => (lab.change = changing('/cluster/tasks', () => [restart(lab, 60)])), 'read'],
    [
      'a restart on another node',
      (lab) => (lab.change = changing('/cluster/tasks', () => [{ ...restart(lab, 60), node: 'pve2' }])),
      'lost request',
    ],
    [
      'a restart before the request',
      (lab) => (lab.change = changing('/cluster/tasks', () => [restart(lab, 3_600)])),
      'lost request',
    ],
  ])('and %s, the outcome is as expected', async (_, happen, outcome) => {
    const lab = await hung({ stalls: false });
    lab.recover();
    lab.skip(300);
    happen(lab);
    expect(signOf(await lab.start().ask('disks/lvm'))).toBe(outcome);
  });
});

describe('a listing that always takes 40 s', () => {
  async function slow() {
    const lab = await openWorkers();
    lab.hang(/nas-backup\/(?:content|prunebackups)/, 40_000);
    await lab.lose(CONTENT, NAS);
    return lab;
  }

  test('is sent once, raises no alarm, and leaves the rest of the node readable', async () => {
    const lab = await slow();
    for (const seconds of [0, 86_400]) {
      lab.skip(seconds);
      const { ask } = lab.start();
      expect(signOf(await ask('storage/{storage}/prunebackups', NAS))).toBe('lost request');
      expect([await ask('storage'), await ask('disks/list'), await ask(CONTENT, { storage: 'local' })]).toEqual([
        'read',
        'read',
        'read',
      ]);
      expect(await hangsIn(lab)).toEqual(['PVE-N19 info']);
    }
  });

  test('holds back the other storages of its server', async () => {
    const lab = await slow();
    lab.change = ({ path }, data) => (path === '/storage' ? data.map((row) => ({ ...row, server: 'nas' })) : data);
    expect(signOf(await lab.start().ask(CONTENT, { storage: 'local' }))).toBe('lost request');
  });

  test('is not retried because its storage was away much later', async () => {
    const lab = await slow();
    for (const change of [lab.change, NAS_INACTIVE, lab.change]) {
      lab.skip(3_600);
      lab.change = change;
      await lab.lose(CONTENT, NAS);
    }
    expect(lab.count(/content/)).toBe(1);
  });

  test.each([
    ['full', true],
    ['scoped', false],
  ])('is named to the token %s: %s', async (role, isNamed) => {
    const lab = await slow();
    const { structured } = await lab.run(lab.start({ role }).call('check_health', { check: 'N19' }));
    expect(JSON.stringify(structured).includes(NAS.storage)).toBe(isNamed);
  });
});

test.each([
  ['it was seen inactive', () => NAS_INACTIVE],
  ['its history has a gap', (now) => changing('{storage}/rrddata', () => [{ time: now - 60 }, { time: now, total: 1 }])],
])('a mount that hung is read again when it is back, if %s', async (_, change) => {
  const lab = await openWorkers();
  lab.hang(/nas-backup\/content/);
  await lab.lose(CONTENT, NAS);
  lab.recover();
  lab.skip(600);
  const usual = lab.change;
  lab.change = change(lab.clock.now() / 1000);
  await lab.start().ask('disks/lvm');
  lab.change = usual;
  expect([await lab.start().ask(CONTENT, NAS), lab.files()]).toEqual(['read', []]);
});

test("an error from before the mount doesn't show that an earlier listing has ended", async () => {
  const lab = await openWorkers();
  lab.network = ({ path }) => (path.endsWith('/content') && lab.count(/content/) === 1 ? 'reset' : 'up');
  lab.change = changing('/content', () => new Error("storage 'nas-backup' is not online"));
  await lab.start().ask(CONTENT, NAS);
  expect([lab.count(/content/), lab.files().length]).toEqual([2, 1]);
});

test("in a report, a disk that hangs doesn't hide what an earlier look saw of another", async () => {
  const lab = await openWorkers();
  const { session } = lab.start({ isForReport: true });
  const read = (disk: string) =>
    createCall(session, { budgetMs: 300_000 }).get('/nodes/{node}/disks/smart', { node: 'pve1' }, { disk });
  const look = async () => (await lab.run(Promise.allSettled(['/dev/sda', '/dev/sdb'].map(read)))).map(({ status }) => status);
  expect(await look()).toEqual(['fulfilled', 'fulfilled']);
  lab.takes = ({ query }) => (query.disk === '/dev/sda' ? Number.POSITIVE_INFINITY : 0);
  expect([...(await look()), ...(await look())]).toEqual(['rejected', 'fulfilled', 'rejected', 'fulfilled']);
  expect(lab.held()).toBe(1);
});

test("an answer about a node isn't lost to a list of pools that hangs", async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs/);
  const started = lab.clock.now();
  const { structured } = await lab.run(lab.start().call('get_node_status', { node: 'pve1' }));
  expect(structured.problems).toContainEqual(expect.objectContaining({ kind: 'timeout' }));
  expect(lab.clock.now() - started).toBeLessThan(10_000);
});

test('a request that only waited for a worker costs one slot, until its retry', async () => {
  const lab = await openWorkers();
  lab.hang(/disks|hosts|services/);
  const call = createCall(lab.start({ isForReport: true }).session, { budgetMs: 300_000 });
  await lab.run(Promise.allSettled(['zfs', 'lvm'].map((list) => call.get(`/nodes/{node}/disks/${list}`, { node: 'pve1' }))));
  await lab.lose('services');
  expect([lab.files().length, lab.count(/disks/)]).toEqual([1, 1]);
  lab.recover();
  lab.skip(600);
  expect([await lab.start().ask('disks/list'), lab.files()]).toEqual(['read', []]);
});

test.each([
  ['disks/lvm', 'read'],
  ['disks/smart', 'lost request'],
])('with both slots lost to %s, the outcome after a recovery of pvestatd is: %s', async (path, outcome) => {
  const lab = await openWorkers();
  lab.hang(/disks/);
  lab.network = (job) => (job.path.includes('/disks/') && lab.count(/disks/) === 1 ? 'reset' : 'up');
  await lab.lose(path);
  expect(lab.held()).toBe(2);
  lab.stalledAt = lab.clock.now();
  lab.skip(90);
  await lab.lose(path);
  lab.recover();
  expect(signOf(await lab.start().ask(path))).toBe(outcome);
});

test("a stall of pvestatd that begins a day after two losses doesn't give the last worker away", async () => {
  const lab = await openWorkers();
  lab.hang(/disks/);
  await lab.lose('disks/lvm');
  await lab.lose('disks/zfs');
  lab.skip(86_400);
  for (const stalledAt of [lab.clock.now() - 90_000, undefined]) {
    lab.stalledAt = stalledAt;
    await lab.lose('disks/lvm');
  }
  expect(lab.peak).toBe(2);
});

test.each([
  ['pvedaemon[900]: restarting server', 60, []],
  ['pvedaemon[900]: starting server', 60, []],
  ['pvedaemon[900]: restarting server', 3_600, ['PVE-N19 info']],
  ['pvedaemon[900]: starting 1 worker(s)', 60, ['PVE-N19 info']],
  ['pveproxy[900]: restarting server', 60, ['PVE-N19 info']],
])('if the journal had "%s" %i s ago, a loss of five minutes ago gives %j', async (line, ago, findings) => {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs/);
  await lab.lose('disks/zfs');
  lab.recover();
  lab.skip(300);
  const at = new Date(lab.clock.now() - 1000 * ago);
  const cursor = `s=1;i=1;b=1;m=1;t=${(1000 * at.getTime()).toString(16)};x=1`;
  lab.change = changing('/journal', () => [cursor, `Nov 30 ${at.toISOString().slice(11, 19)} pve1 ${line}`, cursor]);
  expect(await hangsIn(lab)).toEqual(findings);
});

test("a journal that doesn't come leaves the health check its time", async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs|journal/);
  await lab.lose('disks/zfs');
  const started = lab.clock.now();
  await lab.run(readHealthBase(createCall(lab.start().session)));
  expect(lab.clock.now() - started).toBeLessThan(5_000);
});

test("storages that hang are a finding even if the call's time ends before the request's", async () => {
  const lab = await openWorkers();
  lab.hang(/storage$/);
  lab.change = changing('/resources', (rows) => rows.map((row) => (row.storage ? { ...row, status: 'available' } : row)));
  expect(await hangsIn(lab, lab.start({ timeoutMs: 20_000 }))).toContainEqual(expect.stringContaining('PVE-S20'));
});

test.each([
  ['its storage is inactive', NAS_INACTIVE],
  ["the token can't see its storage", changing('/resources', (rows) => rows.filter((row) => row.storage !== NAS.storage))],
])('an interrupted listing is not sent again while %s', async (_, change) => {
  const lab = await openWorkers();
  lab.network = () => (lab.count(/content/) > 0 ? 'reset' : 'up');
  await lab.lose(CONTENT, NAS);
  lab.network = () => 'up';
  lab.change = change;
  expect([await lab.start().ask('disks/lvm'), lab.count(/content/)]).toEqual(['read', 1]);
});

test("a pvestatd that is only late because of an unreachable share isn't stuck", async () => {
  const lab = await openWorkers();
  lab.change = NAS_INACTIVE;
  lab.stalledAt = lab.clock.now() - 35_000;
  expect(await lab.start().ask('disks/lvm')).toBe('read');
});

test('after two losses, a reboot is noticed by a request to Ceph too', async () => {
  const lab = await openWorkers();
  lab.hang(/disks/);
  await lab.lose('disks/lvm');
  await lab.lose('disks/zfs');
  lab.recover();
  lab.skip(600);
  expect(signOf(await lab.start().ask('ceph/osd'))).toBe('lost request');
  lab.bootedAt = lab.clock.now() - 60_000;
  expect(await lab.start().ask('ceph/osd')).toBe('read');
});

test('two interruptions block the node, which is a warning that names the command and no hang', async () => {
  const lab = await openWorkers();
  lab.network = ({ path }) => (path.includes('/disks/') ? 'reset' : 'up');
  await lab.lose('disks/zfs');
  const { structured } = await lab.run(lab.start().call('check_health', { check: 'N19' }));
  const text = JSON.stringify(structured);
  expect(structured.findings).toMatchObject([{ severity: 'warning' }]);
  expect(text).toContain('mcp-proxmox unblock pve1');
  expect(text).not.toContain('make it respond again');
});

test("if the state of the storages hangs, a share isn't blamed while LVM can be the cause", async () => {
  const lab = await openWorkers();
  lab.hang(/pve1\/storage$/);
  lab.change = changing('/resources', (rows) => rows.map((row) => (row.storage ? { ...row, status: 'available' } : row)));
  const { structured } = await lab.run(lab.start().call('list_storage', { node: 'pve1' }));
  const stateOf = (name: string) => structured.storages.find(({ storage }) => storage === name).state;
  expect([NAS.storage, 'local-lvm', 'local'].map(stateOf)).toEqual(['unknown', 'unknown', 'available']);
  expect(structured.findings.filter(({ id }) => id === 'PVE-S20')).toMatchObject([{ on: 'pve1' }]);
});

test("a lost request to an endpoint that this release doesn't know holds back all without a bound", async () => {
  const lab = await openWorkers();
  lab.start().session.ledger.add('pve1', { path: '/nodes/{node}/later', what: 'ZFS' }).end('failed');
  expect(signOf(await lab.start().ask('disks/lvm'))).toBe('lost request');
});

test('a reboot is noticed by the shorter uptime, although our clock has stood still', async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs/);
  await lab.lose('disks/zfs');
  lab.recover();
  lab.bootedAt = lab.clock.now() - 3_600_000;
  expect(await lab.start().ask('disks/zfs')).toBe('read');
});

test("a token that can't see pvestatd's age doesn't retry another's interrupted request", async () => {
  const lab = await openWorkers();
  lab.network = () => (lab.count(/smart/) > 0 ? 'reset' : 'up');
  await lab.lose('disks/smart');
  lab.network = () => 'up';
  lab.change = changing('{node}/status', () => ({}));
  expect([await lab.start().ask('disks/lvm'), lab.count(/smart/)]).toEqual(['read', 1]);
});

test('a retry that proved nothing is not repeated for each request', async () => {
  const lab = await openWorkers();
  lab.network = ({ path }) => (path.endsWith('/content') && lab.count(/content/) === 1 ? 'reset' : 'up');
  lab.change = changing('/content', () => new Error("storage 'nas-backup' is not online"));
  await lab.lose(CONTENT, NAS);
  const { ask } = lab.start();
  expect([await ask('disks/lvm'), await ask('disks/zfs'), lab.count(/content/)]).toEqual(['read', 'read', 3]);
});

test.each([
  ['disks/zfs', 'storage'],
  ['storage', 'disks/zfs'],
  ['disks/lvm', 'storage'],
])('while pvestatd goes on reporting, the loss of %s holds back %s', async (first, second) => {
  const lab = await openWorkers();
  lab.hang(/disks|pve1\/storage$/);
  await lab.lose(first);
  await lab.lose(second);
  expect(lab.held()).toBe(1);
});

test("an entry node that has lost both slots doesn't hide Ceph's storages on the others", async () => {
  const lab = await openWorkers();
  const { storage } = lab.demo.world.storages.find((one) => Object.values(one).includes('rbd'));
  lab.hang(/disks/);
  await lab.lose('disks/lvm');
  await lab.lose('disks/zfs');
  lab.change = ({ path }, data) => (path === '/storage' ? [{ storage, type: 'rbd', pool: 'vm-pool' }] : data);
  expect(await lab.start().ask(CONTENT, { storage, node: 'pve2' })).toBe('read');
});

test.each([
  ['disks/lvm', 'pending', 1],
  ['disks/lvm', 'lost twice', 1],
  [CONTENT, 'pending', 0],
  ['storage', 'lost twice', 0],
])('if %s is %s on a node, a shared storage is listed through another %i times', async (path, state, times) => {
  const lab = await openWorkers();
  lab.hang(/disks|pve1\/storage$|content/);
  if (state === 'pending') await lab.start().ask(path, path === CONTENT ? NAS : {});
  else for (const one of [path, 'disks/smart']) await lab.lose(one);
  await lab.run(lab.start().call('list_storage_content', { ...NAS, node: 'pve1', content: 'backup' }));
  expect(lab.count(/pve2.*content/)).toBe(times);
});

test("a report of pvestatd that has given up on a ZFS pool isn't the pool's recovery", async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs/);
  const losing = lab.start().ask('disks/zfs');
  lab.stalledAt = lab.clock.now();
  await losing;
  await lab.pass(40);
  lab.stalledAt = undefined;
  await lab.lose('disks/zfs');
  expect(lab.held()).toBe(1);

  lab.recover();
  lab.skip(600);
  expect([await lab.start().ask('disks/zfs'), lab.files()]).toEqual(['read', []]);
});
