import { expect, test } from 'vitest';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { openFailureLines, openFailureTasks } from './open-failures.ts';

const NOW = 10 * DAY;
const THEN = NOW - 5 * HOUR;
const task = (type, state, start = THEN, node = 'a') => ({ upid: type, id: '100', type, state, node, start, end: start + 20 });
const reviewWith = (more) => ({ guest: { vmid: 100 }, nowMs: NOW * 1000, details: {}, taskCauses: new Map(), ...more });
const warned = (warning) => ({ taskCauses: new Map([['qmstart', warning]]) });

test.each([
  ['a failed console', task('vncproxy', 'failed'), {}, true],
  ['one of two days ago', task('vncproxy', 'failed', NOW - 2 * DAY), {}, false],
  ['one that is open', task('vncproxy', 'running'), {}, false],
  ['a warning about a failed step', task('qmstart', 'warning'), warned('hookscript error for 100 on post-start'), true],
  ['a warning that is advice', task('qmstart', 'warning'), warned('no efidisk configured!'), false],
  ["a migration's start", task('qmstart', 'failed', THEN + 2, 'b'), { details: { tasks: [task('qmigrate', 'failed')] } }, false],
])('%s', (_, one, more, isOpen) => {
  expect(openFailureTasks(reviewWith({ unresolvedTasks: [one], ...more }))).toEqual(isOpen ? [one] : []);
});

const REPLICATION = { example: '100-0: got unexpected replication job error - timeout' };
const OF_TASK = { isOfTask: true };
const synced = (id, lastSync) => ({ replication: [{ job: { id }, state: { lastSync } }] });
const snapshotThen = (type, state) => ({ tasks: [task(type, state, NOW - HOUR), task('qmsnapshot', 'ok')] });
const backedUp = (time) => ({ backups: { storages: [{ newest: { time } }] } });

test.each([
  ['an error', {}, {}, true],
  ["its storage's error", { vmids: [] }, {}, false],
  ['a warning that reports a failure', { level: 'warning' }, {}, true],
  ['a warning that reports none', { level: 'warning', example: 'lock for VM 100: timeout, retrying' }, {}, false],
  ['a replication that has synced since', REPLICATION, synced('100-0', NOW), false],
  ["one that hasn't", REPLICATION, synced('100-0', THEN - HOUR), true],
  ['one whose sibling has', REPLICATION, synced('100-1', NOW), true],
  ["a snapshot's error before a good snapshot", OF_TASK, snapshotThen('qmsnapshot', 'ok'), false],
  ['before a failed one', OF_TASK, snapshotThen('qmsnapshot', 'failed'), true],
  ['before another kind of task', OF_TASK, snapshotThen('qmresize', 'ok'), true],
  ["a backup job's error before a newer backup", OF_TASK, backedUp(NOW), false],
  ['in the newest backup', OF_TASK, backedUp(THEN), true],
  ["the job's closing line", { ...OF_TASK, example: 'Backup job finished with errors' }, backedUp(THEN), false],
  ['an error of no task before a newer backup', {}, backedUp(NOW), true],
])('the journal: %s', (_, more, details, isOpen) => {
  const line = { level: 'error', vmids: [100], example: 'VM 100 qmp command failed - got timeout', last: THEN + 10, ...more };
  expect(openFailureLines(reviewWith({ journal: { own: [line] }, details }))).toEqual(isOpen ? [line] : []);
});
