import { expect, test } from 'vitest';
import { backup, D, job, judge, NOW } from '../../../test/support/backup-facts.ts';
import { coverageSentences, restorabilityLines } from './coverage-headline.ts';
import { backupProblemReason } from './problem-reason.ts';

test.each([
  ['a disabled job', [job({ enabled: false })], true],
  ['no job', [], false],
])('the first lines and the reason agree on a guest in %s', (_, jobs, isDisabled) => {
  const coverage = judge({ jobs, backups: [backup(9 * D)] });
  const texts = [
    coverageSentences([coverage], 'guest', undefined)[0],
    restorabilityLines(coverage, NOW).headline,
    backupProblemReason(coverage, 'old'),
  ];
  expect(texts.map((text) => String(text).includes('disabled'))).toEqual([isDisabled, isDisabled, isDisabled]);
});
