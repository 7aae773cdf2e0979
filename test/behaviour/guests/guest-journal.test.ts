/** Which of its node's lines stand beside a guest or a task in trouble. */

import { describe, expect, test } from 'vitest';
import { type GuestPast, guestJournalIn, isSymptom } from '../../../src/models/related-lines/guest-journal.ts';
import { linesAboutGuest } from '../../../src/models/related-lines/guest-lines.ts';
import { parseTasks, type Task } from '../../../src/pve/tasks/read-tasks.ts';
import { linesOfTask } from '../../../src/tools/tasks/read-task-journal.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../support/digest.ts';

const NOW = digestOfRows([[0, 'kernel: widget failed']]).unusual[0]?.first ?? 0;
const digest = (rows: readonly Row[]) => digestOfRows([...ordinaryDays(), ...rows]);
const SOUND: GuestPast = {
  guest: { vmid: 140, type: 'qemu', status: 'stopped' },
  since: 0,
  tasks: [],
  problemTimes: [],
  isUnasked: false,
  isDueAtBoot: false,
};

function journalOf(past: Partial<GuestPast>, ...rows: readonly Row[]) {
  const read = digest(rows);
  return guestJournalIn(read, linesAboutGuest(read, { vmid: 140 }), { ...SOUND, ...past });
}

function starts(...rows: readonly (readonly [ago: number, status: string])[]): readonly Task[] {
  return parseTasks(
    rows.map(([ago, status]) => {
      const upid = `UPID:n1:00000001:00000002:${(NOW - ago).toString(16).toUpperCase()}:qmstart:140:root@pam:`;
      return { upid, starttime: NOW - ago, endtime: NOW - ago + 2, status };
    }),
  );
}

const _whole = (tasks: readonly Task[]) => ({ tasks, mayHaveOlder: false });

describe("a node's fault", () => {
  const hang = (ago: number): Row => [ago, 'kernel: INFO: task sync:9 blocked for more than 122 seconds.'];
  const problemTimes = [{ from: NOW - 3_000, to: NOW - 2_900 }];

  test('is quoted only beside trouble of that time', () => {
    expect(journalOf({ problemTimes }, hang(2_800))).toMatchObject({ nearby: [{ fault: 'hang' }] });
    expect(journalOf({ problemTimes }, hang(9_000))).toMatchObject({ nearby: [] });
    expect(journalOf({}, hang(2_800))).toMatchObject({ nearby: [] });
  });

  test('that goes on is of that time, and one that came before and after is not', () => {
    const steady = repeated(30, 9_000, 300, () => hang(0)[1]);
    expect(journalOf({ problemTimes }, ...steady).nearby).toHaveLength(1);
    expect(journalOf({ problemTimes }, hang(9_000), hang(100)).nearby).toEqual([]);
  });

  test("is quoted beside the guest's own errors", () => {
    expect(journalOf({}, hang(2_800), [2_790, 'qm[4]: VM 140 qmp command failed', 3]).nearby).toHaveLength(1);
  });
});

test("a node's other trouble counts only in the seconds before an unasked stop", () => {
  const stop: Row = [900, 'systemd[1]: 140.scope: Deactivated successfully.'];
  const shown = (ago: number, isUnasked = true) =>
    journalOf({ isUnasked }, [ago, 'kernel: widget: read failed'], stop).nearby.length;
  expect([shown(905), shown(1_200), shown(800), shown(905, false)]).toEqual([1, 0, 0, 0]);
});

describe('a boot that went wrong', () => {
  const ERROR = 'cannot reach the gizmo socket';
  const boot: readonly Row[] = [
    [DAY / 2, 'kernel: Linux version 6.8.0'],
    ...['alpha', 'beta', 'gamma', 'gizmo'].map(
      (unit): Row => [DAY / 2 - 5, `systemd[1]: a.target: Found ordering cycle on ${unit}.socket/start`, 4],
    ),
    [DAY / 2 - 30, `pve-guests[9]: ${ERROR}`, 3],
    [5 * HOUR, 'kernel: widget: read failed'],
  ];
  const failures = starts([600, ERROR], [DAY / 2 - 29, ERROR]);
  const shown = (past: Partial<GuestPast>) =>
    journalOf(past, ...boot).ofBoot.map((group) => group.example?.match(/\w+\.socket/)?.[0]);

  test('is quoted if every start has failed since, beginning with the unit that the error names', () => {
    expect(shown({ tasks: [...failures, ...starts([DAY, 'OK'])] })).toEqual(['gizmo.socket', 'alpha.socket']);
  });

  test('or if it should have started the guest, and did not try', () => {
    expect([shown({ isDueAtBoot: true }).length > 0, shown({}).length > 0]).toEqual([true, false]);
  });

  test('is not once the guest has run', () => {
    const tasks = starts([600, ERROR], [HOUR, 'OK']);
    expect(shown({ tasks })).toEqual([]);
  });
});

test("a failed task shows its node's trouble of that moment, but not its own status again", () => {
  const [task] = starts([600, 'start of VM 140 failed']);
  const rows: readonly Row[] = [
    [599, 'kernel: page allocation failure'],
    [598, 'pvedaemon[4]: start of VM 140 failed', 3],
    [400, 'kernel: widget: read failed'],
  ];
  expect(task && linesOfTask(digest(rows), task, [{ vmid: 140 }])).toMatchObject([{ program: 'kernel', first: NOW - 599 }]);
});

