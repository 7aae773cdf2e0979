import { expect, test } from 'vitest';
import { survivedErrors } from './survived-errors.ts';

const judged = (...texts: string[]) =>
  survivedErrors(texts.map((text, at) => ({ n: at + 1, text }))).map(({ vmid, kind, bearsOn }) => [vmid, kind, bearsOn]);
const saved = (vmid: number, ...lines: string[]) => [
  `INFO: Starting Backup of VM ${vmid} (qemu)`,
  ...lines,
  `INFO: Finished Backup of VM ${vmid} (00:01:00)`,
];
const THAW = "ERROR: VM 100 qga command 'guest-fsfreeze-thaw' failed - got timeout";
const FREEZE = "ERROR: VM 100 qmp command 'guest-fsfreeze-freeze' failed - got timeout";

test.each([
  [THAW, 'thaw', 'guest'],
  ['INFO: skipping guest filesystem freeze - already frozen', 'thaw', 'guest'],
  [FREEZE, 'freeze', 'result'],
  ['ERROR: unable to freeze guest fs - failed to open /srv/share: Permission denied', 'freeze', 'result'],
  ["ERROR: unable to thaw guest filesystem - couldn't hold writes: limited to 10 seconds", 'freeze', 'result'],
  [
    'ERROR: unable to thaw guest filesystem - Command guest-fsfreeze-thaw has been disabled: the command is not allowed',
    'no-freeze',
    'neither',
  ],
  ['ERROR: Command guest-fsfreeze-freeze has been disabled: the agent is in frozen state', 'freeze', 'result'],
  ['ERROR: file has vanished: "/proc/77/root/var/spool/a"', 'vanished', 'neither'],
  ["ERROR: command 'umount -l /mnt/vzsnap0' failed: exit code 32", 'clean-up', 'neither'],
  ['INFO: 2027/01/02 ERROR : upload refused', 'program', 'neither'],
  ['Check VM 102: skip VM 102 - precondition check failed:', 'error', 'result'],
  ["Could not remove disk 'tank:vm-100-disk-0', check manually: dataset is busy", 'error', 'result'],
  ['ERROR: words that nobody has seen before', 'error', 'result'],
])('%s', (line, kind, bearsOn) => {
  expect(judged(...saved(100, line))).toEqual([[100, kind, bearsOn]]);
});

test.each([
  'INFO: VM Name: ERROR',
  "INFO: including mount point mp0 ('/srv/ERROR') in backup",
  'INFO: Error downloading .didx from previous manifest',
  "INFO: skipping guest-agent 'fs-freeze', agent configured but not running?",
  'WARN: unable to add notes - timeout',
])('%s is not an error', (line) => {
  expect(judged(...saved(100, line))).toEqual([]);
});

test('an error belongs to the guest in whose part it stands, and the most severe comes first', () => {
  const end = ['INFO: Backup job finished successfully', 'ERROR: no template for this mail', 'TASK OK'];
  expect(judged(...saved(101), 'ERROR: between two guests', ...saved(100, FREEZE, THAW), ...saved(102), ...end)).toEqual([
    [100, 'thaw', 'guest'],
    [100, 'freeze', 'result'],
    [undefined, 'error', 'result'],
    [undefined, 'notification', 'neither'],
  ]);
});

test('an error that names no step belongs to the one that was announced', () => {
  expect(judged(...saved(100, "INFO: issuing guest-agent 'fs-thaw' command", 'ERROR: closed'))).toEqual([[100, 'thaw', 'guest']]);
});

test('of a guest whose backup failed, only a failed thaw is left', () => {
  const lines = [saved(100)[0] ?? '', FREEZE, THAW, 'ERROR: disk full', 'ERROR: Backup of VM 100 failed - disk full'];
  expect(judged(...lines)).toEqual([[100, 'thaw', 'guest']]);
});

test.each([
  ['guest-fsfreeze-thaw problems - got timeout', 'thaw'],
  ['2027-01-02 03:04:05 ERROR: could not clear the lock', 'error'],
  ['ERROR: could not notify via target `chat`: refused', 'notification'],
  ['Starting VM 100 failed: no such bridge', 'error'],
  ['hookscript error for 100 on post-start: exit code 1', 'program'],
])('in another task: %s', (line, kind) => {
  expect(judged(line, 'TASK OK').map(([, found]) => found)).toEqual([kind]);
});

test("apt's failures count, and its other warnings don't", () => {
  const lines = ['W: Failed to fetch http://a.example/InRelease', 'W: Target Packages is configured multiple times'];
  expect(judged(...lines)).toEqual([[undefined, 'program', 'neither']]);
});
