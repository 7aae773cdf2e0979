import { describe, expect, test } from 'vitest';
import { digestOfRows, NOW, ordinaryDays, type Row, repeated } from '../../../test/support/digest.ts';
import { summaryOf } from '../../answer/summary.ts';
import { NO_GAPS } from '../../api/reading.ts';
import type { Level } from '../../logs/digest.ts';
import type { Replication } from '../../pve/ha/read-replication.ts';
import type { Inventory, Node } from '../../pve/inventory/inventory.ts';
import { nodeBootEvents } from '../../tools/timeline/boot-events.ts';
import { shortenTimeline } from '../../tools/timeline/brief.ts';
import { journalEvents } from '../../tools/timeline/journal-events.ts';
import { replicationEvents } from '../../tools/timeline/task-events.ts';
import { timelineLines } from '../../tools/timeline/timeline-headline.ts';
import { timelineTables } from '../../tools/timeline/timeline-tables.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { incidentsIn } from './incidents.ts';
import { withNames } from './shared-parts.ts';
import { mergeEvents, type TimelineEvent } from './timeline.ts';
import { leadOf } from './worst-incident.ts';

const SPAN = { from: NOW - DAY, to: NOW };

const KINDS = { kernel: 'journal', journal: 'journal', boot: 'boot', guest: 'outage', task: 'run', replication: 'run' };

function event(ago: number, source: TimelineEvent['source'], level: Level, more: Partial<TimelineEvent> = {}): TimelineEvent {
  const kind = KINDS[source] ?? 'other';
  return { kind, time: NOW - ago, source, level, node: 'n1', vmid: undefined, what: `${source} ${ago}`, ...more };
}

function logged(...rows: Row[]): readonly TimelineEvent[] {
  const digest = { ...digestOfRows([...ordinaryDays(), ...rows]), node: 'n1', from: 0, isWhole: true };
  const boots = nodeBootEvents({ node: 'n1' } as Node, { logged: digest.boots, crashes: [] }, NOW);
  return mergeEvents(SPAN, journalEvents(digest, SPAN), boots);
}

const lead = (...events: TimelineEvent[]) => leadOf(incidentsIn(mergeEvents(SPAN, events)));
const tableOf = (events: readonly TimelineEvent[]) => timelineTables(events, incidentsIn(events), 'info');

const KILL = 'kernel: Out of memory: Killed process 77 (x)';
const DISK = 'kernel: I/O error, dev sda, sector 8';
const OFFLINE = "pvestatd[9]: storage 'nas' is not online";
const LIMIT = 'kernel: Memory cgroup out of memory: Killed process 77 (java)';
const UNIT = "systemd[1]: fstrim.service: Failed with result 'exit-code'.";
const MAIL = 'postfix/smtp[7]: connect to mx.example.com[192.0.2.9]:25: Connection refused';
const BOOT = 'kernel: Linux version 6.14.0';

