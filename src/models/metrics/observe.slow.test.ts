import { createRandom } from 'fake-proxmox/world/random.ts';
import { describe, expect, test } from 'vitest';
import { between, END, type GRIDS, historyOf, hoursBefore, type Minutes } from '../../../test/support/histories.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';
import { type Observation, observe } from './observe.ts';

type Grid = keyof typeof GRIDS;

/** Observes a node's history with a little noise on it, and gives the times in hours before the end. */
function seen(grid: Grid, minuteAt: Minutes) {
  const random = createRandom('jitter');
  const jittered: Minutes = (ago) => {
    const minute = minuteAt(ago);
    if (minute === undefined) return undefined;
    const values = Object.entries(minute).map(([name, value]) => [name, value + random.next() * 0.01]);
    return { cpu: 0.1, ...Object.fromEntries(values), memtotal: 1, roottotal: 1, maxcpu: 8 };
  };
  return observe(historyOf(grid, jittered), 'node').map(plain);
}

function plain(one: Observation) {
  const names = 'series' in one ? { series: one.series.name, along: one.along.map(({ series }) => series.name) } : {};
  return { ...one, ...names, from: hoursBefore(one.from), to: hoursBefore(one.to) };
}

const near = (value: number) => expect.closeTo(value, 1);
const hourOfDay = (ago: number): number => (((-ago % 24) + 24) % 24) + 1e-6;

describe('a peak', () => {
  const restore: Minutes = (ago) => (between(ago, 4, 3) ? { iowait: 0.5, loadavg: 38 } : { iowait: 0.01, loadavg: 0.4 });

  test.each<Grid>(['day', 'oldDay', 'week'])('has its time and length, and stands once for all its series (%s)', (grid) => {
    expect(seen(grid, restore)).toMatchObject([
      { kind: 'peak', series: 'iowait', along: ['loadavg'], from: 4, to: 3, top: near(0.5), isSevere: true, isBrief: false },
    ]);
  });

  test('that an average hides shows in the maximums', () => {
    const spike: Minutes = (ago) => ({ cpu: between(ago, 50, 49.9) ? 0.98 : 0.1 });
    expect(seen('oldWeek', spike)).toMatchObject([{ kind: 'peak', from: 51, to: 48, top: near(0.98), isBrief: true }]);
  });

  test('survives a lull, and may last for most of the history', () => {
    const lull: Minutes = (ago) => ({ cpu: between(ago, 4, 3) && !between(ago, 3.5, 3.47) ? 0.9 : 0.1 });
    expect(seen('day', lull)).toMatchObject([{ kind: 'peak', from: 4, to: 3 }]);
    expect(seen('day', (ago) => ({ cpu: between(ago, 20, 4) ? 0.9 : 0.1 }))).toMatchObject([{ kind: 'peak', from: 20, to: 4 }]);
  });

  test("doesn't last through the hours in which nothing was recorded", () => {
    const frozen: Minutes = (ago) => (between(ago, 8, 5) ? undefined : { iowait: between(ago, 8.5, 4.5) ? 0.6 : 0.01 });
    const peaks = seen('day', frozen).filter(({ kind }) => kind === 'peak');
    expect(peaks).toMatchObject([{ from: 5 }, { to: 8 }]);
  });

  test('that lasts for hours keeps its level apart from a spike on it', () => {
    const plateau = (spike: number) =>
      seen('week', (ago) => ({ cpu: between(ago, 70, 69.5) ? spike : between(ago, 75, 68) ? 0.5 : 0.1 }));
    expect(plateau(0.98)).toMatchObject([{ held: near(0.5), top: near(0.98), hasSpike: true }]);
    expect(plateau(0.55)).toMatchObject([{ hasSpike: false }]);
  });

  test('that has not ended is ongoing, and not yet a step', () => {
    expect(seen('day', (ago) => ({ cpu: ago <= 1 ? 0.9 : 0.1 }))).toMatchObject([{ kind: 'peak', from: 1, isOngoing: true }]);
  });

  test('is found in noise, and after a step', () => {
    const random = createRandom('noise');
    const noisy: Minutes = (ago) => ({ cpu: between(ago, 6, 5.5) ? 0.98 : 0.1 + random.next() * 0.4 });
    expect(seen('day', noisy)).toMatchObject([{ kind: 'peak', from: 6, to: 5.5 }]);
    const stepped: Minutes = (ago) => ({ cpu: between(ago, 4, 3) ? 0.95 : ago <= 12 ? 0.5 : 0.05 });
    expect(seen('day', stepped)).toMatchObject([{ kind: 'peak', from: 4, usual: near(0.5) }, { kind: 'step' }]);
  });

  test('of many irregular ones stands for them if it is noticeable; a large one stands alone', () => {
    const starts = [23, 21.3, 20.9, 17, 15.2, 11, 10.1, 7.7, 2];
    const bursts =
      (top: number): Minutes =>
      (ago) => ({ iowait: starts.some((at) => between(ago, at, at - 0.05)) ? top : 0.01 });
    expect(seen('day', bursts(0.15))).toEqual([]);
    expect(seen('day', bursts(0.6))).toMatchObject([{ kind: 'peak', alike: 8 }]);
    const withLong: Minutes = (ago) => (between(ago, 5, 4) ? { iowait: 0.15 } : bursts(0.15)(ago));
    expect(seen('day', withLong)).toMatchObject([{ kind: 'peak', from: 5, to: 4, alike: 0 }]);
  });

  test("of the ZFS cache is none of the memory's", () => {
    const cache: Minutes = (ago) => (between(ago, 4, 3) ? { memused: 0.97, arcsize: 0.6 } : { memused: 0.47, arcsize: 0.1 });
    expect(seen('day', cache)).toMatchObject([{ series: 'arcsize', along: [], isSevere: false }]);
  });
});

