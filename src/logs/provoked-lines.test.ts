import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../test/support/digest.ts';
import { DAY, HOUR } from '../util/time/durations.ts';
import { complaintsIn, groupText, problemLinesIn } from './digest-lines.ts';

const digest = (...rows: readonly Row[]) => digestOfRows([...ordinaryDays(), ...rows]);
const often = (line: string, count = 20): Row[] => repeated(count, 3_000, 5, () => line);
const NOW = digestOfRows([[0, 'kernel: widget failed']]).unusual[0]?.first ?? 0;

const PING = "VM 140 qga command failed - VM 140 qga command 'guest-ping' failed - got timeout";
const BAD_VALUE = "vm 140 - unable to parse value of 'memory' - type check ('integer') failed - got '2G'";
const AWAY = "unable to activate storage 'usb' - directory is expected to be a mount point but is not mounted: '/mnt/usb'";

test.each([
  'pveproxy[7]: proxy detected vanished client connection',
  'systemd[1]: Started systemd-timedated.service - Time & Date Service.',
  "dbus-daemon[7]: [system] Successfully activated service 'org.freedesktop.timedate1'",
])('%s is left out, however often it comes', (line) => {
  expect(digest(...often(line, 400))).toMatchObject({ unusual: [], chronic: [] });
});

test('a failure of timedated is real', () => {
  expect(
    problemLinesIn(digest([900, "systemd[1]: systemd-timedated.service: Failed with result 'timeout'."]).unusual),
  ).toHaveLength(1);
});

test.each([PING, 'VM 140 qga command failed - unable to open monitor socket'])('%s is no trouble and no fault', (text) => {
  const { unusual } = digest(...often(`pvedaemon[7]: ${text}`));
  expect(unusual).toMatchObject([{ level: 'info', isProvoked: true, vmids: [140] }]);
  expect(complaintsIn(unusual)).toEqual([]);
  expect(unusual.map(groupText).join()).not.toMatch(/\d times/);
});

test('a fault that requests reveal stands once, with its value, whichever daemons answered and for however many days', () => {
  const daily = repeated(5, 4 * DAY + HOUR, DAY, () => `pvedaemon[7]: ${BAD_VALUE}`);
  const { unusual, chronic } = digest(...daily, ...often(`pvedaemon[8]: ${BAD_VALUE}`), ...often(`pveproxy[9]: ${BAD_VALUE}`));
  expect(complaintsIn(unusual)).toMatchObject([{ level: 'info', example: expect.stringContaining("got '2G'") }]);
  expect(chronic).toEqual([]);
});

test.each([AWAY, BAD_VALUE, "widget 'a' failed in a way that no list knows"])('only pvestatd dates and counts: %s', (text) => {
  const { unusual } = digest(...often(`pvedaemon[7]: ${text}`), [900, `pvestatd[8]: ${text}`]);
  expect(unusual).toMatchObject([{ program: 'pvestatd', level: 'error', isProvoked: false, count: 1, first: NOW - 900 }]);
});

test('the same words from a task are real', () => {
  const upid = `UPID:n1:000001F4:00000001:${(NOW - 900).toString(16).toUpperCase()}:qmstart:140:root@pam:`;
  const { unusual } = digest([900, `pvedaemon[70]: <root@pam> starting task ${upid}`], [899, `pvedaemon[500]: ${AWAY}`]);
  expect(unusual).toMatchObject([{ level: 'error', isProvoked: false, vmids: [140] }]);
});

test("a daemon's own trouble is real", () => {
  expect(digest([900, 'pveproxy[7]: error writing access log']).unusual).toMatchObject([{ level: 'error', isProvoked: false }]);
});

test('an end that only requests preceded was quiet', () => {
  const { boots } = digest(
    [2_100, `pvedaemon[7]: ${AWAY}`],
    [2_000, `pvedaemon[7]: ${BAD_VALUE}`],
    [1_000, 'kernel: Linux version 6.14.0'],
  );
  expect(boots).toMatchObject([{ previousEnd: 'abrupt', wasQuiet: true, lastLines: [{ level: 'info' }] }]);
});

test('a fault that a restarted daemon repeats stands once', () => {
  const restart: Row[] = [
    [900, 'systemd[1]: Stopping pvestatd.service - PVE Status Daemon...'],
    [890, 'systemd[1]: Started pvestatd.service - PVE Status Daemon.'],
  ];
  const { unusual } = digest([2_000, `pvestatd[7]: ${BAD_VALUE}`], ...restart, [889, `pvestatd[8]: ${BAD_VALUE}`]);
  expect(unusual).toMatchObject([{ level: 'error', first: NOW - 2_000 }]);
});

test("what Ceph's manager logs when it is asked about an OSD is no problem", () => {
  const line = 'ceph-mgr[7]: 7f2a -1 mgr.server reply reply (16) Device or resource busy unsafe to stop osd(s) at this time';
  expect(problemLinesIn(digest([900, line, 3]).unusual)).toEqual([]);
});
