import { describe, expect, test } from 'vitest';
import { guest, ha, NOW, node, replication, task } from '../../../test/support/health-facts.ts';
import { parseClusterLog } from '../../pve/logs/read-node-log.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';
import { replicationEvents, taskEvents } from './task-events.ts';
import { bootEvents, haEvents, haNow, logEvents, mergeEvents, metricEvents } from './timeline.ts';

const SPAN = { from: NOW - 3_600, to: NOW };
const MIN = 60;

describe('taskEvents', () => {
  test('failed tasks use their end time, and successful tasks their start time if it is in range', () => {
    const events = taskEvents(
      [
        task('vzdump', { id: '100', start: NOW - 1_200, end: NOW - 600, state: 'failed', status: 'no space' }),
        task('qmstart', { id: '101', start: NOW - 900, end: NOW - 895 }),
        task('qmmove', { start: NOW - 7_200, end: NOW - 60 }),
        task('qmclone', { start: NOW - 30, end: undefined, state: 'running' }),
        task('x', { start: NOW - 50, end: NOW - 40, state: 'unknown', status: 'unexpected status' }),
      ],
      SPAN,
    );
    expect(events.map((e) => [e.time - NOW, e.grade, e.vmid, e.what])).toEqual([
      [-600, 'error', 100, 'vzdump 100 by root@pam failed after 10 min: no space'],
      [-900, 'info', 101, 'qmstart 101 by root@pam started (finished OK after 5 s)'],
      [-60, 'info', undefined, 'qmmove by root@pam succeeded after 2 h'],
      [-30, 'info', undefined, 'qmclone by root@pam started and is still running'],
      [-40, 'warning', undefined, 'x by root@pam ended with an unknown result: unexpected status'],
    ]);
  });

  test('in a long period, the runs of a nightly job are one event, at the first of them', () => {
    const nights = [1, 2, 3].map((ago) => task('aptupdate', { upid: `${ago}`, start: NOW - ago * 86_400, state: 'failed' }));
    const events = taskEvents(nights, { from: NOW - 7 * 86_400, to: NOW }, new Map([['1', '401']]));
    expect(events).toMatchObject([{ time: NOW - 3 * 86_400, grade: 'error', what: expect.stringMatching(/3 times, .*: 401$/) }]);
  });
});

describe('logEvents', () => {
  const row = (ago: number, msg: string, pri = 6, uid = 1) => ({
    time: NOW - ago,
    node: 'n1',
    pri,
    tag: 'pvedaemon',
    user: 'root@pam',
    msg,
    uid,
  });

  test('repeated lines become one event, and task lines are left out', () => {
    const events = logEvents(
      parseClusterLog([
        row(100, 'authentication failure', 4),
        row(90, 'authentication failure', 4),
        row(80, 'starting task UPID:n1:0001:0002:0003:qmstart:100:root@pam:'),
        row(70, 'disk gone', 3),
        row(5_000, 'authentication failure', '4' as unknown as number),
        'junk',
        { time: NOW },
      ]),
      [],
    );
    expect(events.map((e) => [e.time - NOW, e.grade, e.what])).toEqual([
      [-5_000, 'warning', 'pvedaemon (root@pam): authentication failure'],
      [-100, 'warning', 'pvedaemon (root@pam): authentication failure (2 times in 10 s)'],
      [-70, 'error', 'pvedaemon (root@pam): disk gone'],
    ]);
  });
});

describe('bootEvents', () => {
  test('each node boot is an event, and guests that started together are merged into one event', () => {
    const up = (vmid: number, ago: number, where = 'n1') => guest(vmid, { uptime: ago, node: where });
    const events = bootEvents(
      [node('n1', { uptime: 900 }), node('n2', { status: 'offline', uptime: 100 })],
      [up(100, 800), up(101, 790), up(102, 300), up(103, 800, 'n2'), guest(104, { status: 'stopped', uptime: undefined })],
      NOW,
    );
    expect(events.map((e) => [e.time - NOW, e.grade, e.vmid, e.what])).toEqual([
      [-900, 'warning', undefined, 'node n1 started'],
      [-800, 'info', undefined, '2 guests started: 100 (guest-100), 101 (guest-101)'],
      [-300, 'info', 102, 'guest 102 (guest-102) started'],
      [-800, 'info', 103, 'guest 103 (guest-103) started'],
    ]);
  });
});

test('HA: an unresponsive manager appears at its last heartbeat, and resources in the error state are listed', () => {
  const status = ha(
    { 'vm:100': 'error', 'vm:101': 'started' },
    {
      managers: [
        { role: 'lrm', node: 'n1', status: '', heartbeat: NOW - 900 },
        { role: 'lrm', node: 'n2', status: '', heartbeat: NOW - 10 },
      ],
    },
  ).status;
  expect(haEvents(status, [node('n1', { status: 'offline' })], NOW).map((e) => [e.time - NOW, e.what])).toEqual([
    [-900, 'the HA LRM on n1 stopped sending heartbeats; the node is offline now'],
  ]);
  expect(haNow(status)).toEqual(['vm:100 error']);
});

