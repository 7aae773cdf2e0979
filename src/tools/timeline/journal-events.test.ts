import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../../test/support/digest.ts';
import { summaryOf } from '../../answer/summary.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { foldNodes, isEchoOfTask } from '../../models/incidents/echoes.ts';
import { incidentsIn } from '../../models/incidents/incidents.ts';
import { mergeEvents } from '../../models/incidents/timeline.ts';
import { leadOf as leadAmong } from '../../models/incidents/worst-incident.ts';
import { parseTasks } from '../../pve/tasks/read-tasks.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { chronicLines, journalEvents, narrowDigestToGuest } from './journal-events.ts';
import { timelineLines } from './timeline-headline.ts';

test('a routine line that several lives ended with stands once', () => {
  const endAndBoot = (ago: number): Row[] => [
    [ago, 'systemd-logind[3]: Removed session 4.'],
    [ago - 60, 'kernel: Linux version 6.14.0'],
  ];
  const digest = digestOfRows([...endAndBoot(9_000), ...endAndBoot(2_000)]);
  const events = journalEvents({ ...digest, node: 'a', from: 0, isWhole: true }, { from: 0, to: Number.POSITIVE_INFINITY });
  expect([digest.boots.length, events.length]).toEqual([2, 1]);
});

const leadOf = (events) => leadAmong(incidentsIn(mergeEvents(ALWAYS, events)));
const ALWAYS = { from: 0, to: Number.POSITIVE_INFINITY };
const FOCUS = {
  guest: { vmid: 140, type: 'qemu', status: 'running' },
  subject: { vmid: 140, links: ['eno7'] },
  tasks: [],
  isDueAtBoot: false,
  wasThere: () => true,
} as const;
const digestOn = (node: string, ...rows: Row[]) => ({
  ...digestOfRows([...ordinaryDays(), ...rows]),
  node,
  from: 0,
  isWhole: true,
});
const ofGuest = (...rows: Row[]) =>
  mergeEvents(ALWAYS, journalEvents(narrowDigestToGuest(digestOn('a', ...rows), FOCUS), ALWAYS));
const REPORT: Row = [900, 'pve-ha-lrm[4]: unable to start service vm:140', 3];

test("a guest's timeline has the lines about what it stands on", () => {
  const down = (port: string) => ofGuest([900, `kernel: igc ${port}: NIC Link is Down`]);
  expect([down('eno7').length, down('eno8').length]).toEqual([1, 0]);
});

test("the node's error just before HA's report leads, and an earlier one is only counted", () => {
  const error = (ago: number): Row => [ago, 'kernel: widget: probe failed', 3];
  const seen = (ago: number) => [
    leadOf(ofGuest(error(ago), REPORT))?.source,
    narrowDigestToGuest(digestOn('a', error(ago), REPORT), FOCUS).otherProblems.length,
  ];
  expect([seen(920), seen(5_000)]).toEqual([
    ['kernel', 0],
    ['journal', 1],
  ]);
});

test('a relocation that worked is no trouble', () => {
  const line = "pve-ha-crm[4]: relocation policy successful for 'vm:140' on node 'b', failed nodes: a";
  expect(ofGuest([900, line]).map(({ level }) => level)).toEqual(['info']);
});

test('a line stands once for the nodes that logged it at one time', () => {
  const on = (node: string, ago: number) => journalEvents(digestOn(node, [ago, 'kernel: widget: probe failed']), ALWAYS);
  expect(foldNodes(mergeEvents(ALWAYS, on('a', 900), on('b', 899), on('c', 300))).map(({ node }) => node)).toEqual(['a', 'c']);
});

test('lines that are not quoted may differ, and are not folded', () => {
  const on = (node: string) => journalEvents(digestOn(node, [900, `widgetd[4]: failed on ${node}`, 3]), ALWAYS);
  expect(foldNodes(mergeEvents(ALWAYS, on('a'), on('b')))).toHaveLength(2);
});

test('a line about a task that is still under way is no echo', () => {
  const upid = 'UPID:a:000000A1:000000B2:000000C3:qmstart:140:root@pam:';
  const isEcho = (count: number, startedBefore: number) => {
    const lines = repeated(count, 900, 5, () => `pve-ha-lrm[4]: Task '${upid}' still active, waiting`);
    const events = journalEvents(digestOn('a', ...lines), ALWAYS);
    return events.map((event) => isEchoOfTask(event, parseTasks([{ upid, starttime: event.time - startedBefore }])));
  };
  expect([isEcho(1, 5), isEcho(1, HOUR), isEcho(100, 5)]).toEqual([[true], [false], [false]]);
});

test('an error that names a task is no echo', () => {
  const upid = 'UPID:a:000000A1:000000B2:000000C3:qmstart:140:root@pam:';
  const events = journalEvents(digestOn('a', [900, `pvedaemon[7]: unable to open the log of ${upid}`, 3]), ALWAYS);
  expect(events.map((event) => isEchoOfTask(event, parseTasks([{ upid, starttime: event.time }])))).toEqual([false]);
});

