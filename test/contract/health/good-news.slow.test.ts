/**
 * Good news needs a repair. Each check's firing cases meet each everyday event, and get none. A reboot doesn't delay
 * that of a repair. resolved.slow.test.ts shows that each repair gets its all-clear at once, and that no failed read does.
 */

import { describe, expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { newsOver } from '../../support/changes-after.ts';
import { CASES } from './all-cases.ts';
import { EVENTS, restartAll, withGuests } from './everyday-events.ts';
import { EXCEPTIONS, TIME_PASSES } from './good-news-exceptions.ts';

/** Longer than a report remembers a finding that it can't check. */
const MANY_DAYS = 36;

const isGood = (news: string) => /^(resolved|better|no_longer_listed) /.test(news);
const alarmingChecks = healthChecks.filter(({ severity }) => severity !== 'info');

test('each exception names a check that can alarm, and events that exist', () => {
  const known = [...alarmingChecks.map(({ id }) => id), ...Object.keys(EVENTS), TIME_PASSES];
  expect(EXCEPTIONS.flatMap(({ checks, events }) => [...checks, ...events]).filter((name) => !known.includes(name))).toEqual([]);
});

describe.each(alarmingChecks)('$id', (check) => {
  const { fires, second, near, repaired } = CASES[check.id];
  const goodNewsOver = (days) => newsOver([check], days).flat().filter(isGood);

  test('gets no good news from an event that repairs nothing', () => {
    const cases = (typeof second === 'object' ? [fires, second] : [fires]).map(withGuests);
    const stories = [
      ...Object.entries(EVENTS).map(([name, event]) => [name, (facts) => [facts, event(facts)]]),
      [TIME_PASSES, (facts) => Array(MANY_DAYS + 1).fill(facts)],
    ];
    const withGoodNews = stories.filter(([, daysOf]) => cases.some((facts) => goodNewsOver(daysOf(facts)).length > 0));
    const excepted = EXCEPTIONS.flatMap(({ checks, events }) => (checks.includes(check.id) ? events : []));
    expect(withGoodNews.map(([name]) => name).sort(), 'see `cannotProveFixOf`, or good-news-exceptions.ts').toEqual(
      excepted.sort(),
    );
  });

  test("gets a repair's good news no later if a reboot came with it", () => {
    for (const later of repaired === undefined ? near : [repaired]) {
      const [news, newsAfterReboot] = [later, restartAll(later)].map((facts) => goodNewsOver([fires, facts]));
      expect(newsAfterReboot).toEqual(expect.arrayContaining(news));
    }
  });
});
