import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row } from '../../test/support/digest.ts';
import { problemLinesIn } from './digest-lines.ts';

const NOW = digestOfRows([[0, 'kernel: widget failed']]).unusual[0]?.first ?? 0;
const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
const upid = (pid: number, ago: number, subject: string, node = 'n1'): string =>
  `UPID:${node}:${hex(pid)}:00000001:${hex(NOW - ago)}:${subject}:root@pam:`;
const begins = (pid: number, ago: number, subject: string): Row => [
  ago,
  `pvedaemon[70]: <root@pam> starting task ${upid(pid, ago, subject)}`,
];
const ends = (pid: number, began: number, ago: number, subject: string): Row => [
  ago,
  `pvedaemon[70]: <root@pam> end task ${upid(pid, began, subject)} failed`,
];
const fails = (pid: number, ago: number, program = 'pvedaemon'): Row => [ago, `${program}[${pid}]: widget is locked`, 3];

/** For each complaint, its guests and whether it is a task's. */
function owners(...rows: readonly Row[]) {
  const { unusual } = digestOfRows([...ordinaryDays(), ...rows]).linesAbout(({ example }) => example === 'widget is locked');
  return problemLinesIn(unusual)
    .toSorted((a, b) => a.first - b.first)
    .map(({ vmids, isOfTask }) => [...vmids, isOfTask]);
}

test("a worker's error is its task's guest's, whichever line has the UPID", () => {
  const own: Row = [900, `pvedaemon[500]: start VM 140: ${upid(500, 900, 'qmstart:140')}`];
  for (const line of [begins(500, 900, 'qmstart:140'), own, ends(500, 900, 898, 'qmstart:140')])
    expect(owners(line, fails(500, 899))).toEqual([[140, true]]);
});

test('the same error of two workers stays apart, even of two tasks that look alike', () => {
  const tasks = [begins(500, 900, 'qmmove:140'), begins(501, 890, 'qmmove:141'), begins(502, 880, 'qmmove:141')];
  expect(owners(...tasks, fails(500, 875), fails(502, 870))).toEqual([
    [140, true],
    [141, true],
  ]);
});

test('a PID is a worker only from its start to its end, in one boot and one program', () => {
  const task = [begins(500, 900, 'qmstart:140'), ends(500, 900, 890, 'qmstart:140')];
  expect(owners(...task, fails(500, 910))).toEqual([[false]]);
  expect(owners(...task, fails(500, 880))).toEqual([[false]]);
  expect(owners(...task, fails(500, 895, 'qm'))).toEqual([[false]]);
  expect(owners(...task, begins(500, 885, 'qmstart:141'), fails(500, 880))).toEqual([[141, true]]);
  const reboot: Row = [5_000, 'kernel: Linux version 6.14.0'];
  expect(owners(begins(500, 9_000, 'qmstart:140'), reboot, fails(500, 880))).toEqual([[false]]);
});

test("another node's task claims no process here", () => {
  const mention: Row = [900, `pvedaemon[70]: waiting for ${upid(500, 900, 'qmstart:140', 'n2')}`];
  expect(owners(mention, fails(500, 899))).toEqual([[false]]);
});

test("a task that a task starts has its own guest, and an OSD's number is not a guest", () => {
  const inner: Row = [899, `pvedaemon[500]: <root@pam> starting task ${upid(501, 899, 'qmstart:140')}`];
  expect(owners(begins(500, 900, 'startall:'), inner, fails(501, 898), fails(500, 890))).toEqual([[140, true], [true]]);
  expect(owners(begins(500, 900, 'cephdestroyosd:140'), fails(500, 899))).toEqual([[true]]);
});

test('the lines of a backup job belong to the guest whose turn it is', () => {
  const job = (ago: number, text: string): Row => [ago, `pvedaemon[500]: ${text}`];
  const turns = [
    job(900, 'INFO: Starting Backup of VM 140 (qemu)'),
    job(890, 'ERROR: Backup of VM 140 failed - no reason'),
    job(889, 'INFO: Starting Backup of VM 141 (lxc)'),
    job(880, 'INFO: Finished Backup of VM 141 (00:00:09)'),
  ];
  expect(owners(begins(500, 901, 'vzdump:'), ...turns, fails(500, 895), fails(500, 885), fails(500, 875))).toEqual([
    [140, true],
    [141, true],
    [true],
  ]);
});

test("a worker's complaint about a file that all guests share is not its guest's", () => {
  const complaint = "file /etc/pve/storage.cfg line 11 (section 'nas') - unable to parse value of 'prune': unknown property type";
  const digest = digestOfRows([...ordinaryDays(), begins(500, 900, 'vzdump:140'), [899, `pvedaemon[500]: ${complaint}`, 4]]);
  const { unusual } = digest.linesAbout(({ example = '' }) => example.includes('storage.cfg'));
  expect(unusual).toMatchObject([{ vmids: [], isOfTask: false }]);
});