describe('what belongs together', () => {
  const sizes = (...events: TimelineEvent[]) => incidentsIn(mergeEvents(SPAN, events)).map(({ events }) => events.length);
  const failed = (ago: number, vmid: number) => event(ago, 'task', 'error', { vmid });

  test("a node's fault takes the tasks that fail with it, but not those of another hour or node", () => {
    const disk = logged([900, DISK]);
    expect(sizes(...disk, failed(890, 140), failed(880, 141))).toEqual([3]);
    expect(sizes(...disk, failed(90, 140), { ...failed(890, 141), node: 'n2' })).toEqual([1, 1, 1]);
  });

  test('an incident that came back after a boot lists its episodes oldest first', () => {
    const recurring = (vmid: number, ...hoursAgo: number[]) => {
      const episodes = hoursAgo.map((hours) => ({ from: NOW - hours * HOUR, to: NOW - hours * HOUR }));
      return event(hoursAgo[0] * HOUR, 'task', 'error', { vmid, episodes });
    };
    const boots = [18, 10].map((hours) => event(hours * HOUR, 'boot', 'info', { previousEnd: 'clean' }));
    const incidents = incidentsIn(mergeEvents(SPAN, [recurring(140, 22, 6), recurring(141, 14, 2), ...boots]));
    const { episodes } = incidents.find(({ lead }) => lead.vmid === 141);
    expect(episodes.map(({ from }) => (NOW - from) / HOUR)).toEqual([14, 2]);
  });

  test("a failed task takes neither another guest's, nor the node's next line", () => {
    expect(sizes(failed(900, 140), failed(890, 141), ...logged([880, OFFLINE]))).toEqual([1, 1, 1]);
  });

  test("a guest's failed start is led by its task, and doesn't take the node's next line", () => {
    const unit = "systemd[1]: pve-container@140.service: Failed with result 'exit-code'.";
    const incidents = incidentsIn(mergeEvents(SPAN, logged([901, unit], [880, OFFLINE]), [failed(900, 140)]));
    expect(incidents.map(({ events }) => events.map(({ source }) => source))).toEqual([['journal'], ['task', 'journal']]);
  });

  test('two services that fail minutes apart are two incidents', () => {
    const fails = (ago: number, name: string): Row => [ago, `systemd[1]: ${name}.service: Failed with result 'signal'.`];
    expect(sizes(...logged(fails(900, 'one'), fails(500, 'other')))).toEqual([1, 1]);
  });

  test.each([LIMIT, MAIL])("what can't spread doesn't take the node's next trouble: %s", (line) => {
    expect(sizes(...logged([900, line], [870, DISK]))).toEqual([1, 1]);
  });

  test("undelivered mail isn't taken for an effect", () => {
    expect(sizes(...logged([900, DISK], [870, MAIL]))).toEqual([1, 1]);
  });

  test("a guest's failure joins the lines that end with it, however long ago they began", () => {
    const line = 'pvescheduler[9]: 140-0: got unexpected replication job error - no space left on device';
    const lines = logged(...repeated(6, 9_000, 1_500, () => line));
    const at = (ago: number) => event(ago, 'replication', 'error', { vmid: 140 });
    expect([sizes(...lines, at(1_510)), sizes(...lines, at(4_000))]).toEqual([[2], [1, 1]]);
  });

  test('a failing replication job is one incident, also in a period that ends before its last run', () => {
    const state = { lastSync: NOW - 9_000, lastTry: NOW - 900, failCount: 4 };
    const jobs = [{ job: { id: '140-0', vmid: 140, source: 'n1' }, state }] as Replication[];
    const spans = [SPAN, { ...SPAN, to: NOW - HOUR }];
    expect(spans.map((span) => sizes(...mergeEvents(span, replicationEvents(jobs, span))))).toEqual([[1], [1]]);
  });

  test("a daily failure doesn't take in what is new", () => {
    expect(sizes(...logged(...repeated(5, 4 * DAY + HOUR, DAY, () => OFFLINE), [HOUR - 10, DISK]))).toEqual([1, 1]);
  });

  test("one daemon's complaints belong together, though minutes lie between them", () => {
    expect(sizes(...logged([900, OFFLINE], [500, 'pvestatd[9]: unable to read the file']))).toEqual([2]);
  });

  test('an incident that comes back stands once, with each time', () => {
    const rows = [20, 12, 2].flatMap((hours): Row[] => [
      [hours * HOUR, DISK],
      [hours * HOUR - 10, OFFLINE],
    ]);
    expect(tableOf(logged(...rows)).incidents).toMatchObject([
      { fault: 'disk errors', times: 3, time: NOW - 20 * HOUR, until: NOW - 2 * HOUR + 10, touched: ['sda', "storage 'nas'"] },
    ]);
  });

  test("an effect that comes back without its cause isn't hidden behind it", () => {
    const { incidents } = tableOf(logged([20 * HOUR, DISK], [20 * HOUR - 10, OFFLINE], [HOUR, OFFLINE]));
    expect(incidents).toMatchObject([{ time: NOW - HOUR }, { fault: 'disk errors' }]);
  });

  test('each event names its incident, and routine has none', () => {
    const infos = [event(950, 'task', 'info'), event(940, 'task', 'info', { isRoutine: true }), event(9_000, 'task', 'info')];
    const { events } = tableOf(mergeEvents(SPAN, logged([20_000, KILL], [900, DISK]), infos));
    expect(events).toMatchObject({ rows: [1, undefined, 2, undefined, 2].map((incident) => ({ incident })) });
  });
});

