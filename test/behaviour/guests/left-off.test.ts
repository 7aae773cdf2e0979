import { expect, test } from 'vitest';
import { rowsOf } from '../../../src/api/lenient.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { newsOver } from '../../support/changes-after.ts';
import { DAY, details, guest, HOUR, NOW } from '../../support/health-facts.ts';
import { HomeLab, NOW as LAB_NOW } from '../../support/home-lab.ts';
import { responsesOf } from '../../support/small-cluster.ts';

const now = Math.floor(Date.now() / 1000);

function task(type: string, ago: number, id = '') {
  const starttime = now - ago;
  const upid = `UPID:n1:00000001:00000001:${starttime.toString(16).toUpperCase()}:${type}:${id}:root@pam:`;
  return { upid, node: 'n1', type, id, user: 'root@pam', starttime, endtime: starttime + 20, status: 'OK' };
}

const shutdown = (ago: number) => [task('qmshutdown', ago + 90, '100'), task('stopall', ago + 91)];
const reboot = (ago: number) => [task('startall', ago - 30), ...shutdown(ago)];
const history = (endedAgo: number) =>
  Array.from({ length: 70 }, (_, i) => (69 - i) * 1800).map((ago) => ({ time: now - ago, ...(ago >= endedAgo && { cpu: 0.1 }) }));

async function severityAfter(uptime: number, tasks: object[], config = {}, ranUntil = 0) {
  const cluster = { guests: { 100: { status: 'stopped', config } } };
  const rows = rowsOf(responsesOf(cluster, now)['/cluster/resources']);
  const responses = {
    '/cluster/resources': rows.map((row) => (row['type'] === 'node' ? { ...row, uptime } : row)),
    '/nodes/n1/tasks': [...tasks, task('qmstart', 20 * DAY, '100')],
    '/nodes/n1/rrddata': history(3 * HOUR),
    '/nodes/n1/qemu/100/rrddata': history(ranUntil),
  };
  const { structured } = await askSmall(cluster, 'check_health', { check: ['G37'] }, responses);
  return rowsOf(structured?.['findings'])[0]?.['severity'];
}

test.each([
  ['a reboot', HOUR, reboot(HOUR), 'warning'],
  ['two reboots in a row', HOUR, [task('stopall', HOUR + 60), ...reboot(2 * HOUR)], 'warning'],
  ['a week without its node', HOUR, shutdown(7 * DAY), 'warning'],
  ['a reboot two days ago', 2 * DAY, reboot(2 * DAY), undefined],
  ["last week's reboot, before today's", HOUR, [task('stopall', HOUR + 60), ...reboot(7 * DAY)], undefined],
  ['its own shutdown before a reboot', HOUR, [task('stopall', HOUR + 60), task('qmshutdown', 2 * HOUR, '100')], undefined],
  [
    'its own shutdown after a reboot',
    HOUR,
    [task('qmshutdown', 600, '100'), task('qmstart', 900, '100'), ...reboot(HOUR)],
    undefined,
  ],
])('a guest that is off after %s', async (_, uptime, tasks, severity) => {
  expect(await severityAfter(uptime, tasks)).toBe(severity);
});

test('a desktop waits for its user', async () => {
  expect(await severityAfter(HOUR, reboot(HOUR), { hostpci0: '01:00,x-vga=1' })).toBe('info');
});

test('after a power cut, only a guest that ran until then counts', async () => {
  expect(await severityAfter(HOUR, [], {}, 3 * HOUR)).toBe('warning');
  expect(await severityAfter(HOUR, [], {}, 9 * HOUR)).toBeUndefined();
});

test('it is announced once, and is resolved only by a start', () => {
  const day = (status: string, isLeftOff = false) => {
    const own = guest(100, { status });
    return {
      guests: [own],
      details: details({ guest: own, config: { values: new Map() } }),
      lastStarts: [],
      leftOff: isLeftOff ? [{ guest: own, boot: NOW }] : [],
    };
  };
  const own = healthChecks.filter(({ id }) => id === 'PVE-G37');
  const left = day('stopped', true);
  expect(newsOver(own, [day('running'), left, left, day('stopped')])).toEqual([['new PVE-G37 100'], [], []]);
  expect(newsOver(own, [left, day('running')])).toEqual([['resolved PVE-G37 100']]);
});

/** pve1 crashed six hours ago, and no listed task starts VM 100. It ran from and until so many seconds ago. */
async function checkWithoutStart(ranFrom: number, ranUntil: number, consoles: { count: number; age: number }, use = {}) {
  const lab = new HomeLab();
  lab.addGuest(100, { status: 'stopped', config: { onboot: 0 } });
  lab.addTask('startall', '', 6 * HOUR - 30);
  lab.addTask('aptupdate', '', 9 * HOUR);
  for (let at = 0; at < consoles.count; at += 1) lab.addTask('vncshell', '', consoles.age + at);
  lab.responses['/nodes/{node}/tasks'] = lab.tasks.slice(0, 500);
  lab.responses['/cluster/resources'] = [
    { type: 'node', node: 'pve1', status: 'online', uptime: 6 * HOUR },
    { type: 'qemu', node: 'pve1', vmid: 100, status: 'stopped' },
  ];
  lab.responses['/nodes/{node}/status'] = { uptime: 6 * HOUR };
  const ages = Array.from({ length: 336 }, (_, at) => (335 - at) * 1_800 + 60);
  const week = (from: number, until: number, values = {}) =>
    ages.map((age) => ({ time: LAB_NOW - age, ...(age <= from && age >= until && { cpu: 0.1, ...values }) }));
  lab.responses['/nodes/{node}/rrddata'] = week(8 * DAY, 0);
  lab.responses['/nodes/{node}/qemu/{vmid}/rrddata'] = week(ranFrom, ranUntil, use);
  const { findings = [], coverage } = (await lab.ask('check_health', { check: ['G37'] }, { form: 'structured' })).structured;
  return findings.length > 0 ? 'named' : coverage;
}

const FEW = { count: 0, age: 0 };

test.each([
  ['all week until the crash', 8 * DAY, 6 * HOUR, FEW, 'named'],
  ['only for its backup, when the node froze', 7 * HOUR, 6 * HOUR, FEW, 'complete'],
  ['on another node after the crash', 8 * DAY, 2 * HOUR, FEW, 'complete'],
  ['for two days, and the tasks of then are cut off', 2 * DAY, 6 * HOUR, { count: 500, age: 10 * HOUR }, 'partial'],
  ['until yesterday, and the tasks of then are cut off', 8 * DAY, DAY, { count: 500, age: 10 * HOUR }, 'complete'],
  ['until the crash, which is cut off too', 8 * DAY, 6 * HOUR, { count: 500, age: HOUR }, 'partial'],
])('a guest without a listed start ran %s', async (_, from, until, consoles, expected) => {
  expect(await checkWithoutStart(from, until, consoles)).toBe(expected);
});

test.each([
  ['no CPU and no memory', { cpu: 0, mem: 0 }, 'complete'],
  ['only memory', { cpu: 0, mem: 2 ** 24 }, 'named'],
])('a guest without a listed start used %s until the crash', async (_, use, expected) => {
  expect(await checkWithoutStart(8 * DAY, 6 * HOUR, FEW, use)).toBe(expected);
});