test('replication: only failing jobs that are enabled become events', () => {
  const events = replicationEvents(
    [
      replication('100-0', {}, { failCount: 3, error: 'no space', lastSync: NOW - 7_200, lastTry: NOW - 60 }),
      replication('101-0'),
      replication('102-0', { disabled: true }, { failCount: 3, lastTry: NOW - 60 }),
    ],
    SPAN,
  );
  expect(events.map((e) => e.what)).toMatchInlineSnapshot(`
    [
      "replication 100-0 to n2 failed (3 failures since it last succeeded): no space",
    ]
  `);
});

describe('metricEvents', () => {
  const series = (name: string, values: readonly (number | undefined)[], extra: Readonly<Record<string, number>> = {}): Point[] =>
    values.map((value, i) => ({
      time: NOW - (values.length - i) * MIN,
      values: new Map(value === undefined ? [] : [[name, value], ...Object.entries(extra)]),
    }));
  const flat = (value: number, count: number): number[] => Array.from({ length: count }, (_, i) => value + (i % 2) * 0.02);

  test('a jump is reported once, at its steepest point, with the values before and after', () => {
    const events = metricEvents(series('cpu', [...flat(0.1, 20), ...flat(0.95, 20)]), { node: 'n1' }, SPAN);
    expect(events.map((e) => [e.time, e.grade, e.what])).toEqual([[NOW - 20 * MIN, 'warning', 'n1: CPU went from 11% to 96%']]);
  });

  test('a short spike or a rise in low traffic is not a jump', () => {
    expect(metricEvents(series('cpu', [...flat(0.4, 20), 0.7, ...flat(0.4, 20)]), { node: 'n1' }, SPAN)).toEqual([]);
    expect(metricEvents(series('netin', [...flat(1_000, 20), ...flat(90_000, 20)]), { node: 'n1' }, SPAN)).toEqual([]);
    expect(metricEvents([], { node: 'n1' }, SPAN)).toEqual([]);
  });

  test('memory is shown as a percentage, traffic as a rate', () => {
    expect(
      metricEvents(series('memused', [...flat(20, 20), ...flat(60, 20)], { memtotal: 100 }), { node: 'n1' }, SPAN)[0]?.what,
    ).toBe('n1: memory went from 20% to 60%');
    const traffic = metricEvents(series('netin', [...flat(1e6, 20), ...flat(2e8, 20)]), { node: 'n1', vmid: 100 }, SPAN);
    expect(traffic[0]).toMatchObject({ vmid: 100, what: 'guest 100: incoming traffic went from 976.6 KiB/s to 190.7 MiB/s' });
  });

  test('reports metrics that are missing for the whole range or at its start', () => {
    const off = series(
      'cpu',
      Array.from({ length: 30 }, () => undefined),
    );
    expect(metricEvents(off, { node: 'n1' }, { from: NOW - 10 * MIN, to: NOW }).map((e) => [e.time - NOW, e.what])).toEqual([
      [-600, 'no metrics from n1 during the whole period'],
    ]);
    const back = series('cpu', [...flat(0.1, 10), ...Array.from({ length: 15 }, () => undefined), ...flat(0.1, 5)]);
    expect(metricEvents(back, { node: 'n1' }, { from: NOW - 10 * MIN, to: NOW }).map((e) => [e.time - NOW, e.what])).toEqual([
      [-600, 'no metrics from n1 for the first 5 min of the period'],
    ]);
    expect(metricEvents(back, { node: 'n1' }, { from: NOW - 2 * MIN, to: NOW }).filter((e) => e.time >= NOW - 2 * MIN)).toEqual(
      [],
    );
  });

  test('reports when metrics have a gap or stop altogether', () => {
    const points = series('cpu', [...flat(0.1, 10), undefined, undefined, undefined, undefined, ...flat(0.1, 10)]);
    expect(metricEvents(points, { node: 'n1' }, SPAN).map((e) => e.what)).toMatchInlineSnapshot(`
      [
        "no metrics from n1 for 4 min",
      ]
    `);
    const dead = series('cpu', [...flat(0.1, 10), ...Array.from({ length: 10 }, () => undefined)]);
    expect(metricEvents(dead, { node: 'n1' }, SPAN).map((e) => [e.grade, e.what])).toEqual([
      ['error', 'no metrics from n1 after this point'],
    ]);
    expect(metricEvents(series('cpu', [...flat(0.1, 10), undefined, ...flat(0.1, 10)]), { node: 'n1' }, SPAN)).toEqual([]);
  });
});

test('mergeEvents sorts by time, puts causes before consequences, and drops events outside the span', () => {
  const event = (time: number, source: 'task' | 'metrics', what: string) => ({
    time,
    source,
    what,
    grade: 'info' as const,
    node: 'n1',
    vmid: undefined,
  });
  const merged = mergeEvents(
    SPAN,
    [event(NOW - 10, 'task', 'b'), event(NOW - 9_999, 'task', 'old')],
    [event(NOW - 10, 'metrics', 'a'), event(NOW - 20, 'metrics', 'first')],
  );
  expect(merged.map((e) => e.what)).toEqual(['first', 'a', 'b']);
});
