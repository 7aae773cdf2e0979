import { expect, test } from 'vitest';
import { columns } from '../../test/support/drawn.ts';
import { backupHeading, groupByVerdict, verdictWords } from './restore-verdict.ts';

const YES = { can_restore: 'yes', group: 'fresh', today: 'fresh' };
const OLD = { can_restore: 'yes', group: 'old', today: 'old' };
const [PARTLY, NO, UNKNOWN] = [{ can_restore: 'partly' }, { can_restore: 'no' }, { can_restore: 'unknown' }];

test.each([
  [[YES, YES], 'All 2 guests can be restored.'],
  [[YES], '1 guest can be restored.'],
  [[{ ...YES, source: 'task-logs' }, YES], 'All 2 guests can be restored, according to the task logs.'],
  [[OLD, YES], 'All 2 guests can be restored, 1 of them only from an old backup.'],
  [[UNKNOWN, UNKNOWN], "Can't tell whether 2 guests can be restored."],
  [[NO, UNKNOWN], "1 of 2 guests can't be restored; can't tell whether 1 can be restored."],
  [
    [YES, PARTLY, NO, UNKNOWN],
    "1 of 4 guests can be restored; 1 can be restored only partly; 1 can't be restored; can't tell whether 1 can be restored.",
  ],
])('the heading accounts for every guest: %j', (guests, heading) => {
  expect(backupHeading({ guests: columns(...guests) })).toBe(heading);
});

test.each([
  [{ can_restore: 'unknown', group: 'doubtful', state: 'covered', today: 'fresh' }, "Can't tell: recent backups in doubt"],
  [{ ...YES, failure: 'last run failed' }, 'Yes: fresh, but a run failed'],
  [{ can_restore: 'yes', state: 'template', today: 'old' }, 'Yes'],
  [{ ...UNKNOWN, group: 'old', in_doubt: true }, "Can't tell: backups overdue, and in doubt"],
  [{ vmid: 100 }, 'Not checked'],
])('the words follow the verdict and the group alone: %j', (row, words) => {
  expect(verdictWords(row)).toBe(words);
});

test('a group never mixes verdicts, and the worst verdict comes last', () => {
  const guests = [{ ...NO, group: 'no-job' }, OLD, { ...UNKNOWN, group: 'no-job' }, YES, { ...YES }];
  expect(groupByVerdict(guests).map(({ words, guests: { length } }) => `${words} ${length}`)).toEqual([
    'Yes: fresh 2',
    'Yes: backups overdue 1',
    "Can't tell: in no enabled job 1",
    'No: in no enabled job 1',
  ]);
});