test("a task's echo before an end goes only if the task is listed, and a log-in is routine", () => {
  const upid = 'UPID:a:000000A1:000000B2:000000C3:qmstart:140:root@pam:';
  const digest = digestOn(
    'a',
    [950, `pvedaemon[7]: start VM 140: ${upid}`],
    [940, 'systemd-logind[3]: Removed session 4.'],
    [800, 'kernel: Linux version 6.14.0'],
  );
  const events = journalEvents(digest, ALWAYS);
  const tasks = parseTasks([{ upid, node: 'a', type: 'qmstart', id: '140', starttime: events[0]?.time }]);
  expect(events.map((event) => [isEchoOfTask(event, tasks), isEchoOfTask(event, []), event.isRoutine])).toEqual([
    [true, false, false],
    [false, false, true],
  ]);
});

test('a log-in that failed is no routine', () => {
  const events = journalEvents(digestOn('a', [900, "systemd[1]: session-4.scope: Failed with result 'timeout'.", 4]), ALWAYS);
  expect(events.map(({ isRoutine }) => isRoutine)).toEqual([false]);
});

test("several nodes' daily complaints stand once if only their figures differ", () => {
  const daily = (line: string) =>
    digestOn('a', ...repeated(100, 5 * DAY, HOUR, () => '').map(([ago]): Row => [ago, `kernel: ${line}`, 4])).chronic;
  const lines = ['widget woke after 5.1 s', 'widget woke after 6.2 s', 'gadget is asleep'];
  expect(chronicLines(lines.flatMap(daily))).toHaveLength(2);
});

test('an earlier fault leads a guest, though its own warning comes first among its lines', () => {
  const hang: Row = [950, 'kernel: INFO: task sync:9 blocked for more than 122 seconds.', 3];
  expect(leadOf(ofGuest(hang, [900, 'kernel: tap140i0: dropped a packet', 4]))?.lines?.fault).toBe('hang');
});

test("a crash's first line leads the last lines of the same second", () => {
  const digest = digestOn(
    'a',
    [900, 'kernel: BUG: kernel NULL pointer dereference, address: 0000000000000008', 1],
    ...repeated(8, 900, 0, (n) => `kernel: Oops: 0002 [#${n + 1}] SMP`),
    [900, 'kernel: Kernel panic - not syncing: Fatal exception', 0],
    [800, 'kernel: Linux version 6.14.0'],
  );
  const firsts = journalEvents(digest, ALWAYS).filter(({ place }) => place === 0);
  expect(firsts.map(({ lines }) => lines)).toEqual([digest.unusual[0]]);
});

const SECTORS = repeated(6, 9_500, 1_800, () => 'smartd[5]: Device: /dev/sdq [SAT], 8 Currently unreadable (pending) sectors');

test("a disk's bad sectors lead only if nothing has failed", () => {
  const logged = journalEvents(digestOn('a', ...SECTORS), ALWAYS);
  const time = (logged[0]?.time ?? 0) + HOUR;
  const failure = {
    kind: 'run',
    time,
    source: 'task',
    level: 'error',
    node: 'a',
    vmid: 140,
    what: 'qmstart 140 failed',
  } as const;
  expect([leadOf([...logged, failure]), leadOf(logged)?.lines?.fault]).toEqual([failure, 'bad-sectors']);
});

test("the bad sectors of a disk that isn't known to be the guest's are only counted", () => {
  expect(narrowDigestToGuest(digestOn('a', ...SECTORS), FOCUS)).toMatchObject({
    unusual: [],
    otherProblems: [{ fault: 'bad-sectors' }],
  });
});

test('a new line in harmless words is in the headline', () => {
  const events = journalEvents(digestOn('a', [900, 'kernel: widget0: gone fishing']), ALWAYS);
  const span = { from: 0, to: events[0]?.time ?? 0 };
  expect(summaryOf(timelineLines(events, span, { incidents: [], gaps: NO_GAPS, hasJournal: true }))).toContain('gone fishing');
});

test("a guest's timeline without trouble quotes the node's most telling line", () => {
  const { otherProblems } = narrowDigestToGuest(digestOn('a', [900, 'kernel: widget: probe failed', 3]), FOCUS);
  const context = { incidents: [], gaps: NO_GAPS, hasJournal: true, otherProblems: { node: 'a', lines: otherProblems } };
  expect(summaryOf(timelineLines([], { from: 0, to: HOUR }, context))).toContain('widget: probe failed');
});

test("a line about some VM's virtual CPU is in each VM's timeline, without being called its own", () => {
  const digest = digestOn('a', [900, 'kernel: x86/split lock detection: #AC: CPU 1/KVM/6044 took a split_lock trap']);
  const newsOf = (type) => narrowDigestToGuest(digest, { ...FOCUS, guest: { ...FOCUS.guest, type } }).unusual;
  expect([newsOf('qemu'), newsOf('lxc')]).toMatchObject([[{ vmids: [], level: 'info' }], []]);
});

test("the node's undelivered mail is no guest's matter", () => {
  const digest = digestOn('a', [900, 'postfix/smtp[7]: to=<it@example.com>, status=deferred (connection refused)']);
  expect([digest.unusual.length, narrowDigestToGuest(digest, FOCUS).otherProblems]).toEqual([1, []]);
});

test("a virtual CPU that is named without its thread is in a VM's timeline too", () => {
  const digest = digestOn('a', [900, 'kernel: CPU 0/KVM: page allocation failure: order:0, mode:0x20', 4]);
  expect(narrowDigestToGuest(digest, FOCUS).unusual).toMatchObject([{ program: 'kernel', level: 'error' }]);
});
