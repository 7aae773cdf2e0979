/** A backup in stop mode that can't start a container again. Its task succeeds, and only its log shows the error. */
import { expect, test } from 'vitest';
import { MAX_BACKUP_LINES } from '../../../src/pve/backups/read-backup-log.ts';
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';

const ERROR = 'Device /dev/dri/card0 does not exist';
const HOOK = (phase: string) => `command '/root/hook.sh ${phase} stop 200' failed: exit code 1`;
const FAILED = ['INFO: restarting vm', ERROR];
const RESTARTED = ['INFO: restarting vm', 'INFO: guest is online again after 5 seconds'];
const WAS_STOPPED = ['INFO: status = stopped'];

/** @param nights the container's lines in each night's log, newest first */
function labAfter(nights: readonly (readonly string[])[], container = {}) {
  const lab = new HomeLab();
  lab.jobs[0].mode = 'stop';
  lab.addGuest(200, { type: 'lxc', status: 'stopped', ...container });
  lab.addTask('vzstart', 200, 15 * DAY);
  for (const night of nights.keys()) lab.addTask('vzdump', '', 10 * HOUR + night * DAY);
  const runs = lab.tasks.filter(({ type }) => type === 'vzdump');
  lab.responses['/nodes/{node}/tasks/{upid}/log'] = ({ path }) =>
    [
      'INFO: Starting Backup of VM 200 (lxc)',
      ...(nights[runs.findIndex(({ upid }) => decodeURIComponent(path).includes(upid))] ?? []),
      'INFO: Finished Backup of VM 200 (00:00:05)',
      'TASK OK',
    ].map((t, at) => ({ n: at + 1, t }));
  return lab;
}

const check = async (lab: HomeLab) => (await lab.ask('check_health', { check: ['G37'] }, { form: 'structured' })).structured;

test.each([
  ['failed last night', [FAILED, RESTARTED], ERROR],
  ['failed three nights ago', [WAS_STOPPED, WAS_STOPPED, FAILED], ERROR],
  ['failed after a warning', [['INFO: restarting vm', 'WARN: old systemd detected', ERROR]], ERROR],
  ['was prevented by the hook script', [[HOOK('pre-restart')]], 'pre-restart'],
  ['worked, although an older one had failed', [RESTARTED, FAILED], undefined],
  ['worked, and then the hook script failed', [['INFO: restarting vm', HOOK('post-restart')]], undefined],
])('the restart %s', async (_, nights, error) => {
  const [{ severity, evidence }] = (await check(labAfter(nights))).findings;
  expect(severity).toBe(error === undefined ? 'warning' : 'critical');
  expect(evidence).toContain(error ?? 'shut down from inside');
});

test('no log is read unless a job is in stop mode', async () => {
  const lab = labAfter([FAILED]);
  lab.jobs[0].mode = 'snapshot';
  expect((await lab.ask('check_health', { check: ['G37'] })).sent.filter(({ path }) => path.endsWith('/log'))).toEqual([]);
});

test('a log that is unread, or beyond the limit, is a gap', async () => {
  const failing = labAfter([RESTARTED, FAILED]);
  failing.fails = ({ path }) => (path.endsWith('/log') ? { status: 500, reason: 'broken' } : undefined);
  for (const lab of [failing, labAfter([...Array(8).fill(WAS_STOPPED), FAILED])]) {
    const { structured } = await lab.ask('get_guest', { vmid: 200 }, { form: 'structured' });
    expect(structured.summary).not.toContain(ERROR);
    expect(JSON.stringify([structured.problems, structured.coverage_why])).toMatch(/broken|container 200/);
  }
});

test.each([1, 0])('with onboot=%i, get_guest quotes the error once in its first lines', async (onboot) => {
  const { summary } = (await labAfter([FAILED], { config: { onboot } }).ask('get_guest', { vmid: 200 }, { form: 'structured' }))
    .structured;
  expect(summary.split(ERROR)).toHaveLength(2);
});

test.each([
  [FAILED, false],
  [RESTARTED, true],
])('once it is started again after %j, it is said to have gone down by itself: %s', async (night, wentDown) => {
  const lab = labAfter([night], { status: 'running', uptime: HOUR });
  lab.addTask('vzstart', 200, HOUR);
  expect((await lab.ask('get_guest', { vmid: 200 })).text.includes('no stop command')).toBe(wentDown);
});

test('the timeline quotes the error, also without the journal', async () => {
  const lab = labAfter([FAILED]);
  const times = Array.from({ length: 48 }, (_, at) => NOW - DAY + at * 1_800);
  lab.responses['/nodes/{node}/lxc/{vmid}/rrddata'] = times.map((time) => ({
    time,
    ...(time <= NOW - 10 * HOUR && { cpu: 0.1 }),
  }));
  const { events } = (await lab.ask('get_incident_timeline', { since: '20h' }, { form: 'structured' })).structured;
  expect(events.filter(({ source }) => source === 'guest')).toMatchObject([{ vmid: 200, what: expect.stringContaining(ERROR) }]);
});

test('a run that failed at it before its last start is not blamed', async () => {
  const lab = labAfter([FAILED]);
  lab.tasks.find(({ type }) => type === 'vzdump').endtime = NOW - HOUR;
  lab.addTask('vzstart', 200, 2 * HOUR);
  lab.responses['/nodes/{node}/tasks'] = lab.tasks;
  expect((await check(lab)).findings).toMatchObject([{ severity: 'warning' }]);
});

test("a log that was read only up to before the container's end is a gap", async () => {
  const { coverage } = await check(labAfter([[...Array(MAX_BACKUP_LINES).fill('INFO: copying'), ...FAILED]]));
  expect(coverage).toBe('partial');
});
