import { expect, test } from 'vitest';
import { HomeLab, NOW } from '../../../test/support/home-lab.ts';
import { AGENT, openWithVm, type Scene, VMID } from '../../../test/support/locked-vm.ts';
import { createCall } from '../api/call.ts';
import { readAgentState } from './read-agent.ts';

test.each<[Scene, boolean]>([
  [{ lock: 'backup', task: 'vzdump:' }, false],
  [{ lock: 'backup', task: `vzdump:${VMID}` }, false],
  [{ lock: 'snapshot', task: `qmsnapshot:${VMID}` }, false],
  [{ task: `qmclone:${VMID}` }, false],
  [{ task: 'vzdump:' }, true],
  [{ lock: 'backup' }, true],
  [{ lock: 'backup', task: 'vzdump:', node: 'pve2' }, true],
  [{ lock: 'backup', task: 'vzdump:999' }, true],
  [{ lock: 'snapshot', task: 'vzdump:' }, true],
  [{ lock: 'backup', task: `vncproxy:${VMID}` }, true],
])('with %j, the agent is asked: %s', async (scene, isAsked) => {
  const { lab } = await openWithVm(scene);
  await lab.run(lab.start().call('get_guest_network', { vmid: VMID }));
  expect(lab.count(AGENT) > 0).toBe(isAsked);
});

test.each([
  ['backup', false],
  [undefined, true],
])("if the tasks can't be read, the lock decides: %s", async (lock, isAsked) => {
  const { lab } = await openWithVm({ lock });
  const { change } = lab;
  lab.change = (job, data) => (job.path === '/cluster/tasks' ? new Error('broken') : change(job, data));
  await lab.run(lab.start().call('get_guest_network', { vmid: VMID }));
  expect(lab.count(AGENT) > 0).toBe(isAsked);
});

test('a backup that begins during a call is noticed', async () => {
  const scene: Scene = { task: 'vzdump:' };
  const { lab } = await openWithVm(scene);
  const call = createCall(lab.start().session);
  const ask = () => lab.run(readAgentState(call, lab.demo.world.guests.get(VMID)));
  expect((await ask()).agent).toBe('answers');
  scene.lock = 'backup';
  await lab.run(lab.pass(3));
  expect((await ask()).agent).toBe('spared');
});

function labWithReplication(state: object) {
  const lab = new HomeLab();
  lab.nodes = ['pve1', 'pve2'];
  lab.addGuest(100);
  lab.responses['/cluster/replication'] = [{ id: '100-0', guest: 100, target: 'pve2' }];
  lab.responses['/nodes/{node}/replication'] = [{ id: '100-0', guest: 100, target: 'pve2', ...state }];
  const wasSent = async (part: string) =>
    (await lab.ask('get_guest_network', { vmid: 100 })).sent.some(({ path }) => path.includes(part));
  return { lab, wasSent };
}

test.each([
  ['has just begun', { pid: 7, last_try: NOW - 5 }, false],
  ['has been copying for an hour', { pid: 7, last_try: NOW - 3_600 }, true],
  ['has just ended', { last_try: NOW - 5 }, true],
  ['of another VM has just begun', { guest: 101, pid: 7, last_try: NOW - 5 }, true],
])('a replication %s', async (_, state, isAsked) => {
  expect(await labWithReplication(state).wasSent('/agent/')).toBe(isAsked);
});

test("the agent is asked if the replications can't be read", async () => {
  const { lab, wasSent } = labWithReplication({ pid: 7, last_try: NOW - 5 });
  lab.fails = ({ path }) => (path === '/nodes/pve1/replication' ? { status: 500, reason: 'broken' } : undefined);
  expect(await wasSent('/agent/')).toBe(true);
});

test("without quorum, the node isn't asked for its replications, which would wait for a lock", async () => {
  const { lab, wasSent } = labWithReplication({});
  lab.responses['/cluster/ha/status/current'] = [{ type: 'quorum', id: 'quorum', quorate: 0 }];
  expect([await wasSent('/pve1/replication'), await wasSent('/agent/')]).toEqual([false, true]);
});
