import { expect, test } from 'vitest';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { storyCount } from '../../support/story-count.ts';
import { openTwoDemos } from '../../support/two-demos.ts';
import { iso, PeriodWorld, playPeriods } from './periods.ts';

test("a period's figures are those of the backups that were made", () => playPeriods(1, storyCount(200)));

test("an old log that was read for other guests doesn't change the limit of a guest in a disabled job", () =>
  playPeriods(1, 1, '181'));

test('each of several clusters gets its rows, longest gap first', async () => {
  const demos = await openTwoDemos({ frozenClock: true });
  const { structured } = await demos.ask(
    'check_backup_coverage',
    { since: '10d', pool: 'prod' },
    { form: 'structured', maxChars: 1e6 },
  );
  await demos.close();
  expect(structured.guests.slice(0, 2)).toMatchObject([
    { cluster: 'north', vmid: 122, runs: 10, failed_runs: 10, longest_gap_s: 10 * DAY },
    { cluster: 'south', vmid: 122, runs: 10, failed_runs: 10, longest_gap_s: 10 * DAY },
  ]);
});

test('the suggested calls read the logs that are beyond the budget', async () => {
  const world = new PeriodWorld();
  const job = world.addJob('hourly', world.pbs, { vmids: [100, 101] });
  const since = iso(world.now);
  for (let hour = 0; hour < 30 * 24; hour += 1) {
    const next = world.now + HOUR;
    world.runNow(job);
    world.now = next;
  }
  const first = await world.ask('check_backup_coverage', { since, vmid: 100 });
  expect(first.guests).toMatchObject([{ runs: 600, failed_runs: 0, unclear_runs: 120, gap_at_most_s: 5 * DAY }]);
  expect(first.guests[0].longest_gap_s).toBeUndefined();

  const parts = [];
  for (const step of first.next) {
    const [, since, until] = /since=(\S+) until=(\S+)/.exec(step);
    parts.push(...(await world.ask('check_backup_coverage', { since, until, vmid: 100 })).guests);
  }
  expect(parts).toMatchObject([{ runs: 120, longest_gap_s: HOUR }, { runs: 600 }]);
});

test("a weekly script's second run in the logs rules out the disabled nightly job", async () => {
  const world = new PeriodWorld();
  world.addJob('rest', world.pbs, { exclude: [100, 101] });
  world.addJob('old', world.nas, { vmids: [100, 101], enabled: false });
  world.nights(7);
  for (const nights of [7, 3]) {
    world.run('n1', [world.guest(100), world.guest(101)], { storage: world.nas, keep: 2 }, '100 101 --mode snapshot', {});
    world.nights(nights);
  }
  const [row] = (await world.ask('check_backup_coverage', { vmid: 100, fields: ['max_age', 'today'] })).guests;
  expect(row).toEqual({ today: 'fresh' });
});
