import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { findingsOf, gradesOf } from '../../../test/support/findings-of.ts';
import { DAY, type GivenFacts, guest, job, NOW, node, replication, task } from '../../../test/support/health-facts.ts';
import { historyOf, lastRunWith } from '../../../test/support/last-runs.ts';
import { problemsIn } from '../../findings/causes.ts';

const failed = (type: string, id = '100', status = 'timeout') =>
  task(type, { id, status, state: 'failed', upid: `${type} ${id}` });
const later = (type: string) => task(type, { id: '100', start: NOW });
const interrupted = failed('qmrestore', '100', 'received interrupt');
const stopAll = (after: number) => task('stopall', { start: (interrupted.end ?? 0) + after, end: NOW + after });
const backup = failed('vzdump');
const failing = { job: job('a'), last: backup, count: 1, since: NOW, guests: [], isWhole: true };

test.each<[string, GivenFacts, string]>([
  ['a start, and the guest is still off', { ended: [failed('qmstart')], guests: [guest(100, { status: 'stopped' })] }, 'warning'],
  ['a start, but the guest runs now', { ended: [failed('qmstart')], guests: [guest(100)] }, 'info'],
  ['a shutdown, and the guest still runs', { ended: [failed('qmshutdown')], guests: [guest(100)] }, 'warning'],
  ['a shutdown that a stop followed', { ended: [failed('qmshutdown')], latestTasks: [later('qmstop')] }, 'info'],
  ['a start that HA was asked for again', { ended: [failed('qmstart')], latestTasks: [later('hastart')] }, 'warning'],
  ['a guest that was removed', { ended: [failed('qmstart')], latestTasks: [later('qmdestroy')], allGuests: [] }, 'info'],
  ['a clone that its user stopped', { ended: [failed('qmclone', '100', 'interrupted by signal')] }, 'info'],
  ['a restore that a shutdown cut off', { ended: [interrupted], latestTasks: [stopAll(0)] }, 'warning'],
  ['a restore that was stopped hours before a shutdown', { ended: [interrupted], latestTasks: [stopAll(9_000)] }, 'info'],
  ['a download', { ended: [failed('download', 'debian.iso')] }, 'info'],
  ['a backup that was repeated', { ended: [backup], latestTasks: [later('vzdump')], lastRuns: historyOf([]) }, 'info'],
])('a failed task: %s', (_, given, severity) => {
  expect(gradesOf('T01', given)).toEqual([severity]);
});

test('what succeeded later is no part of the alarm', () => {
  const given = { ended: [failed('qmstart'), failed('qmigrate', '101')], latestTasks: [later('qmstart')] };
  expect(findingsOf('T01', given)).toMatchObject([
    { severity: 'warning', evidence: 'qmigrate 101 (timeout)' },
    { severity: 'info', evidence: 'qmstart 100 (succeeded later; timeout)' },
  ]);
});

test('a failed start shares the row of what keeps its guest from starting', () => {
  expect(findingsOf('T01', { ended: [failed('qmstart')] })[0]?.causedBy).toContainEqual({ check: 'PVE-G30', vmid: 100 });
  expect(findingsOf('T01', { ended: [failed('qmshutdown')] })[0]?.causedBy).toEqual([]);
});

test.each([
  ['T01', 'failed'],
  ['T02', 'warning'],
  ['T04', 'unknown'],
] as const)('%s has one finding for each type of task and guest', (id, state) => {
  const ended = [failed('qmigrate'), failed('qmigrate', '101'), failed('qmrestore'), { ...failed('qmigrate'), upid: 'again' }];
  const found = findingsOf(id, { ended: ended.map((each) => ({ ...each, state })) });
  expect(found.map(({ on, fault }) => [on.name, fault, on.formerNames]).sort()).toEqual([
    ['n1', 'qmigrate 100', ['qmigrate on n1']],
    ['n1', 'qmigrate 101', ['qmigrate on n1']],
    ['n1', 'qmrestore 100', ['qmrestore on n1']],
  ]);
});