describe('one cause on several nodes', () => {
  const clusterWith = (shared: boolean) =>
    ({
      guests: [{ vmid: 140, name: 'web' }],
      storages: ['n1', 'n2'].flatMap((node) => ['nas', 'usb'].map((storage) => ({ node, storage, shared }))),
    }) as unknown as Inventory;
  const rowsOf = (events: TimelineEvent[], shared = true) =>
    tableOf(mergeEvents(SPAN, events).map((one) => withNames(one, clusterWith(shared)))).incidents;
  const on = (node: string, ...rows: Row[]) => logged(...rows).map((one) => ({ ...one, node }));
  const away = repeated(30, 9_000, 100, () => OFFLINE);
  const backup = (ago: number, reason: string) => event(ago, 'task', 'error', { node: 'n2', name: 'backup failed', reason });
  const hang = (vmid: number, isMerelyUsed = true) =>
    event(7_000, 'guest', 'error', { vmid, outage: 'hung', storages: [{ storage: 'nas', shared: true, isMerelyUsed }] });

  test('a shared storage that is away is one row, with the backup that it fails', () => {
    expect(rowsOf([...on('n1', ...away), ...on('n2', ...away), backup(7_000, "storage 'nas' is not online")])).toMatchObject([
      { title: 'n1 logged a problem with storage nas', nodes: ['n1', 'n2'], times: 1 },
    ]);
  });

  test("local storages of one name are each node's own", () => {
    expect(rowsOf([...on('n1', ...away), ...on('n2', ...away)], false)).toHaveLength(2);
  });

  test.each([
    ['another storage', backup(7_000, "storage 'usb' is not online")],
    ['a volume that is missing', backup(7_000, "volume 'nas:iso/a.iso' does not exist")],
    ['another time', backup(900, "storage 'nas' is not online")],
    ["a guest's task on the same node", event(8_500, 'task', 'error', { vmid: 140 })],
    ['a guest that goes down just then', event(8_990, 'guest', 'warning', { vmid: 140, outage: 'down' })],
  ])('%s stands apart', (_, other) => {
    expect(rowsOf([...on('n1', ...away), other])).toHaveLength(2);
  });

  test('VMs that hang join their storage only if something shows that it has a problem', () => {
    const cases = [
      [hang(140), hang(141)],
      [hang(140), hang(141), ...on('n2', ...away)],
      [hang(140, false), hang(141, false)],
    ];
    expect(cases.map((events) => rowsOf(events)?.length)).toEqual([2, 1, 1]);
  });

  test.each([
    'corosync[5]: [KNET  ] link: host: 3 link: 0 is down',
    'ceph-osd[5]: heartbeat_check: no reply from 192.0.2.3:6804 osd.3 failed',
  ])('what two nodes log about one part is one row: %s', (line) => {
    expect(rowsOf([...on('n1', [900, line]), ...on('n2', [890, line])])).toMatchObject([{ nodes: ['n1', 'n2'] }]);
  });

  test("a complaint of corosync that is days old doesn't take in a new one", () => {
    const line = 'corosync[5]: [KNET  ] link: host: 3 link: 0 is down';
    const old = on('n1', [900, line]).map((one) => ({ ...one, lines: one.lines && { ...one.lines, isNothingNew: true } }));
    expect(rowsOf([...old, ...on('n2', [890, line])])).toHaveLength(2);
  });

  test("the disks of two nodes aren't one part", () => {
    expect(rowsOf([...on('n1', [900, DISK]), ...on('n2', [900, DISK])])).toHaveLength(2);
  });

  test("both ends of a migration are one row, which begins with the guest's name", () => {
    const start = event(900, 'task', 'error', { node: 'n2', vmid: 140, name: 'start failed', reason: 'no bridge' });
    expect(rowsOf([start, event(895, 'task', 'error', { vmid: 140 })])).toMatchObject([
      { title: 'Start failed for guest 140 (web)', reason: 'no bridge', serious: false },
    ]);
  });

  test("a title names nothing that its reason doesn't explain", () => {
    const line = on('n1', [900, 'pvedaemon[9]: VM 140 failed to connect to its socket']);
    const failed = event(890, 'task', 'error', { vmid: 140, name: 'backup failed' });
    const entry = event(9_000, 'log', 'error', { name: 'a problem in Proxmox VE' });
    expect(rowsOf([...line, failed, entry])).toMatchObject([
      { title: 'n1 logged a problem with guest 140 (web)' },
      { title: 'The cluster log shows a problem on n1' },
    ]);
  });

  test('a replication job that has failed for days spans the period', () => {
    const state = { lastSync: NOW - 9 * DAY, lastTry: NOW - 900, failCount: 400 };
    const jobs = [{ job: { id: '140-0', vmid: 140, source: 'n1' }, state }] as Replication[];
    expect(rowsOf([...replicationEvents(jobs, SPAN)])).toMatchObject([
      { time: SPAN.from, until: NOW - 900, times: 400, serious: true },
    ]);
  });
});

