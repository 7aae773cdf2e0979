import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openWorkers } from '../../../test/support/node-workers.ts';
import { lostRequestsOn } from './lost-requests.ts';

const CONTENT = 'storage/{storage}/content';
const NAS = { storage: 'nas-backup' };
const HELD_BACK = { sign: 'lost request' };
const statusesIn = (lab) => lostRequestsOn(lab.start().session.ledger, 'pve1').map(({ status }) => status);

async function slowOnce(path = 'disks/lvm', params = {}, query = {}) {
  const lab = await openWorkers();
  lab.hang(/disks|content|lxc/, 32_000);
  await lab.lose(path, params, query);
  lab.recover();
  return lab;
}

describe('a request that timed out', () => {
  test('is retried after ten minutes, and the same call reads what was held back', async () => {
    const lab = await slowOnce();
    lab.skip(540);
    expect(await lab.start().ask('disks/lvmthin')).toMatchObject(HELD_BACK);
    lab.skip(60);
    lab.hang(/lvm$/, 12_000);
    const { send } = lab.start();
    expect(await lab.run(Promise.all([send('disks/lvmthin'), send('disks/list')]))).toEqual(['read', 'read']);
    expect([lab.count(/lvm$/), lab.files()]).toEqual([2, []]);
  });

  test("is retried after the node's other reads, also those that follow from an answer", async () => {
    const lab = await slowOnce();
    lab.skip(600);
    lab.takes = ({ path }) => (path.endsWith('lvm') ? Number.POSITIVE_INFINITY : 2_000 * Number(path.endsWith('dns')));
    const { send } = lab.start();
    const [, pools] = await lab.run(Promise.all([send('disks/lvm'), send('dns').then(() => send('disks/zfs')), lab.pass(40)]));
    expect([pools, statusesIn(lab)]).toEqual(['read', ['retry failed', 'retry failed']]);
  });

  test('is retried by a health check that has no use for its answer', async () => {
    const lab = await slowOnce('lxc/{vmid}/interfaces', { vmid: 200 });
    lab.skip(600);
    const { structured } = await lab.run(lab.start().call('check_health', { check: 'N19' }));
    expect([structured.findings, lab.files()]).toEqual([[], []]);
  });

  test.each([
    ['running', 1],
    ['dead', 0],
  ])('leaves, while pvestatd is %s and reports nothing, %i requests lost', async (state, count) => {
    const lab = await slowOnce('disks/smart', {}, { disk: '/dev/sda' });
    lab.skip(3_600);
    lab.stalledAt = lab.clock.now() - 600_000;
    lab.change = ({ path }, data) => (path.endsWith('/services') ? [{ service: 'pvestatd', state }] : data);
    await lab.start().ask('disks/list');
    expect(lab.files()).toHaveLength(count);
  });

  test('stays lost if its retry is refused', async () => {
    const lab = await slowOnce();
    lab.skip(600);
    const { get } = lab.demo;
    lab.demo.get = async (path, token) => ({ ...(await get(path, token)), ...(path.endsWith('lvm') && { status: 403 }) });
    expect(await lab.start().ask('disks/lvmthin')).toMatchObject(HELD_BACK);
    expect([lab.count(/lvm$/), statusesIn(lab)]).toEqual([2, ['timed out']]);
  });

  test('is not retried at once because a reverse proxy gave up after only 10 s', async () => {
    const lab = await openWorkers();
    Object.assign(lab, { givesUpMs: 10_000, givenUp: { ...lab.givenUp, status: 599, reason: 'Gateway Timeout' } });
    lab.hang(/disks/, 25_000);
    await lab.start({ isForReport: true }).ask('disks/zfs');
    expect(statusesIn(lab)).toEqual(['timed out']);
  });
});

test.each([{}, { hasCompanion: false }, { hasCompanion: true, isStatdCompanion: true }, { state: 'left' }])(
  'a loss that 0.6.0 has recorded with %j is retried, and heals',
  async (own) => {
    const lab = await openWorkers();
    const name = 'node-request-0a1b2c3d.json';
    const urls = [createHash('sha256').update('https://127.0.0.1:8006').digest('hex').slice(0, 16)];
    const request = { path: '/nodes/{node}/disks/lvm', params: { node: 'pve1' }, query: {}, key: '/nodes/pve1/disks/lvm' };
    const detail = {
      uptime: 691_200,
      storages: ['local-lvm'],
      what: 'LVM',
      isBounded: false,
      node: 'pve1',
      bootedAt: lab.bootedAt,
    };
    const record = { name, urls, certificates: [], state: 'failed', sentAt: lab.clock.now() - 86_400_000 };
    writeFileSync(join(lab.stateFolder, name), JSON.stringify({ ...request, ...detail, ...record, ...own }));
    expect([await lab.start().ask('disks/list'), lab.count(/lvm$/), lab.files()]).toEqual(['read', 1, []]);
  },
);

