import { describe, expect, test } from 'vitest';
import { backupOutcomes, causeIn, explainFailure } from './task-failure.ts';

const log = (...texts: string[]) => texts.map((text, i) => ({ n: i + 1, text }));

describe('why a task failed', () => {
  test.each([
    ['ERROR: vma_queue_write: write error - No space left on device', /target storage was full/],
    ["TASK ERROR: can't lock file '/var/lock/qemu-server/lock-101.conf' - got timeout", /held a lock/],
    ["ERROR: VM 122 qmp command 'guest-fsfreeze-freeze' failed - got timeout", /guest agent did not respond/],
    ["ERROR: VM 116 qmp command 'backup' failed - got timeout", /did not respond in time/],
    ["storage 'nas' is not online", /not reachable from the node/],
    ["can't migrate local disk 'local-lvm:vm-100-disk-0'", /ties the guest to its node/],
    ["can't connect to host 'pve2'", /remote host did not respond/],
    ["unable to open backup directory '/mnt/backup/dump'", /not reachable from the node/],
    ['TASK ERROR: timeout waiting on systemd', /timed out/],
    ['something entirely new', undefined],
  ])('%s', (line, cause) => {
    const { causes } = explainFailure(log('INFO: starting', line), 'job errors');
    if (cause === undefined) expect(causes).toEqual([]);
    else expect(causes.join(' ')).toMatch(cause);
  });

  test('"migration aborted" is not reported as a cause', () => {
    const { causes } = explainFailure(log("can't connect to host", 'TASK ERROR: migration aborted'), 'migration aborted');
    expect(causes).toEqual([expect.stringMatching(/remote host/)]);
    expect(explainFailure(log('TASK ERROR: migration aborted'), 'migration aborted').causes).toEqual([]);
  });

  test('relevant lines are found in the middle of a log, and harmless ones are left out', () => {
    const lines = log(
      'INFO: scan finished with 0 errors',
      ...Array.from({ length: 100 }, (_, i) => `INFO: ${i}%`),
      'ERROR: write failed: No space left on device',
      ...Array.from({ length: 100 }, () => 'INFO: cleaning up'),
      'TASK ERROR: job errors',
    );
    const { relevant } = explainFailure(lines, 'job errors');
    expect(relevant.map((l) => l.text)).toEqual(['ERROR: write failed: No space left on device', 'TASK ERROR: job errors']);
  });

  test('keeps the first and last error lines when there are too many', () => {
    const { relevant } = explainFailure(log(...Array.from({ length: 500 }, (_, i) => `error ${i}`)), undefined);
    expect(relevant.length).toBeLessThanOrEqual(25);
    expect(relevant[0]?.text).toBe('error 0');
    expect(relevant.at(-1)?.text).toBe('error 499');
  });

  test('a backup has a result for each guest', () => {
    expect(
      backupOutcomes(
        log(
          'INFO: Starting Backup of VM 100 (qemu)',
          'INFO: Finished Backup of VM 100 (00:01:02)',
          'INFO: Starting Backup of VM 101 (lxc)',
          'ERROR: Backup of VM 101 failed - no space',
          'INFO: Starting Backup of VM 102 (qemu)',
        ),
      ),
    ).toEqual([
      { vmid: 100, result: 'ok', why: undefined },
      { vmid: 101, result: 'failed', why: 'no space' },
      { vmid: 102, result: 'unfinished', why: undefined },
    ]);
  });
});

describe('extra detail from the log', () => {
  const guest = (vmid: number, result: string) => [`INFO: Starting Backup of VM ${vmid} (qemu)`, result];
  test.each([
    ['job errors', guest(122, 'ERROR: Backup of VM 122 failed - VM 122 not running'), '122: not running'],
    ['job errors', [1, 2, 3, 4, 5].flatMap((n) => guest(100 + n, '')), /^101: not finished; .*103: not finished; and 2 more$/],
    [
      'start failed: exit code 1',
      ['kvm: Could not open disk', 'TASK ERROR: start failed: exit code 1'],
      'kvm: Could not open disk',
    ],
    // No cause is reported if the log only repeats the exit status.
    ['no such storage', ['INFO: starting', 'TASK ERROR: no such storage'], undefined],
    [undefined, [], undefined],
  ])('%s', (status, lines, cause) => {
    const said = causeIn({ lines: log(...lines), total: lines.length, gone: false }, status, []);
    if (cause instanceof RegExp) expect(said).toMatch(cause);
    else expect(said).toBe(cause);
  });

  test('mentions that only the beginning of a long log was read', () => {
    const lines = log(...guest(100, 'ERROR: Backup of VM 100 failed - full'));
    expect(causeIn({ lines, total: 9_000, gone: false }, 'job errors', [])).toBe(
      '100: full; its log is long, and only the beginning was read',
    );
  });
});
