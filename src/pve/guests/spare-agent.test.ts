import { expect, test } from 'vitest';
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
