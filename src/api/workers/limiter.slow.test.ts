import { readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { openWorkers } from '../../../test/support/node-workers.ts';

const AGENT = 'qemu/{vmid}/agent/get-osinfo';
const HELD_BACK = { kind: 'timeout', isUnsent: true };

test('requests without a bound go one at a time, from all processes together', async () => {
  const lab = await openWorkers();
  lab.hang(/disks/, 1_000);
  const all = [lab.start(), lab.start({ role: 'auditor' })].flatMap(({ send }) => [send('disks/lvm'), send('disks/zfs')]);
  expect(await lab.run(Promise.all(all))).toEqual(['read', 'read', 'read', 'read']);
  expect([lab.peak, lab.files()]).toEqual([1, []]);
});

test('bounded requests go two at a time, from all processes together', async () => {
  const lab = await openWorkers();
  lab.hang(/agent/, 3_000);
  await lab.run(Promise.all([lab.start(), lab.start(), lab.start()].map(({ send }) => send(AGENT, { vmid: 100 }))));
  expect([lab.peak, lab.count(/agent/)]).toEqual([2, 3]);
});

test('a bounded request is never counted as lost', async () => {
  const lab = await openWorkers();
  lab.hang(/agent/, 40_000);
  await lab.start().ask(AGENT, { vmid: 100 });
  await lab.pass(25);
  expect(lab.files()).toEqual([]);
});

test('a request that hangs holds up no other node', async () => {
  const lab = await openWorkers();
  lab.hang(/disks/);
  const { ask } = lab.start();
  await ask('disks/lvm');
  expect(await ask('disks/zfs')).toMatchObject(HELD_BACK);
  expect(await ask('disks/lvm', { node: 'pve2' })).toBe('read');
});

test('a late answer frees the slot, and closing waits for it', async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/lvm$/, 25_000);
  const { ask, runtime } = lab.start();
  expect(await ask('disks/lvm')).toMatchObject({ kind: 'timeout', isUnsent: false });
  expect(lab.files()).toHaveLength(1);
  await lab.run(runtime.close());
  expect([lab.held(), lab.files()]).toEqual([0, []]);
});

test('a disk that spins up costs only its own data', async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/zfs$/, 12_000);
  const { send } = lab.start();
  expect(await lab.run(Promise.all([send('disks/zfs'), send('disks/lvm')]))).toMatchObject([{ kind: 'timeout' }, 'read']);
});

test('with both slots lost, nothing that can block is sent, however much time passes', async () => {
  const lab = await openWorkers();
  lab.hang(/disks/);
  for (const path of ['disks/lvm', 'disks/zfs']) await Promise.all([lab.start().ask(path), lab.pass(35)]);
  lab.skip(86_400);
  const { ask } = lab.start();
  for (const path of ['storage', 'services', 'ceph/osd']) expect(await ask(path)).toMatchObject(HELD_BACK);
  expect(await ask(AGENT, { vmid: 100 })).toMatchObject(HELD_BACK);
  expect(await ask('dns')).toBe('read');
  expect(lab.held()).toBe(2);
});

describe('a lost request', () => {
  async function lost(settings = {}) {
    const lab = await openWorkers();
    lab.hang(/disks\/lvm/);
    const client = lab.start(settings);
    await client.ask('disks/lvm');
    await lab.pass(25);
    return { lab, ...client };
  }

  test('counts for a process that uses another URL, but not on another machine with the same name', async () => {
    const { lab } = await lost();
    expect(await lab.start({ url: 'https://127.0.0.2:8006' }).ask('disks/lvm')).toMatchObject(HELD_BACK);
    lab.recover();
    lab.bootedAt -= 60_000;
    expect(await lab.start({ url: 'https://127.0.0.2:8006' }).ask('disks/lvm')).toBe('read');
    expect(lab.files()).toHaveLength(1);
  });

  test.each([undefined, join(import.meta.filename, 'state')])(
    'is remembered by its process if the folder is %s',
    async (stateFolder) => {
      const { lab, ask } = await lost({ stateFolder });
      expect([await ask('disks/lvmthin'), await ask('disks/zfs')]).toMatchObject([HELD_BACK, 'read']);
      expect([lab.held(), lab.files()]).toEqual([1, []]);
    },
  );

  test('leaves no secret in its file', async () => {
    const { lab } = await lost();
    expect(readFileSync(lab.files()[0], 'utf8')).not.toContain(lab.demo.token('full').secret);
  });
});

