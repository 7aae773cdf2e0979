import { expect, test } from 'vitest';
import { AGENT, openWithVm, type Scene, VMID } from '../../../test/support/locked-vm.ts';

const isFull = ({ check, vmid }) => check === 'PVE-G28' && vmid === VMID;

test.each([
  ['get_guest', { vmid: VMID }],
  ['check_health', { vmid: VMID }],
  ['list_guests', { fields: ['vmid', 'ip', 'os'] }],
  ['search_inventory', { query: 'debian', deep: true }],
])('%s says that it left the agent alone', async (tool, args) => {
  const { lab } = await openWithVm({ lock: 'backup', task: 'vzdump:' });
  const { structured } = await lab.run(lab.start().call(tool, args));
  expect(lab.count(AGENT)).toBe(0);
  expect(JSON.stringify(structured)).toContain('not asked during');
});

test('a backup is no news, and what the agent showed earlier stays open', async () => {
  const scene: Scene = {};
  const { report } = await openWithVm(scene);
  const before = await report();
  Object.assign(scene, { lock: 'backup', task: `vzdump:${VMID}` });
  const during = await report(before.saved);
  expect(during.saved.carried.some(isFull)).toBe(true);
  expect(during.isNews, during.text).toBe(false);
});

test('a report tries again at its end', async () => {
  const scene: Scene = { lock: 'backup', task: 'vzdump:' };
  const { lab, report } = await openWithVm(scene);
  lab.hang(/disks\/smart/, 8_000);
  let askedMeanwhile: number | undefined;
  lab.clock.after(10_000, () => {
    askedMeanwhile = lab.count(AGENT);
    scene.lock = undefined;
  });
  expect((await report()).saved.findings.some(isFull)).toBe(true);
  expect(askedMeanwhile).toBe(0);
});

test('a report notices a backup that begins after it has read the configuration', async () => {
  const scene: Scene = {};
  const { lab, report } = await openWithVm(scene);
  lab.takes = ({ path }) => (path.endsWith(`/${VMID}/snapshot`) ? 8_000 : 0);
  lab.clock.after(4_000, () => Object.assign(scene, { lock: 'backup', task: 'vzdump:' }));
  await report();
  expect(lab.count(AGENT)).toBe(0);
});
