import { expect, test } from 'vitest';
import { backup, judge, place } from '../../../test/support/backup-facts.ts';
import { task } from '../../../test/support/health-facts.ts';
import { listedSince } from '../../../test/support/last-runs.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import type { GuestResult } from '../../models/backups/history/history.ts';
import { statusByDay, verificationByDay } from './by-day.ts';
import { backupProblemReason } from './problem-reason.ts';

const DAY = 86_400;
const MIDNIGHT = Date.UTC(2026, 11, 17) / 1000;
const NOW = MIDNIGHT + 7 * 3_600;
/** Two in the morning, `ago` days ago. */
const night = (ago: number): number => MIDNIGHT - ago * DAY + 2 * 3_600;

function guest(times: readonly number[], more: Partial<GuestCoverage> = {}): GuestCoverage {
  const none = judge({ everywhere: { backups: [], places: [place('nas')] } });
  return { ...none, usableCopies: times.map((time) => backup(0, { time })), ...more };
}

const ok = (ago: number): GuestResult => ({
  task: task('vzdump'),
  time: night(ago),
  ok: true,
  why: undefined,
  storage: undefined,
});
const failed = (ago: number, why?: string): GuestResult => ({
  task: task('vzdump'),
  time: night(ago),
  ok: false,
  why,
  storage: undefined,
});

test("a day without a backup is unknown unless that day's runs are known", () => {
  const kept = guest([night(0), night(1), night(2)]);
  expect(statusByDay(kept, 'fresh', listedSince(undefined), NOW)).toBe('???????????bbb');
  expect(statusByDay(kept, 'fresh', listedSince(night(30)), NOW)).toBe('nnnnnnnnnnnbbb');
  expect(statusByDay(kept, 'fresh', listedSince(night(5)), NOW)).toBe('?????????nnbbb');
});

test('a successful run counts as a backup even if the backup has since been pruned', () => {
  expect(
    statusByDay(
      guest([night(1)], { results: [ok(1), failed(2), failed(3), ok(4), ok(5)] }),
      'fresh',
      listedSince(night(30)),
      NOW,
    ),
  ).toBe('nnnnnnnnbboobf');
});

test('today shows the current state of the guest', () => {
  expect(statusByDay(guest([]), 'unseen', listedSince(night(30)), NOW)).toBe('nnnnnnnnnnnnn?');
  expect(statusByDay(guest([night(3)]), 'old', listedSince(undefined), NOW)).toBe('??????????b??o');
});

test('gives the most specific known reason', () => {
  const why = (more: Partial<GuestCoverage>, ...own: readonly GuestResult[]) =>
    backupProblemReason({ ...guest([], { ...more, results: own }), restorable: 'old' }, NOW);
  expect(why({}, failed(1, 'no space'), failed(2), ok(3))).toBe('last 2 runs failed: no space');
  expect(why({ mayHaveMoreFailures: true }, failed(1), failed(2))).toBe('at least the last 2 runs failed');
  expect(why({}, failed(1), failed(2))).toBe('last 2 runs failed');
  expect(why({}, ok(1), failed(2))).toMatchInlineSnapshot(`"never backed up by job nightly"`);
  expect(why({ targets: [] })).toMatchInlineSnapshot(`"not in any job"`);
  expect(why({ copies: [backup(0)], flaws: [{ text: 'newest backup is unusable' }] })).toMatchInlineSnapshot(
    `"newest backup is unusable"`,
  );
  expect(why({ age: 9 * DAY })).toMatchInlineSnapshot(`"no recent backup from job nightly; the last backup is 9 d old"`);
  const volumes = [{ key: 'scsi1', size: 2 ** 37 }];
  const incomplete = guest([], { state: 'incomplete', leftOut: { volumes, data: volumes, loss: 'vital' } });
  expect(backupProblemReason(incomplete, NOW)).toMatchInlineSnapshot(`"its backups lack scsi1 (128 GiB)"`);
});

test('a day is in doubt only if all its backups are', () => {
  const copies = [
    backup(0, { time: night(1), isDoubtful: true }),
    backup(0, { time: night(0), isDoubtful: true }),
    backup(0, { time: night(0) + 60 }),
  ];
  // The cast leaves out the facts about verification that the letters don't depend on.
  const safety = { mirrors: [] } as unknown as GuestCoverage['safety'];
  expect(verificationByDay(guest([], { copies, safety }), NOW)?.slice(-3)).toBe('-dn');
});