describe('what leads', () => {
  test("the journal's line, though a task failed earlier", () => {
    expect(lead(event(9_000, 'task', 'error'), ...logged([900, OFFLINE]))?.source).toBe('journal');
  });

  test('a warning, but only ahead of an error that follows it soon', () => {
    const down = logged([9_000, 'kernel: eno2: Link is Down']);
    const sources = [8_950, 900].map((ago) => lead(...down, event(ago, 'task', 'error'))?.source);
    expect(sources).toEqual(['kernel', 'task']);
  });

  test('a line that says what is wrong, ahead of an earlier one that only has the priority', () => {
    const events = logged([900, 'systemd-udevd[3]: sda: still at work', 4], [880, 'kernel: nfs: server nas not responding', 5]);
    expect(lead(...events)?.source).toBe('kernel');
  });

  test('a guest that went down, ahead of a stray error of hours before', () => {
    const death = event(100, 'guest', 'error', { vmid: 140, outage: 'down' });
    expect(lead(...logged([9_000, UNIT]), death)).toBe(death);
  });

  test('a new warning, ahead of a daily error', () => {
    const events = logged(...repeated(5, 4 * DAY + HOUR, DAY, () => OFFLINE), [900, 'kernel: eno2: Link is Down']);
    expect([events.length, lead(...events)?.source]).toEqual([2, 'kernel']);
  });

  test('not a failed log-in, ahead of a failed task', () => {
    expect(lead(event(9_000, 'log', 'error'), event(900, 'task', 'error'))?.source).toBe('task');
  });
});

