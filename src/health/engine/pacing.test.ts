import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { paced } from './pacing.ts';

const clock = createSimulatedClock(Date.UTC(2026, 10, 30));

/** Returns a paced call on a node whose storage `dead` never answers, and whose other reads take `ms`. */
function onNode(patient: boolean, ms: number) {
  const sent: unknown[] = [];
  const call = stubCall(
    (path, { storage, vmid }) => {
      sent.push(storage ?? vmid);
      if (storage === 'dead') call.session.ledger.add('n1', { path });
      return new Promise((resolve) => storage === 'dead' || clock.after(ms, () => resolve([])));
    },
    undefined,
    clock,
  );
  const { get } = paced(call, patient);
  const outcome = (read: Promise<unknown>) =>
    read.then(
      () => 'read',
      ({ kind }) => kind,
    );
  return {
    sent,
    list: (storage: string) => outcome(get('/nodes/{node}/storage/{storage}/content', { node: 'n1', storage })),
    status: () => outcome(get('/nodes/{node}/status', { node: 'n1' })),
    vmStatus: (vmid: number) => outcome(get('/nodes/{node}/qemu/{vmid}/status/current', { node: 'n1', vmid })),
    ping: (vmid: number) => outcome(get('/nodes/{node}/qemu/{vmid}/agent/info', { node: 'n1', vmid })),
  };
}

test('a dead storage is asked once, given up on, and holds up no other', async () => {
  const { sent, list } = onNode(false, 20);
  const outcomes = Promise.all(['dead', 'dead', 'local', 'nas'].map(list));
  await clock.sleep(8_000);
  expect(await outcomes).toEqual(['timeout', 'timeout', 'read', 'read']);
  expect(sent).toEqual(['dead', 'local', 'nas']);
});

test('a slow read is waited for if nothing hangs, or if it could show that its node is silent', async () => {
  const [alone, beside] = [onNode(false, 9_000), onNode(false, 9_000)];
  const outcomes = Promise.all([alone.status(), beside.list('dead'), beside.status()]);
  await clock.sleep(10_000);
  expect(await outcomes).toEqual(['read', 'timeout', 'read']);
});

test('a storage that only waits for its slot is not given up on', async () => {
  const outcome = onNode(false, 12_000).list('local');
  await clock.sleep(13_000);
  expect(await outcome).toBe('read');
});

test('agents that are merely many are all read, however long that takes', async () => {
  const { ping } = onNode(false, 600);
  const outcomes = Promise.all(Array.from({ length: 40 }, (_, i) => ping(100 + i)));
  await clock.sleep(13_000);
  expect(new Set(await outcomes)).toEqual(new Set(['read']));
});

test.each([
  [false, 4],
  [true, 12],
])('of 12 agents that take 3 s each, patient=%s reads %i', async (patient, read) => {
  const { ping } = onNode(patient, 3_000);
  const outcomes = Promise.all(Array.from({ length: 12 }, (_, i) => ping(100 + i)));
  await clock.sleep(19_000);
  expect((await outcomes).filter((outcome) => outcome === 'read')).toHaveLength(read);
});

test("frozen VMs leave one of their node's three workers free", async () => {
  const { sent, vmStatus } = onNode(false, 3_000);
  const outcomes = Promise.all([100, 101, 102].map(vmStatus));
  await clock.sleep(2_000);
  expect(sent).toEqual([100, 101]);
  await clock.sleep(5_000);
  expect(await outcomes).toEqual(['read', 'read', 'read']);
});

test.each([
  [1, 'qemu/{vmid}/pending', 3],
  [2, 'qemu/{vmid}/pending', 6],
  [2, 'qemu/{vmid}/status/current', 2],
  [2, 'lxc/{vmid}/status/current', 3],
])('at width %i, %s is read for %i guests of a node at a time', async (width, path, expected) => {
  let open = 0;
  const call = stubCall(() => new Promise(() => (open += 1)), undefined, clock);
  const { get } = paced({ ...call, session: { ...call.session, widthOf: () => width } }, true);
  for (let vmid = 100; vmid < 110; vmid += 1) get(`/nodes/{node}/${path}`, { node: 'n1', vmid });
  await new Promise(setImmediate);
  expect(open).toBe(expected);
});