describe('a step', () => {
  test.each<Grid>(['day', 'oldDay', 'week'])('has its time and both levels (%s)', (grid) => {
    const step: Minutes = (ago) => ({ memused: ago <= 3 ? 0.6 : 0.98 });
    expect(seen(grid, step)).toMatchObject([{ kind: 'step', from: 3, before: near(0.98), after: near(0.6), isSevere: false }]);
  });

  test('up to a level that is noticeable is severe', () => {
    expect(seen('week', (ago) => ({ cpu: ago <= 60 ? 0.97 : 0.1 }))).toMatchObject([{ kind: 'step', from: 60, isSevere: true }]);
  });
});

describe('a ramp of used space', () => {
  const ramp = (grid: Grid, from: number, to: number) => {
    const used = (ago: number): number => 0.52 + 0.34 * Math.min(1, Math.max(0, (from - ago) / (from - to)));
    const points = historyOf(grid, (ago) => ({ used: used(ago) - ago / 20_000, total: 1 }));
    return observe(points, 'storage').map(plain);
  };

  test.each<[Grid, number, number]>([
    ['week', 75, 68],
    ['week', 98, 90],
    ['week', 80, 78.5],
    ['week', 14, 8],
    ['week', 6, 0],
    ['oldWeek', 108, 96],
    ['day', 12, 11],
  ])('is one observation with its start and end (%s, %d to %d hours ago)', (grid, from, to) => {
    const about = (hours: number) => expect.toSatisfy((value: number) => Math.abs(value - hours) <= 0.5);
    expect(ramp(grid, from, to)).toMatchObject([{ from: about(from), to: about(to), isOngoing: to === 0 }]);
  });
});

test.each<[string, (ago: number) => number]>([
  ['has come down', (ago) => (between(ago, 30, 25) ? 0.8 : 0.5)],
  ['has come down by half', (ago) => (ago <= 3 ? 0.65 : ago <= 8 ? 0.8 : 0.5)],
])('used space that %s has peaked, and not risen', (_, used) => {
  const points = historyOf('week', (ago) => ({ used: used(ago), total: 1 }));
  expect(observe(points, 'storage')).toMatchObject([{ kind: 'peak' }]);
});

