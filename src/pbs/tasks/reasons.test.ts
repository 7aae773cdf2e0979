import { expect, test } from 'vitest';
import { reasonsIn, taskExcerpt } from './reasons.ts';

test('a prune job without rules is shown by the line that says so, and not by what it calls removed', () => {
  const keepsAll = 'No prune selection - keeping all files.';
  const removals = ['vm/100', 'ct/101'].flatMap((group) => [`Pruning group :"${group}"`, `remove ${group}/2026-12-01T02:00:00Z`]);
  const lines = ["prune job 'daily'", keepsAll, ...removals, 'TASK WARNINGS: 1'];
  expect(reasonsIn(lines)).toEqual([keepsAll]);
  expect(taskExcerpt(lines.map((text, index) => ({ n: index + 1, text }))).map(({ text }) => text)).toContain(keepsAll);
});
