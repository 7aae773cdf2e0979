import { expect, test } from 'vitest';
import { failedSnapshotsIn, reasonsIn, taskExcerpt } from './reasons.ts';

test('a prune job without rules is shown by the line that says so, and not by what it calls removed', () => {
  const keepsAll = 'No prune selection - keeping all files.';
  const removals = ['vm/100', 'ct/101'].flatMap((group) => [`Pruning group :"${group}"`, `remove ${group}/2026-12-01T02:00:00Z`]);
  const lines = ["prune job 'daily'", keepsAll, ...removals, 'TASK WARNINGS: 1'];
  expect(reasonsIn(lines)).toEqual([keepsAll]);
  expect(taskExcerpt(lines.map((text, index) => ({ n: index + 1, text }))).map(({ text }) => text)).toContain(keepsAll);
});

test("a verification's closing list adds the snapshots that no error names, with their namespaces", () => {
  const error = 'verify main:vm/100/2026-12-01T02:00:00Z/drive-scsi0.img.fidx failed: chunks could not be verified';
  const list = ['\tvm/100/2026-12-01T02:00:00Z', '\tns/office/ns/ns/ct/101/2026-12-02T02:00:00Z'];
  const lines = ['verify main:vm/102/2026-12-01T02:00:00Z', error, 'Failed to verify the following snapshots/groups:', ...list];
  expect(failedSnapshotsIn(lines)).toMatchObject([
    { namespace: '', group: 'vm/100' },
    { namespace: 'office/ns', group: 'ct/101' },
  ]);
  expect(reasonsIn(lines)).toEqual([error, expect.stringContaining('office/ns/ct/101/2026-12-02T02:00:00Z')]);
});