describe('what moves a little before a change', () => {
  const storage = (used: (ago: number) => number) =>
    observe(
      historyOf('week', (ago) => ({ used: used(ago) - ago * 0.0003, total: 1 })),
      'storage',
    ).map(plain);

  test("doesn't turn a jump into a ramp", () => {
    const memory = seen('week', (ago) => ({ memused: (ago <= 80 ? 0.7 : 0.5) + 0.03 * Math.sin((ago / 12) * Math.PI + 5) }));
    expect(memory).toMatchObject([{ kind: 'step', from: 80, to: 79.5 }]);
    expect(storage((ago) => (ago <= 10 ? 0.62 : 0.5))).toMatchObject([{ kind: 'step', from: 10, to: 9.5 }]);
  });

  test('nor one that falls in the middle of an interval', () => {
    expect(storage((ago) => (ago <= 10.25 ? 0.62 : 0.5)).map((one) => 'isRamp' in one)).toEqual([false]);
  });

  test("doesn't move the start of a ramp", () => {
    const ramp = storage((ago) => 0.5 + 0.12 * Math.min(1, Math.max(0, (14 - ago) / 4)));
    expect(ramp).toMatchObject([{ isRamp: true, from: expect.toSatisfy((from: number) => Math.abs(from - 14) <= 1) }]);
  });
});

test('a step in the middle of a week is no daily rhythm', () => {
  expect(seen('week', (ago) => ({ cpu: ago <= 80 ? 0.7 : 0.1 }))).toMatchObject([{ kind: 'step' }]);
});

describe('a level that has stayed up', () => {
  const raised = (hours: number, before: number, after: number) =>
    seen('week', (ago) => ({ cpu: ago <= hours ? after : before }));

  test('for days is a step even if it is low, unless it is only a little above the old one', () => {
    expect(raised(70, 0.03, 0.16)).toMatchObject([{ kind: 'step', from: 70, after: near(0.16), isSevere: false }]);
    expect([raised(70, 0.3, 0.45), raised(22, 0.03, 0.16)]).toEqual([[], []]);
  });

  test('for a day is a step in a long history too', () => {
    const points = Array.from({ length: 200 }, (_, at) => ({
      time: END - (199 - at) * 6 * HOUR,
      values: new Map([['cpu', at < 190 ? 0.1 : 0.9]]),
    }));
    expect(observe(points, 'node').map(plain)).toMatchObject([{ kind: 'step', from: 60, after: 0.9 }]);
  });
});

describe('a rhythm', () => {
  test.each([3, 5, 6.5])('of low peaks every %s minutes is named', (minutes) => {
    const script: Minutes = (ago) => ({ cpu: Math.round(ago * 60) % minutes < 1 ? 0.3 : 0.1 });
    const [rhythm, ...rest] = seen('hour', script);
    expect([rhythm?.kind === 'rhythm' && Math.abs(rhythm.every / MINUTE - minutes) <= 0.5, rest]).toEqual([true, []]);
  });

  const lunch: Minutes = (ago) => ({ iowait: hourOfDay(ago) >= 12 && hourOfDay(ago) < 13 ? 0.45 : 0.01 });

  test.each<[Grid, number, number]>([
    ['week', 7, HOUR],
    ['oldWeek', 9, 3 * HOUR],
  ])('is one observation with its time of day (%s)', (grid, days, length) => {
    const [rhythm, ...rest] = seen(grid, lunch);
    expect([rhythm, rest]).toMatchObject([{ kind: 'rhythm', every: DAY, top: near(0.45) }, []]);
    const times = rhythm?.kind === 'rhythm' ? rhythm.times : [];
    expect(times.map(({ from, to }) => [from % DAY, to - from])).toEqual(Array(days).fill([12 * HOUR, length]));
  });

  test('may skip the weekend, and span midnight', () => {
    const nights: Minutes = (ago) => ({ cpu: Math.abs(hourOfDay(ago) - 12) > 11 && !between(ago, 110, 60) ? 0.9 : 0.1 });
    expect(seen('week', nights).map((one) => one.kind === 'rhythm' && one.times.length)).toEqual([6]);
  });

  test("doesn't swallow a peak at another time, or a far longer one at its own", () => {
    const extra = (from: number, to: number) => seen('week', (ago) => (between(ago, from, to) ? { iowait: 0.45 } : lunch(ago)));
    expect(extra(30, 29)).toMatchObject([{ kind: 'rhythm' }, { kind: 'peak', from: 30 }]);
    expect(extra(36, 31)).toMatchObject([{ kind: 'rhythm' }, { kind: 'peak', from: 36, to: 31 }]);
  });

  test('may be shorter than a day', () => {
    const replication: Minutes = (ago) => ({ iowait: Math.round(ago * 60) % 15 < 2 ? 0.4 : 0.01 });
    expect(seen('day', replication)).toMatchObject([{ kind: 'rhythm', every: 15 * MINUTE }]);
  });
});