test('a task that failed, succeeded and failed again is one finding, and an alarm', () => {
  const ended = [failed('qmigrate'), { ...failed('qmigrate'), upid: 'again', start: NOW + 1 }];
  expect(findingsOf('T01', { ended, latestTasks: [later('qmigrate')] })).toMatchObject([{ severity: 'warning' }]);
});

const ofSeveral = (upid: string, start: number) => task('vzdump', { state: 'failed', status: 'job errors', upid, start });
const faultsOf = (id: string, given: GivenFacts) => findingsOf(id, given).map(({ fault }) => fault);

test("each backup job's failure is a fault of its own, and follows from that job's finding", () => {
  const ended = [ofSeveral('a', NOW - 3_600), ofSeveral('b', NOW - 7_200)];
  const failedRuns = ended.map((last) => ({ ...failing, job: job(last.upid), last }));
  expect(findingsOf('T01', { ended, failedRuns })).toMatchObject([
    { fault: 'vzdump a', causedBy: [{ check: 'PVE-B14', name: 'a', node: 'n1', isSameFault: true }] },
    { fault: 'vzdump b', causedBy: [{ check: 'PVE-B14', name: 'b', node: 'n1' }] },
  ]);
});

test.each([
  ['for different reasons', ['locked', 'no such volume'], ['vzdump 100', 'vzdump 101']],
  ['while another was saved', ['locked', 'locked', undefined], ['vzdump 100', 'vzdump 101']],
  ['all in the same way', ['write 17 failed', 'write 18 failed'], ['vzdump from 100']],
])("a script's backup that missed guests %s", (_, reasons, faults) => {
  const outcomes = reasons.map((why, at) => ({ vmid: 100 + at, result: why ? ('failed' as const) : ('ok' as const), why }));
  expect(faultsOf('T01', { ended: [ofSeveral('a', NOW)], guestOutcomes: new Map([['a', outcomes]]) })).toEqual(faults);
});

test('two scripts that fail before their first guest are told apart by where they write', () => {
  const refused = (status: string, ago: number) => ({ ...ofSeveral(status, NOW - ago), status });
  const ended = [refused("storage 'nas' is not online", 3_600), refused("dumpdir '/mnt/out' does not exist", 7_200)];
  expect(faultsOf('T01', { ended })).toEqual(['vzdump to nas', 'vzdump to /mnt/out']);
});

test.each([
  ['that started with it', 1, 'warning'],
  ['of the next night', DAY, 'info'],
])('a failed backup of several guests, and a successful one %s', (_, after, severity) => {
  const latestTasks = [task('vzdump', { start: NOW - DAY + after })];
  expect(gradesOf('T01', { ended: [ofSeveral('a', NOW - DAY)], latestTasks, lastRuns: historyOf([]) })).toEqual([severity]);
});

test('each hung task is a fault of its own, and the oldest keeps its name', () => {
  const hung = (at: string, days: number) => task('vzdump', { node: at, start: NOW - days * DAY, state: 'running' });
  expect(findingsOf('T03', { running: [hung('n1', 2), hung('n1', 4), hung('n2', 3)] })).toMatchObject([
    { fault: 'n1', evidence: 'on n1 for 4 d' },
    { fault: 'n1/2' },
    { fault: 'n2' },
  ]);
});

const THAW = 'ERROR: unable to thaw guest filesystem - timeout';

test.each<[string, string, Parameters<typeof guest>[1], string[]]>([
  ['a failed thaw', THAW, { uptime: DAY }, ['warning']],
  ['a failed thaw, and a start since', THAW, { uptime: 60 }, []],
  ['a failed thaw, and the guest is off', THAW, { status: 'stopped' }, []],
  ['a failed freeze, and a start since', 'ERROR: unable to freeze guest fs - busy', { uptime: 60 }, ['warning']],
  ['files that vanished', 'ERROR: file has vanished: "/tmp/a"', {}, ['info']],
])('a backup that ended OK after %s', (_, line, state, grades) => {
  expect(gradesOf('T05', { lastRuns: lastRunWith(line), guests: [guest(100, state)] })).toEqual(grades);
});

