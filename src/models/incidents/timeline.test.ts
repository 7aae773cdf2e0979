import { describe, expect, test } from 'vitest';
import { guest, ha, NOW, node, replication, task } from '../../../test/support/health-facts.ts';
import type { Boot } from '../../logs/digest.ts';
import { parseClusterLog } from '../../pve/logs/read-node-log.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';
import { guestBootEvents, nodeBootEvents } from '../../tools/timeline/boot-events.ts';
import { haEvents, listHaProblemStates } from '../../tools/timeline/ha-events.ts';
import { historyEvents } from '../../tools/timeline/history-events.ts';
import { logEvents } from '../../tools/timeline/log-events.ts';
import { replicationEvents, taskEvents } from '../../tools/timeline/task-events.ts';
import { mergeEvents } from './timeline.ts';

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
    expect(events.map((e) => [e.time - NOW, e.level, e.vmid, e.what])).toEqual([
      [-600, 'error', 100, 'backup of 100 by root@pam failed after 10 min: no space'],
      [-900, 'info', 101, 'start of 101 by root@pam ran for 5 s'],
      [-60, 'info', undefined, 'disk move by root@pam succeeded after 2 h'],
      [-30, 'info', undefined, 'clone by root@pam started and is still running'],
      [-40, 'warning', undefined, 'task x by root@pam ended with an unknown result: unexpected status'],
    ]);
  });

  test('a task that ran through the whole period stands at its start, unless it is a console or its end is unknown', () => {
    const start = SPAN.from - 600;
    const tasks = [
      task('vzdump', { id: '100', start, end: undefined, state: 'running' }),
      task('qmmove', { id: '101', start, end: NOW + 60, state: 'failed' }),
      task('vncproxy', { id: '102', start, end: undefined, state: 'running' }),
      task('vzdump', { id: '103', start, end: NOW + 60, state: 'unknown' }),
    ];
    expect(mergeEvents(SPAN, taskEvents(tasks, SPAN))).toMatchObject([
      { vmid: 100, time: SPAN.from, level: 'info' },
      { vmid: 101, time: SPAN.from, level: 'info' },
    ]);
  });

  test('many runs of one task are one event with their rhythm, and a few stay apart', () => {
    const stops = (count: number, id: string) =>
      Array.from({ length: count }, (_, at) =>
        task('qmstop', { id, start: NOW - (at + 1) * 4 * MIN, end: NOW - (at + 1) * 4 * MIN }),
      );
    const events = taskEvents([...stops(9, '100'), ...stops(3, '101')], SPAN);
    expect(events.map(({ vmid }) => vmid)).toEqual([100, 101, 101, 101]);
    expect(events[0]).toMatchObject({ time: NOW - 36 * MIN, what: expect.stringContaining('9 times, about every 4 min') });
  });

  test('in a long period, the runs of a nightly job are one event, at the first of them', () => {
    const nights = [1, 2, 3].map((ago) => task('aptupdate', { upid: `${ago}`, start: NOW - ago * 86_400, state: 'failed' }));
    const events = taskEvents(nights, { from: NOW - 7 * 86_400, to: NOW }, new Map([['1', '401']]));
    expect(events).toMatchObject([{ time: NOW - 3 * 86_400, level: 'error', what: expect.stringMatching(/3 times, .*: 401$/) }]);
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

  test('a line stays one event for as long as it keeps coming', () => {
    const rows = [3_000, 2_400, 1_800, 1_199].map((ago) => row(ago, 'lock timed out', 4));
    expect(logEvents(parseClusterLog(rows), []).map(({ time }) => NOW - time)).toEqual([3_000, 1_199]);
  });

  test('repeated lines become one event, and task lines are left out', () => {
    const events = logEvents(
      parseClusterLog([
        row(100, 'lock timed out', 4),
        row(90, 'lock timed out', 4),
        row(80, 'starting task UPID:n1:0001:0002:0003:qmstart:100:root@pam:'),
        row(70, 'disk gone', 3),
        row(5_000, 'lock timed out', '4' as unknown as number),
        'junk',
        { time: NOW },
      ]),
      [],
    );
    expect(events.map((e) => [e.time - NOW, e.level, e.what])).toEqual([
      [-5_000, 'warning', 'pvedaemon (root@pam): lock timed out'],
      [-100, 'warning', 'pvedaemon (root@pam): lock timed out (2 times in 10 s)'],
      [-70, 'error', 'pvedaemon (root@pam): disk gone'],
    ]);
  });

  test.each([
    ['pvedaemon', 'authentication failure; rhost=192.0.2.7 user=root@pam msg=failure', 'failed logins'],
    ['vzdump', 'job errors', 'a problem with a backup'],
    ['wombat', 'job errors', 'a problem in Proxmox VE'],
  ])('an entry of %s is named without quoting it', (tag, message, name) => {
    expect(logEvents(parseClusterLog([{ ...row(70, message, 3), tag }]), [])).toMatchObject([{ name }]);
  });

  test.each([
    ['update VM 100: -description the password is wombat', false],
    ['update CT 101: --env KEY=wombat', false],
    [`update VM 100:${' -cores 2'.repeat(30)} -description ${'and so on '.repeat(60)}wombat`, false],
    [`sync failed: ${'and so on '.repeat(60)}wombat`, true],
    ["end task UPID:n1:0001:0002:0003:qmstart:100:root@pam: command 'mount -o pass=wombat' failed: exit code 1", false],
    ["successful auth for user 'wombat@pve'", true],
  ])('an entry is cut like a line of the journal: %s', (message, isShown) => {
    expect(logEvents(parseClusterLog([row(70, message, 3)]), []).map(({ what }) => what.includes('wombat'))).toEqual([isShown]);
  });
});

