import { expect, test } from 'vitest';
import { lastSizeChange, sinceReplaced } from './size-change.ts';

/** Samples given as `used/total`. */
const history = (samples: string) =>
  samples.split(' ').map((sample, time) => {
    const [used = 0, total = 0] = sample.split('/').map(Number);
    return { time, values: new Map(Object.entries({ used, total })) };
  });

test('an unmounted disk starts a new history, without the sample that averages both sizes', () => {
  const points = history('139/1833 139/1833 45/529 14/94 14/94');
  expect(lastSizeChange(points)).toEqual({ time: 3, before: 1833, after: 94, replaced: true });
  expect(sinceReplaced(points)).toEqual(points.slice(3));
});

test('an enlarged disk keeps its history', () => {
  const points = history('80/100 81/100 82/200 83/200');
  expect(lastSizeChange(points)).toMatchObject({ before: 100, after: 200, replaced: false });
  expect(sinceReplaced(points)).toEqual(points);
});

test.each(['5/100 5/90 5/80 5/70', '5/100 0/0 5/100', '5/100 5/100 2/40 5/100 5/100', '5/100'])('%s has no change', (samples) => {
  expect(lastSizeChange(history(samples))).toBeUndefined();
});
