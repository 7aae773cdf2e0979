/** A failure that comes every night is no alarm, but its guest gets no all-clear either. */

import { giveJournal } from 'fake-proxmox/world/journal.ts';
import { expect, onTestFinished, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { openHarness } from '../../support/harness.ts';
import { headlineOf, openingOf, sublineOf } from '../../support/read-answer.ts';

const HOUR = 3_600;
const vmid = 203;
const hourly = Array.from({ length: 130 }, (_, hours) => [hours * HOUR + 60, 'systemd[1]: Started cron.service.']);
const kills = [5, 29, 53, 77, 101].flatMap((hours) => [
  [
    hours * HOUR,
    `kernel: oom-kill:constraint=CONSTRAINT_MEMCG,oom_memcg=/lxc/${vmid},task_memcg=/lxc/${vmid}/ns,task=ftl,pid=41`,
  ],
  [hours * HOUR, 'kernel: Memory cgroup out of memory: Killed process 41 (ftl) total-vm:2137640kB', 3],
]);
const DISK_ERROR = [2 * HOUR, 'kernel: I/O error, dev sdz, sector 2048 op 0x0:(READ) flags 0x0 phys_seg 2 prio class 0', 3];

/** The demo's other faults are accepted. */
async function ask(tool, lines, isAccepted = false, args = { vmid }) {
  const ignore = healthChecks.filter(({ id }) => isAccepted || id !== 'PVE-N18').map(({ id }) => ({ id, reason: 'known' }));
  const h = await openHarness({ role: 'logs', frozenClock: true, settings: { health: { ignore, thresholds: {} } } });
  onTestFinished(() => h.close());
  giveJournal(
    h.demo.world,
    'pve1',
    [...hourly, ...lines].sort(([a], [b]) => b - a),
  );
  return (await h.call(tool, args)).text;
}

test.each(['get_guest', 'check_health'])('%s leads with it, unless it is accepted', async (tool) => {
  const text = await ask(tool, kills);
  expect(headlineOf(text)).toMatch(/killed/);
  expect(text).not.toMatch(/No (other )?problems/);
  expect(text).not.toMatch(/^(warning|critical)\t/m);
  expect(openingOf(await ask(tool, kills, true))).toMatch(/No (other )?problems/);
});

test("the guest's timeline leads with it, and then names its node's fault", async () => {
  const text = await ask('get_incident_timeline', [...kills, DISK_ERROR]);
  expect([headlineOf(text), sublineOf(text)]).toEqual([expect.stringContaining('(ftl)'), expect.stringContaining('sdz')]);
  expect(headlineOf(await ask('get_incident_timeline', [DISK_ERROR]))).toContain('sdz');
});

test("it leads even if its node's fault came at the same time", async () => {
  const text = await ask('get_incident_timeline', [...kills.slice(0, 2), DISK_ERROR.with(0, 5 * HOUR + 60)]);
  expect([headlineOf(text), sublineOf(text)]).toEqual([expect.stringContaining('(ftl)'), expect.stringContaining('sdz')]);
});

test("it doesn't lead its node's health", async () => {
  expect(headlineOf(await ask('check_health', kills, false, { node: 'pve1' }))).toMatch(/No problems/);
});