describe('boots', () => {
  test('each keeps its own cause, and what failed after it stands apart', () => {
    const oops = 'kernel: Oops: 0002 [#1]';
    const events = logged(
      [30_000, KILL],
      [29_900, BOOT],
      [20_000, oops],
      [19_950, BOOT],
      [19_940, DISK],
      [5_000, KILL],
      [4_900, BOOT],
    );
    expect(tableOf(events).incidents).toMatchObject([
      { boot: 'abrupt', cause: 'a process killed because the host was out of memory' },
      { boot: undefined, fault: 'disk errors' },
      { boot: 'abrupt', cause: 'a crash in the kernel', what: expect.stringContaining('Oops') },
      { boot: 'abrupt', cause: 'a process killed because the host was out of memory' },
    ]);
  });

  test('the headline names the boot that its lead belongs to', () => {
    const events = logged([30_000, BOOT], [5_000, KILL], [4_900, BOOT]);
    const headline = summaryOf(timelineLines(events, SPAN, { incidents: incidentsIn(events), gaps: NO_GAPS, hasJournal: true }));
    expect(headline).toMatch(/booted at 06:38Z.*Out of memory/);
  });

  test('a shutdown that the UPS asked for has that cause', () => {
    const shutdown: Row[] = [
      [1_001, 'upsmon[5]: Executing automatic power-fail shutdown'],
      [1_000, 'systemd-logind[3]: System is powering down.'],
      [990, 'systemd-journald[2]: Journal stopped'],
    ];
    const [boot] = tableOf(logged(...shutdown, [500, BOOT])).incidents;
    expect(boot).toMatchObject({ boot: 'clean', cause: 'a problem with the power supply' });
  });

  test.each([
    ['a storage that had been offline for hours', OFFLINE],
    ['bad sectors', 'smartd[5]: Device: /dev/sdq [SAT], 8 Currently unreadable (pending) sectors'],
  ])('%s: no cause, though it was the last line', (_, line) => {
    const events = logged(...repeated(30, 19_000, 600, () => line), [1_500, BOOT]);
    expect(tableOf(events).incidents[0]).toMatchObject({ boot: 'abrupt', cause: undefined });
  });

  test("a long-standing complaint isn't a second incident for being the last line", () => {
    const { incidents } = tableOf(logged(...repeated(30, 19_000, 600, () => OFFLINE), [1_500, BOOT]));
    expect(incidents).toHaveLength(2);
  });

  test.each([LIMIT, UNIT, MAIL])("what can't bring a node down is no cause, and keeps its own row: %s", (line) => {
    const { incidents } = tableOf(logged([1_000, line], [900, BOOT]));
    expect(incidents).toMatchObject([{ boot: 'abrupt', cause: undefined }, { boot: undefined }]);
  });

  test('of two crashes, the one with the more telling cause leads', () => {
    expect(lead(...logged([30_000, OFFLINE], [29_900, BOOT], [5_000, DISK], [4_900, BOOT]))?.lines?.fault).toBe('disk');
  });

  test('trouble before a clean shutdown is no cause', () => {
    const boot = event(900, 'boot', 'info', { previousEnd: 'clean', lastSeen: NOW - 950 });
    expect(incidentsIn([...logged([1_000, DISK]), boot])).toHaveLength(2);
  });

  test('trouble of hours before is no cause', () => {
    const { incidents } = tableOf(logged([30_000, KILL], [900, BOOT]));
    expect(incidents).toMatchObject([{ boot: 'abrupt', cause: undefined }, { boot: undefined }]);
  });
});