test("a later backup whose log wasn't read doesn't hide an error", () => {
  const found = lastRunWith(THAW);
  const read = found.byGuest.get(100) ?? [];
  const byGuest = new Map([[100, [...read.map((run) => ({ ...run, errors: undefined })), ...read]]]);
  expect(gradesOf('T05', { lastRuns: { ...found, byGuest }, guests: [guest(100, { uptime: DAY })] })).toEqual(['warning']);
});

test("an error outside every guest's part is the node's, unless the run failed", () => {
  const on = (state: 'ok' | 'failed') =>
    findingsOf('T05', {
      lastRuns: historyOf([task('vzdump', { state, log: ['ERROR: unheard of'] })]),
      guests: [],
    }).map((finding) => finding.on.name);
  expect([on('ok'), on('failed')]).toEqual([['n1'], []]);
});

test.each([
  ['vzdump', ['warning']],
  ['qmigrate', []],
])('a %s that died, and one that succeeded later', (type, grades) => {
  expect(gradesOf('T04', { ended: [{ ...failed(type), state: 'unknown' }], latestTasks: [later(type)] })).toEqual(grades);
});

const copying = (state: Parameters<typeof replication>[2]) => ({
  replication: { jobs: [replication('100-0', {}, state)], clockOffset: 0 },
});

test.each<[string, string, GivenFacts, string]>([
  ['R01', 'one failure, with a current replica', copying({ failCount: 1 }), 'warning'],
  ['R01', 'one failure, with an old replica', copying({ failCount: 1, lastSync: NOW - DAY }), 'critical'],
  ['R01', 'one failure, without a replica', copying({ failCount: 1, lastSync: undefined }), 'critical'],
  ['R05', 'a run that took a little longer', copying({ duration: 1_000 }), 'info'],
])('%s: %s', (id, _, given, severity) => {
  expect(gradesOf(id, given)).toEqual([severity]);
});

test('a report waits for the retry of a replication only after one failure, and with a current replica', () => {
  const states = [{ failCount: 1 }, { failCount: 2 }, { failCount: 1, lastSync: NOW - DAY }];
  const found = states.flatMap((state) => findingsOf('R01', copying(state)));
  expect(found.map(({ isBeingFixed }) => isBeingFixed)).toEqual([true, false, false]);
});

test.each(['R01', 'R04'])('%s names an offline node as its cause', (id) => {
  const [found] = findingsOf(id, { ...copying({ failCount: 1 }), nodes: [node('n1'), node('n2', { status: 'offline' })] });
  expect(found?.causedBy).toContainEqual({ check: 'PVE-Q02', node: 'n2' });
});

test.each([
  ['a snapshot that died', task('qmsnapshot', { id: '100', state: 'unknown' }), 'snapshot', 1],
  ["a snapshot's removal that failed", failed('qmdelsnapshot'), 'snapshot-delete', 1],
  ['a migration that died', task('qmigrate', { id: '100', state: 'unknown' }), 'migrate', 1],
  ['a backup of several guests that died', task('vzdump', { state: 'unknown' }), 'backup', 1],
  ["another guest's snapshot", task('qmsnapshot', { id: '101', state: 'unknown' }), 'snapshot', 2],
  ['a task that sets another lock', task('qmigrate', { id: '100', state: 'unknown' }), 'snapshot', 2],
])('the number of problems that a stale lock makes with %s', (_, ended, lock, problems) => {
  const facts = { ended: [ended], guestStates: [guest(100, { lock })], running: [] };
  const checks = [
    finds('G01', 'guests', 'critical', ...findingsOf('G01', facts)),
    ...['T01', 'T04'].map((id) => finds(id, 'tasks', 'warning', ...findingsOf(id, facts))),
  ];
  const { findings } = verdictOn(checks);
  expect([findings.length, problemsIn(findings).length]).toEqual([2, problems]);
});

test.each([
  ['srvreload', 'Service reload failed'],
  ['cephcreateosd', 'Ceph OSD creation failed'],
  ['newtype', 'Task newtype failed'],
])('a failed %s has a readable title, and its type as its identity', (type, happened) => {
  expect(findingsOf('T01', { ended: [failed(type, 'x')] })).toMatchObject([{ happened, fault: `${type} x` }]);
});