describe('a healthy node is read again, without an alarm', () => {
  async function expectHealthy(lab) {
    const { ask, call } = lab.start();
    expect([await ask('disks/zfs'), await ask('disks/lvmthin')]).toEqual(['read', 'read']);
    expect((await lab.run(call('check_health', { check: 'N19' }))).structured.findings).toEqual([]);
    expect(lab.files()).toEqual([]);
  }

  test('after a process was killed with both slots in use', async () => {
    const lab = await openWorkers();
    lab.hang(/disks|agent/, 2_000);
    const { send } = lab.start();
    const busy = Promise.all([send('disks/lvm'), send('disks/list'), send(AGENT, { vmid: 100 })]);
    await lab.pass(1);
    const left = lab.files().map((file) => [file, readFileSync(file)] as const);
    expect(left).toHaveLength(2);
    await lab.run(busy);
    for (const [file, text] of left) {
      writeFileSync(file, text);
      utimesSync(file, 0, lab.clock.now() / 1000);
    }
    await expectHealthy(lab);
  });

  test.each(['reset', 'silent'] as const)('after the connection was %s under a request', async (fate) => {
    const lab = await openWorkers();
    lab.network = () => (lab.count(/disks/) > 0 ? fate : 'up');
    const { ask } = lab.start();
    for (const path of ['disks/lvm', 'disks/zfs', 'disks/lvm']) await Promise.all([ask(path), lab.pass(60)]);
    expect(lab.count(/disks/)).toBe(1);
    lab.network = () => 'up';
    await expectHealthy(lab);
  });

  test('beside a damaged file', async () => {
    const lab = await openWorkers();
    writeFileSync(join(lab.stateFolder, 'node-request-00.json'), '{"sent');
    expect(await lab.start().ask('disks/lvm')).toBe('read');
  });
});

test.each([
  [1, 'read'],
  [9, expect.objectContaining(HELD_BACK)],
])('a request whose connection breaks %i times is sent twice', async (times, outcome) => {
  const lab = await openWorkers();
  lab.network = ({ path }) => (path.includes('/disks/') && lab.count(/disks/) <= times ? 'reset' : 'up');
  expect(await lab.start().ask('disks/lvm')).toEqual(outcome);
  expect(lab.count(/disks/)).toBe(2);
});

test.each([
  [596, 'status code 596'],
  [596, ''],
  [599, 'Too many redirections'],
  [504, 'Gateway Timeout'],
  [500, 'Internal Server Error'],
])('a hang costs one worker if a reverse proxy reports it as %i "%s"', async (status, reason) => {
  const lab = await openWorkers();
  lab.givenUp = { ...lab.givenUp, status, reason };
  lab.hang(/disks/);
  for (let round = 0; round < 3; round += 1) await lab.run(Promise.all([lab.start().send('disks/zfs'), lab.pass(35)]));
  expect(lab.held()).toBe(1);
});

describe('a health check finds a failing disk', () => {
  test.each([
    ['a listing takes 25 s', /content|prunebackups/, 25_000],
    ['the state of the storages takes 25 s', /storage$/, 25_000],
    ['the agents are silent and the lists of pools are slow', /agent|disks\/(?:lvm|zfs$)/, 3_000],
    ['its time runs out while other disks spin up', /smart/, 8_000],
  ])('although %s', async (_, slow, ms) => {
    const lab = await openWorkers();
    lab.takes = ({ node, path }) => {
      if (node !== 'pve1') return 0;
      if (slow.test(path)) return ms;
      return path.includes('/disks/') ? 100 : 0;
    };
    const pending = { id: '197', name: 'Current_Pending_Sector', value: 100, threshold: 0, fail: '-', raw: '800' };
    lab.change = ({ path, query }, data) => {
      if (path.endsWith('/disks/list')) return [...'abcdef'].map((letter) => ({ devpath: `/dev/sd${letter}`, type: 'hdd' }));
      if (!path.endsWith('/smart')) return data;
      return { type: 'ata', health: query.disk === '/dev/sda' ? 'FAILED' : 'PASSED', attributes: [pending] };
    };
    const { structured } = await lab.run(lab.start().call('check_health', { node: 'pve1' }));
    expect(structured.findings.map(({ id }) => id)).toEqual(expect.arrayContaining(['PVE-D01', 'PVE-D06']));
  });
});