describe('a climb', () => {
  test.each<Grid>(['week', 'oldWeek'])('that restarts reset is one observation (%s)', (grid) => {
    const leak: Minutes = (ago) => ({ memused: 0.2 + (0.75 * ((500 - ago) % 52)) / 52 });
    const [climb, ...rest] = seen(grid, leak);
    expect([climb, rest]).toMatchObject([{ kind: 'climb', top: near(0.94), isOngoing: true }, []]);
    expect(climb?.kind === 'climb' && climb.resets.length).toBe(grid === 'week' ? 3 : 4);
  });

  test('may begin late, and end at a ceiling', () => {
    const filling: Minutes = (ago) => ({ rootused: Math.min(0.99, Math.max(0.3, 0.3 + (48 - ago) / 50)) });
    expect(seen('week', filling)).toMatchObject([{ kind: 'climb', from: expect.closeTo(48, -1), top: near(1), isSevere: true }]);
  });

  test('is not the rising side of a wave', () => {
    const wave: Minutes = (ago) => ({ memused: 0.5 + 0.2 * Math.cos((ago / 16) * 2 * Math.PI) });
    expect(seen('day', wave)).toEqual([]);
  });
});

test('a gap has its length, and an end its time; a late minute is neither', () => {
  const off = (from: number, to: number) => seen('day', (ago) => (between(ago, from, to) ? undefined : {}));
  expect(off(5, 4.5)).toMatchObject([{ kind: 'gap', from: 5, to: 4.5, isSevere: true }]);
  expect(off(3, 0)).toMatchObject([{ kind: 'end', from: 3 }]);
  expect(off(25, 6)).toMatchObject([{ kind: 'gap', isFirst: true, isSevere: false }]);
  expect([off(5, 4.97), off(0.05, 0)]).toEqual([[], []]);
});

test('a period selects observations, and what is usual comes from outside it', () => {
  const points = historyOf('day', (ago) => ({ cpu: between(ago, 4, 3) || between(ago, 9, 8) ? 0.9 : 0.1 }));
  const inside = { from: END - 3.8 * HOUR, to: END - 3.2 * HOUR };
  expect(observe(points, 'node', inside).map(plain)).toMatchObject([{ from: 4, to: 3, usual: near(0.1) }]);
});

describe('nothing stands out', () => {
  type Noise = (next: () => number) => (hoursAgo: number) => number;
  const normal = (next: () => number): number => Math.sqrt(-2 * Math.log(1 - next())) * Math.cos(2 * Math.PI * next());
  const wander: Noise = (next) => {
    let level = 0;
    return () => {
      level = level * 0.9 + normal(next) * 0.04;
      return 0.4 + level;
    };
  };
  const NOISES: Readonly<Record<string, Noise>> = {
    'a flat series': () => () => 0.97,
    'wide noise': (next) => () => 0.1 + next() * 0.7,
    'normal noise': (next) => () => 0.4 + normal(next) * 0.1,
    'skewed noise': (next) => () => -Math.log(1 - next()) * 0.06,
    'wandering noise': wander,
    'a gentle daily wave': (next) => (ago) => 0.2 + 0.05 * Math.sin((ago / 12) * Math.PI) + normal(next) * 0.01,
  };

  test.each(Object.entries(NOISES))('in %s', (name, noise) => {
    const grids: Grid[] = ['hour', 'day', 'week', 'oldDay', 'oldWeek'];
    const random = createRandom(name);
    const levelAt = noise(() => random.next());
    const minuteAt: Minutes = (ago) => {
      const level = Math.min(1, Math.max(0, levelAt(ago)));
      return { cpu: level, iowait: level / 2, memused: level, memtotal: 1 };
    };
    const found = grids.flatMap((grid) => observe(historyOf(grid, minuteAt), 'node'));
    expect(found).toEqual([]);
  });

  test('in a history of one point, or of none', () => {
    expect([observe([], 'guest'), observe([{ time: END, values: new Map([['cpu', 1]]) }], 'guest')]).toEqual([[], []]);
  });
});