test("a line about an unknown VM's virtual CPU is shown only beside a VM's trouble", () => {
  const trap: Row = [900, 'kernel: x86/split lock detection: #AC: CPU 1/KVM/6044 took a split_lock trap'];
  const problemTimes = [{ from: NOW - DAY, to: NOW }];
  expect(journalOf({ problemTimes }, trap)).toMatchObject({ own: [], nearby: [{ program: 'kernel' }] });
  expect(journalOf({}, trap).nearby).toEqual([]);
  expect(journalOf({ problemTimes, guest: { ...SOUND.guest, type: 'lxc' } }, trap).nearby).toEqual([]);
});

test('a daily complaint about what a guest stands on is shown only if the guest is in trouble', () => {
  const read = digest(repeated(5, 4 * DAY + HOUR, DAY, () => 'kernel: igc eno7: NIC Link is Down'));
  const about = linesAboutGuest(read, { vmid: 140, links: ['eno7'] });
  const chronicWith = (problemTimes) => guestJournalIn(read, about, { ...SOUND, problemTimes }).below.length;
  expect([chronicWith([]), chronicWith([{ from: NOW - DAY, to: NOW }])]).toEqual([0, 1]);
});

test.each([
  ['passes by itself', 'pvestatd[7]: eno7: authentication failure', 5],
  ['reports no trouble', 'kernel: igc eno7: renamed from eth0', 1_100],
])('a daily line that %s is left out, although the guest is in trouble', (_, line, perDay) => {
  const read = digest([4, 3, 2, 1, 0].flatMap((days) => repeated(perDay, days * DAY + HOUR, 2, () => line)));
  const about = linesAboutGuest(read, { vmid: 140, links: ['eno7'] });
  expect(read.chronic).toHaveLength(1);
  expect(guestJournalIn(read, about, { ...SOUND, problemTimes: [{ from: NOW - DAY, to: NOW }] })).toMatchObject({
    below: [],
    chronic: [],
  });
});

describe("a task's error", () => {
  const LOCKED = 'VM is locked (backup)';
  const worker = (subject: string, text: string): Row[] => {
    const upid = `UPID:n1:000001F4:00000002:${(NOW - 600).toString(16).toUpperCase()}:${subject}:root@pam:`;
    return [
      [600, `pvedaemon[70]: <root@pam> starting task ${upid}`],
      [599, `pvedaemon[500]: ${text}`, 3],
    ];
  };
  const problemTimes = [{ from: NOW - 610, to: NOW - 590 }];

  test.each([
    ['qmstart:141', LOCKED],
    ['qmstart:141', 'the device is in use by VM 140'],
    ['vzdump:', "unable to find command 'sendmail'"],
  ])('of %s is shown neither with another guest nor with its task: %s', (subject, text) => {
    const rows = worker(subject, text);
    expect(journalOf({ problemTimes }, ...rows)).toMatchObject({ own: [], below: [], nearby: [] });
    const [task] = starts([600, 'start failed']);
    expect(task && linesOfTask(digest(rows), task, [{ vmid: 140 }])).toEqual([]);
  });

  test("is its own guest's, unless the task's status says the same", () => {
    const rows = worker('qmstart:140', LOCKED);
    expect(journalOf({}, ...rows).own).toMatchObject([{ example: LOCKED }]);
    expect(journalOf({ tasks: starts([600, LOCKED]) }, ...rows).own).toEqual([]);
  });
});

test("a fault that a request reveals is shown, but doesn't date the guest's trouble", () => {
  const revealed: Row = [900, "pvedaemon[7]: vm 140 - unable to parse value of 'memory' - format error", 4];
  const ping: Row = [900, "pvedaemon[7]: VM 140 qga command 'guest-ping' failed - got timeout", 3];
  const hang: Row = [890, 'kernel: INFO: task sync:9 blocked for more than 122 seconds.'];
  expect(journalOf({}, revealed, ping, hang)).toMatchObject({ own: [{ isProvoked: true, level: 'info' }], nearby: [] });
});

test("a worker's line is no symptom of its own, as its task may have succeeded", () => {
  const line = { ...digestOfRows([[0, 'kernel: widget failed']]).unusual[0], level: 'error' };
  expect([false, true].map((isOfTask) => isSymptom({ ...line, isOfTask }))).toEqual([true, false]);
});

test('a daily error is a symptom, and a daily warning is not', () => {
  const daily = (line: string) =>
    digestOfRows([0, 1, 2, 3, 4].map((day): Row => [day * 86_400 + 900, line])).unusual.map(isSymptom);
  expect([daily('kernel: tap140i0: read failed'), daily('kernel: tap140i0: dropped a packet')]).toEqual([[true], [false]]);
});

test('a change of settings is not that of a later guest with the same id', () => {
  const change: Row = [900, 'pvedaemon[4]: <ann@pve> update VM 140: -memory 1024'];
  expect(journalOf({}, change).settingChange).toMatchObject({ user: 'ann@pve' });
  expect(journalOf({ since: NOW - 60 }, change).settingChange).toBeUndefined();
});