test.each([
  ['disks/smart', (index: number) => [{}, { disk: `/dev/sd${index}` }]],
  ['lxc/{vmid}/interfaces', (index: number) => [{ vmid: 200 + index }]],
])("many requests for %s don't crowd out the storages", async (path, argumentsOf) => {
  const lab = await openWorkers();
  lab.hang(/smart|lxc/, 1_000);
  const { send, ask } = lab.start();
  for (let index = 0; index < 30; index += 1) void send(path, ...argumentsOf(index));
  await lab.pass(1);
  expect(await ask('storage')).toBe('read');
  expect(lab.count(/smart|lxc/)).toBeLessThan(10);
});

test('a claim gives way to a process that has taken the slot at the same moment', async () => {
  const lab = await openWorkers();
  const { session, ask } = lab.start();
  const { add } = session.ledger;
  vi.spyOn(session.ledger, 'add').mockImplementationOnce((node, detail) => {
    add(node, { what: 'ZFS' });
    return add(node, detail);
  });
  expect(await ask('disks/lvm')).toMatchObject(HELD_BACK);
});

test('a request that is never sent gives its slot back', async () => {
  const lab = await openWorkers();
  const { runtime, ask } = lab.start();
  await lab.run(runtime.close());
  expect([await ask(AGENT, { vmid: 100 }), lab.files()]).toMatchObject([{ kind: 'cancelled' }, []]);
});

test("a reverse proxy's late 500 for a retry doesn't show that the first request has ended", async () => {
  const lab = await openWorkers();
  lab.givenUp = { ...lab.givenUp, status: 500, reason: 'Internal Server Error' };
  lab.hang(/disks/);
  lab.network = ({ path }) => (path.includes('/disks/') && lab.count(/disks/) === 1 ? 'reset' : 'up');
  await lab.run(Promise.all([lab.start().send('disks/zfs'), lab.pass(35)]));
  expect([lab.held(), lab.files().length]).toEqual([2, 2]);
});

test('closing leaves no file for requests that are still queued', async () => {
  const lab = await openWorkers();
  const { runtime, send, ask } = lab.start();
  await ask('services');
  lab.hang(/dns|hosts|netstat/, 8_000);
  for (const path of ['dns', 'hosts', 'netstat']) void send(path);
  await lab.pass(1);
  for (const path of ['disks/zfs', 'disks/lvm']) void send(path);
  await lab.pass(1);
  expect(lab.files()).toHaveLength(1);
  await lab.run(Promise.all([runtime.close(), lab.pass(1)]));
  expect([lab.files(), lab.count(/disks/)]).toEqual([[], 0]);
});

test('a request that follows from an answer goes before those of a later rank', async () => {
  const lab = await openWorkers();
  lab.takes = ({ path }) => (path.endsWith('pve1/storage') ? 25_000 : 100);
  const { send } = lab.start();
  const pool = send('disks/zfs').then(() => send('disks/zfs/{name}', { name: 'tank' }));
  void send('storage');
  expect(await lab.run(pool)).toBe('read');
});

test('a request that was queued when another got lost is judged again', async () => {
  const lab = await openWorkers();
  lab.hang(/disks/);
  const { send, ask } = lab.start({ isForReport: true });
  void send('disks/lvm');
  await lab.pass(25);
  expect([await ask('disks/lvmthin'), lab.held()]).toMatchObject([HELD_BACK, 1]);
});

test('a bounded request that was queued when the second slot got lost is not sent', async () => {
  const lab = await openWorkers();
  const { session, ask, send } = lab.start();
  const slots = [0, 1].map(() => session.ledger.add('pve1', { what: 'ZFS' }));
  const queued = send(AGENT, { vmid: 100 });
  await lab.pass(1);
  for (const slot of slots) slot.end('failed');
  expect([await lab.run(queued), await ask('dns'), lab.count(/agent/)]).toMatchObject([HELD_BACK, 'read', 0]);
});

test('the request ahead becomes overdue even if the date is set back', async () => {
  const lab = await openWorkers();
  lab.hang(/disks\/lvm$/, 25_000);
  const { send, ask } = lab.start();
  void send('disks/lvm');
  await lab.pass(1);
  lab.skip(-3_600);
  expect(await ask('disks/zfs')).toMatchObject(HELD_BACK);
});

test('closing leaves no file for a bounded request that is under way', async () => {
  const lab = await openWorkers();
  lab.hang(/agent/, 3_000);
  const { runtime, send } = lab.start();
  void send(AGENT, { vmid: 100 });
  await lab.pass(1);
  await runtime.close();
  expect([lab.held(), lab.files()]).toEqual([1, []]);
});