test.each([
  ['pbs', 300, HELD_BACK],
  ['pbs', 600, 'read'],
  ['nfs', 86_400, HELD_BACK],
])('a lost listing of a storage of type %s gives, after %i s: %j', async (type, seconds, outcome) => {
  const lab = await slowOnce(CONTENT, NAS);
  lab.change = ({ path }, data) => (path === '/storage' ? [{ ...NAS, type }] : data);
  lab.skip(seconds);
  expect([await lab.start().ask(CONTENT, NAS)]).toMatchObject([outcome]);
});

test.each(['backup-dir', 'local'])("a second list of backups, on %s, doesn't get the last slot", async (storage) => {
  const lab = await slowOnce(CONTENT, NAS);
  expect(await lab.start().ask(CONTENT, { storage }, { content: 'backup' })).toMatchObject({ sign: 'last slot' });
});

test("a recovery of pvestatd doesn't free the slot of a request that may wait for smartctl", async () => {
  const lab = await openWorkers();
  lab.hang(/disks|content/);
  await lab.lose(CONTENT, NAS);
  lab.skip(3_600);
  lab.stalledAt = lab.clock.now();
  await lab.lose('disks/list');
  lab.stalledAt = undefined;
  lab.skip(600);
  await lab.lose('disks/list');
  expect(lab.peak).toBe(2);
});

async function interrupted(times: number) {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs$/, 25_000);
  for (let round = 0; round < times; round += 1) {
    const { send, kill } = lab.start();
    void send('disks/zfs');
    await lab.pass(2);
    kill();
    await lab.pass(30);
  }
  return lab;
}

test('a call that uses the second slot waits for that answer, so that its client can kill it', async () => {
  const lab = await interrupted(1);
  expect(statusesIn(lab)).toEqual(['interrupted']);
  const { call, kill } = lab.start();
  await lab.run(call('get_node_status', { node: 'pve1' }));
  kill();
  expect(lab.files()).toEqual([]);
});

test('after two interruptions, only bounded requests are sent, one at a time', async () => {
  const lab = await interrupted(2);
  lab.hang(/status\/current/, 1_000);
  const statuses = [lab.start(), lab.start()].map(({ send }) => send('qemu/{vmid}/status/current', { vmid: 100 }));
  expect([await lab.run(Promise.all(statuses)), lab.peak]).toEqual([['read', 'read'], 1]);
  expect(await lab.start().ask('disks/lvm')).toMatchObject(HELD_BACK);
});

test("a listing that is too slow every day doesn't take the slot that a retry needs", async () => {
  const lab = await slowOnce();
  lab.skip(86_400);
  lab.hang(/prunebackups/, 40_000);
  const { send } = lab.start();
  const listing = send('storage/{storage}/prunebackups', { storage: 'pbs-main' });
  const [disks] = await lab.run(Promise.all([send('disks/list'), listing, lab.pass(60)]));
  expect([disks, statusesIn(lab)]).toEqual(['read', ['too slow']]);
});

test.each([
  ['disks/lvm', {}],
  [CONTENT, { storage: 'local' }],
])("a last worker that is busy when %s is lost doesn't pass for an outage that has ended", async (path, params) => {
  const lab = await openWorkers();
  lab.hang(/disks|content/);
  await lab.lose('disks/smart');
  lab.network = (job) => (job.path.endsWith('/hosts') && lab.held() === 2 ? 'silent' : 'up');
  await lab.lose(path, params);
  lab.network = () => 'up';
  lab.skip(60);
  await lab.lose(path, params);
  expect(lab.peak).toBe(2);
});

test('a listing that only waited for a worker is retried once pvedaemon answers', async () => {
  const lab = await openWorkers();
  lab.hang(/content|hosts/);
  await lab.lose(CONTENT, NAS);
  lab.recover();
  expect([await lab.start().ask(CONTENT, NAS), lab.files()]).toEqual(['read', []]);
});

test.each([
  ['another server', 'other', 1],
  ['the same server', 'nas', 0],
])('after a lost listing, a share on %s (%s) is listed through another node %i times', async (_, server, times) => {
  const lab = await slowOnce(CONTENT, NAS);
  const second = { storage: 'pbs-main', type: 'nfs', server, content: 'backup' };
  lab.change = ({ path }, data) => {
    if (path === '/storage') return [{ ...NAS, type: 'nfs', server: 'nas' }, second];
    if (path !== '/cluster/resources') return data;
    return data.map((row) => (row.storage === second.storage ? { ...row, plugintype: 'nfs' } : row));
  };
  await lab.run(lab.start().call('list_storage_content', { storage: second.storage, node: 'pve1', content: 'backup' }));
  expect([lab.count(/pve1.*content/), lab.count(/pve2.*content/)]).toEqual([1, times]);
});
