import { expect, test } from 'vitest';
import { NOW, task } from '../../../test/support/health-facts.ts';
import { historyOf } from '../../../test/support/last-runs.ts';
import type { TaskState } from '../../pve/tasks/read-tasks.ts';
import { DAY } from '../../util/time/durations.ts';
import { jobBackupEvents } from './backup-events.ts';

const SPAN = { from: NOW - 7 * DAY, to: NOW };

function run(daysAgo: number, length: string | undefined, state: TaskState = 'ok', vmid = 201) {
  const texts = ['Starting Backup of VM 200 (qemu)', 'Finished Backup of VM 200 (05:00:00)', 'Starting Backup of VM 201 (lxc)'];
  if (length !== undefined) texts.push(`Finished Backup of VM 201 (${length})`);
  return runsIn(texts, { start: NOW - daysAgo * DAY, state }, vmid);
}

function runsIn(texts, more, vmid = 201) {
  return historyOf([task('vzdump', { ...more, log: texts.map((text) => `INFO: ${text}`) })]).byGuest.get(vmid) ?? [];
}

const eventsOf = (results, running) => jobBackupEvents({ results, running, deletions: [] }, 201, SPAN);

test("a guest's backups stand once, at the longest, with its own length", () => {
  const backups = [run(1, '00:01:00'), run(2, '01:30:05'), run(3, '00:00:40')].flat();
  expect(backups.map(({ log }) => log.took)).toEqual([60, 5_405, 40]);
  expect(eventsOf(backups)).toMatchObject([
    { time: NOW - 2 * DAY, level: 'info', vmid: 201, what: expect.stringMatching(/3 times.*1\.5 h/) },
  ]);
});

test("a job that doesn't include the guest is no event", () => {
  expect(run(1, '00:01:00', 'ok', 202)).toEqual([]);
});

test('an unfinished backup is an error only if its job has ended', () => {
  const backups = [run(1, undefined, 'running'), run(2, undefined, 'unknown')].flat();
  expect(eventsOf(backups, task('vzdump')).map(({ level }) => level)).toEqual(['info', 'error']);
});

test.each(['guest is online again', 'resuming VM again'])('a backup says how long it took the guest offline: %s', (words) => {
  const texts = ['Starting Backup of VM 201 (lxc)', `${words} after 420 seconds`, 'Finished Backup of VM 201 (00:20:00)'];
  expect(eventsOf(runsIn(texts, { start: NOW - DAY }))[0].what.match(/\d+ min/g)).toEqual(['20 min', '7 min']);
});