describe('boots', () => {
  const n1 = node('n1', { uptime: 900 });
  const logged = (ago: number, previousEnd: Boot['previousEnd']): Boot => ({
    time: NOW - ago,
    previousEnd,
    lastSeen: NOW - ago - 60,
    askedBy: undefined,
    lastLines: [],
  });
  const boots = (known: Parameters<typeof nodeBootEvents>[1]) =>
    nodeBootEvents(n1, known, NOW).map((e) => [e.time - NOW, e.level]);

  test('a boot stands once, graded by how the run before it ended', () => {
    expect(boots({ logged: [logged(3_000, 'abrupt'), logged(890, 'clean')], crashes: [NOW - 3_010] })).toEqual([
      [-3_000, 'error'],
      [-890, 'info'],
    ]);
  });

  test('without the journal, the tasks tell a crash and the uptime a boot', () => {
    expect(boots({ logged: [], crashes: [NOW - 900] })).toEqual([[-900, 'error']]);
    expect(boots({ logged: [], crashes: [] })).toEqual([[-900, 'warning']]);
    expect(nodeBootEvents(node('n2', { status: 'offline', uptime: 100 }), { logged: [], crashes: [] }, NOW)).toEqual([]);
  });

  test('the tasks also tell it if the journal begins with the boot', () => {
    expect(boots({ logged: [{ ...logged(890, 'unknown'), lastSeen: undefined }], crashes: [NOW - 900] })).toEqual([
      [-900, 'error'],
    ]);
  });

  test('guests that started together are merged into one event', () => {
    const up = (vmid: number, ago: number, where = 'n1') => guest(vmid, { uptime: ago, node: where });
    const events = guestBootEvents(
      [up(100, 800), up(101, 790), up(102, 300), up(103, 800, 'n2'), guest(104, { status: 'stopped', uptime: undefined })],
      NOW,
    );
    expect(events.map((e) => [e.time - NOW, e.level, e.vmid, e.what])).toEqual([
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
  expect(listHaProblemStates(status, {})).toEqual(['vm:100 error']);
  expect(listHaProblemStates(status, { node: 'n2' })).toEqual([]);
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
      "replication 100-0 to n2 failed (3 failures since it last succeeded, at 2027-01-15T06:00Z): no space",
    ]
  `);
});

describe('historyEvents', () => {
  const series = (values: readonly (number | undefined)[]): Point[] =>
    values.map((value, i) => ({
      time: NOW - (values.length - i) * MIN,
      values: new Map(value === undefined ? [] : [['cpu', value]]),
    }));
  const flat = (value: number | undefined, count: number) => Array.from({ length: count }, () => value);
  const broken = series([...flat(0.1, 30), ...flat(undefined, 10), ...flat(0.1, 20)]);
  const NODE = { kind: 'node', node: 'n1' } as const;
  const GUEST = { kind: 'guest', node: 'n1', vmid: 100, type: 'qemu' } as const;
  const ran = (type: string, id?: string) => [task(type, { id, node: 'n1', start: NOW - 31 * MIN, end: NOW - 30 * MIN })];
  const levels = (history: Parameters<typeof historyEvents>[0], around = {}) =>
    historyEvents(history, SPAN, { tasks: [], nodeBoots: [], logged: [], ...around }).map(({ level }) => level);

  test("a gap in a node's history is an error, unless a shutdown or a boot explains it", () => {
    const history = { target: NODE, points: broken };
    const bootAt = (ago: number) => nodeBootEvents(node('n1', { uptime: ago * MIN }), { logged: [], crashes: [] }, NOW);
    expect(levels(history)).toEqual(['error']);
    expect(levels(history, { tasks: ran('vzdump'), nodeBoots: bootAt(50) })).toEqual(['error']);
    expect(levels(history, { tasks: ran('stopall') })).toEqual(['info']);
    expect(levels(history, { nodeBoots: bootAt(22) })).toEqual(['info']);
  });

  test("a gap in a guest's history is a warning, unless a task stopped that guest", () => {
    const history = { target: GUEST, points: broken };
    expect(levels(history, { tasks: ran('qmshutdown', '101') })).toEqual(['warning']);
    expect(levels(history, { tasks: ran('qmshutdown', '100') })).toEqual(['info']);
  });

  test('a gap that began before the period stands at its start', () => {
    const span = { from: NOW - 25 * MIN, to: NOW };
    const events = historyEvents({ target: NODE, points: broken }, span, { tasks: [], nodeBoots: [], logged: [] });
    expect(events.map(({ time }) => time)).toEqual([span.from]);
  });

  test("a gap doesn't stand ahead of the journal's error in its first interval", () => {
    const [gap = expect.unreachable()] = historyEvents({ target: GUEST, points: broken }, SPAN, {
      tasks: [],
      nodeBoots: [],
      logged: [],
    });
    const kill = { ...gap, kind: 'journal', source: 'kernel', level: 'error', place: 0, time: gap.time + 30 } as const;
    const events = historyEvents({ target: GUEST, points: broken }, SPAN, { tasks: [], nodeBoots: [], logged: [kill] });
    expect(mergeEvents(SPAN, events, [kill]).map(({ source }) => source)).toEqual(['kernel', 'metrics']);
  });

  test('a peak is a warning, and a flat history is no event', () => {
    expect(levels({ target: NODE, points: series([...flat(0.1, 30), ...flat(0.98, 10), ...flat(0.1, 20)]) })).toEqual([
      'warning',
    ]);
    expect(levels({ target: NODE, points: series(flat(0.1, 60)) })).toEqual([]);
  });
});

test('mergeEvents sorts by time, puts causes before consequences, and drops events outside the span', () => {
  const event = (time: number, source: 'task' | 'metrics', what: string) => ({
    kind: source === 'task' ? 'run' : 'other',
    time,
    source,
    what,
    level: 'info' as const,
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