describe('the rows of the text', () => {
  const shownOf = (...events: TimelineEvent[]) => {
    const all = mergeEvents(SPAN, events);
    return shortenTimeline({ headline: '', sections: {}, gaps: NO_GAPS }, all, incidentsIn(all), NOW * 1000).shown;
  };
  const wordy = (ago: number, vmid: number, level: Level = 'error') =>
    event(ago, 'task', level, { vmid, what: `${ago} `.repeat(40) });

  test('every incident gets one before any gets a second', () => {
    const flood = Array.from({ length: 30 }, (_, at) => wordy(80_000 - at, 140));
    const others = Array.from({ length: 20 }, (_, at) => wordy(70_000 - at * 3_000, 200 + at, 'warning'));
    expect(shownOf(...flood, ...others)).toEqual([flood[0], ...others]);
  });

  test('if not all fit, the worst, the latest, the boots and those of other sources stay', () => {
    const errors = Array.from({ length: 60 }, (_, at) => wordy(80_000 - at * 1_000, 200 + at));
    const [boot, latest] = [event(85_000, 'boot', 'info', { previousEnd: 'clean' }), wordy(10, 140, 'warning')];
    const other = logged([82_000, 'kernel: eno2: Link is Down']);
    const shown = shownOf(...errors, boot, latest, ...other);
    expect(shown.length).toBeLessThan(errors.length);
    expect(shown).toEqual(expect.arrayContaining([errors[0], errors.at(-1), boot, latest, ...other]));
  });

  test('an event without a row is still named, by its fault or its program', () => {
    const others = Array.from({ length: 20 }, (_, at) => wordy(70_000 - at * 3_000, 200 + at));
    const all = mergeEvents(
      SPAN,
      others,
      logged([900, KILL], [890, DISK], [880, 'chronyd[4]: Could not send: failed'], [700, BOOT]),
    );
    const { sectionsForText } = shortenTimeline({ headline: '', sections: {}, gaps: NO_GAPS }, all, incidentsIn(all), NOW * 1000);
    expect(JSON.stringify(sectionsForText)).toContain('[2 more events: disk errors, chronyd, sda]');
  });

  test('an error that shares only its time with the lead keeps a row, and stands for the rest of its report', () => {
    const others = Array.from({ length: 20 }, (_, at) => wordy(70_000 - at * 3_000, 200 + at));
    const lines = logged(
      [900, 'ceph-osd[4]: unable to get device name: (22) Invalid argument', 3],
      [850, 'ceph-osd[5]: 1.12 shard 3 : candidate had a read error', 3],
      [850, 'ceph-osd[5]: 1.12 deep-scrub 1 errors', 3],
      [800, OFFLINE, 3],
    );
    const shown = shownOf(...others, ...lines);
    expect(lines.map((line) => shown.includes(line))).toEqual([true, true, false, true]);
  });

  test('what was done just before the lead goes ahead of other infos', () => {
    const before = event(80_100, 'task', 'info');
    const others = Array.from({ length: 40 }, (_, at) => wordy(at * 1_000, 200 + at, 'info'));
    expect(shownOf(event(80_000, 'task', 'error'), before, ...others)).toContain(before);
  });
});

test("in one second, the journal's lines keep the digest's order, ahead of other sources", () => {
  const inOrder = [
    event(5, 'journal', 'error', { place: 0 }),
    event(5, 'kernel', 'error', { place: 1 }),
    event(5, 'task', 'error'),
  ];
  expect(mergeEvents(SPAN, inOrder.toReversed())).toEqual(inOrder);
});

test("an OSD's own error leads, although its peers missed it first", () => {
  const events = logged(
    [900, 'ceph-osd[5]: osd.0 49 heartbeat_check: no reply from 192.0.2.3:6804 osd.3 failed'],
    [870, 'ceph-osd[4]: *** Caught signal (Aborted) **'],
    [869, 'systemd[1]: ceph-osd@3.service: Main process exited, code=killed, status=6/ABRT'],
    [840, 'ceph-osd[6]: osd.3 0 OSD:init: unable to mount object store'],
  );
  expect(incidentsIn(events).map(({ lead }) => lead.what)).toEqual([expect.stringContaining('object store')]);
});

test.each([
  ['at once on one node', 890, 'n1', 1],
  ['an hour apart', 4_500, 'n1', 2],
  ['on two nodes', 890, 'n2', 2],
])('the same line about two guests, %s, makes as many incidents as causes', (_, ago, node, count) => {
  const [first] = logged([900, 'pvedaemon[7]: failed to connect to monitor socket: Connection refused']);
  const lines = first?.lines;
  const events = [
    event(900, 'journal', 'error', { lines, place: 0, vmid: 200 }),
    event(ago, 'journal', 'error', { lines, place: 0, node, vmid: 201 }),
  ];
  expect(incidentsIn(mergeEvents(SPAN, events))).toHaveLength(count);
});
