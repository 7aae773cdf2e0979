/** A slow VM costs only the findings that need its own status or agent. */
import { expect, test } from 'vitest';
import { innocentLab } from './innocent-labs.ts';
import { alarmsOf, missedAlarms, silenceAgents, slowDown, slowLab } from './slow-lab.ts';

const STATUS = /\d\/status\/current/;
const checksOf = (answer) => alarmsOf(answer).map(({ check }) => check);

test.each([
  ['five silent agents', {}, (lab) => silenceAgents(lab, 5)],
  ['agents that use up the call', {}, (lab) => slowDown(lab, /\/agent\//, 900)],
  ['one stuck VM', {}, (lab) => slowDown(lab, STATUS, 9_000, 1)],
  ['stuck VMs', {}, (lab) => slowDown(lab, STATUS, 8_000, 6)],
  ['silent agents in a deep check', { deep: true }, (lab) => silenceAgents(lab, 20)],
])('%s: the other alarms are found', async (slowness, args, plant) => {
  const lab = slowLab();
  plant(lab);
  expect(missedAlarms(await lab.ask('check_health', args), 'check_health', slowness)).toEqual([]);
});

test('silent agents wait for the statuses of busy VMs', async () => {
  const lab = slowLab();
  for (const guest of lab.guests) guest.agent = 'silent';
  lab.guests.at(-1).live = { qmpstatus: 'io-error' };
  slowDown(lab, /\/agent\//, 3_000);
  slowDown(lab, STATUS, 400);
  expect(checksOf(await lab.ask('get_cluster_overview'))).toContain('PVE-G02');
});

test('a slow status is waited for if only it shows that the guest is down', async () => {
  const lab = slowLab();
  lab.guests[1].row = { status: 'unknown' };
  slowDown(lab, /101\/status\/current/, 5_000);
  expect(checksOf(await lab.ask('get_cluster_overview'))).toContain('PVE-G37');
});

test("silent agents don't keep a backup server from being recognised", async () => {
  const lab = innocentLab('a backup server in a VM that leaves out its datastore');
  for (let vmid = 110; vmid < 118; vmid += 1) lab.addGuest(vmid);
  silenceAgents(lab, 8);
  expect(checksOf(await lab.ask('get_cluster_overview'))).toEqual([]);
});

test.each(['get_guest', 'check_health'])("%s judges a stuck VM's configuration", async (tool) => {
  const lab = slowLab();
  slowDown(lab, STATUS, 25_000);
  slowDown(lab, /\/agent\//, 3_000);
  lab.guests[2].agent = 'silent';
  expect((await lab.ask(tool, { vmid: 102 })).text).toContain('PVE-G30');
});

test("a VM that uses up the call keeps its own findings, its pool's and its node's, and the answer is marked as partial", async () => {
  const lab = slowLab();
  slowDown(lab, /102\/(?:status|agent)/, 6_000);
  const answer = await lab.ask('check_health', { vmid: 102 });
  expect(checksOf(answer)).toEqual(['PVE-D03', 'PVE-N18', 'PVE-G30']);
  expect(answer.viewData.problems).toContainEqual(expect.objectContaining({ kind: 'timeout' }));
});

// Vitest fails the run if a read that nobody awaits any more is rejected.
test.each(['/pending', '/agent/info'])('a call that is cancelled during %s leaves no unhandled rejection', async (ending) => {
  const lab = slowLab();
  const controller = new AbortController();
  lab.takes = ({ path }) => {
    if (path.endsWith(`110${ending}`)) controller.abort();
    return 30;
  };
  expect((await lab.ask('check_health', {}, { signal: controller.signal })).isError).toBe(true);
});

test("a read that waits behind stuck VMs doesn't put off giving up on them", async () => {
  const lab = slowLab();
  slowDown(lab, STATUS, 8_000, 6);
  const { ms: simulatedMs } = await lab.ask('get_cluster_overview');
  expect(simulatedMs).toBeLessThan(10_000);
});
