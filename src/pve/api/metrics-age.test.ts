import { expect, test } from 'vitest';
import { metricsAge, type UptimeSample } from './metrics-age.ts';

/**
 * Runs `metricsAge` on successive samples from one node and returns the ages. Each sample pairs the time on our clock with the
 * uptime that the node reported.
 */
function agesOf(...pairs: readonly (readonly [at: number, uptime: number])[]): (number | undefined)[] {
  let seen: UptimeSample | undefined;
  return pairs.map(([at, uptime]) => {
    const result = metricsAge(seen, uptime, at);
    seen = result.seen;
    return result.age;
  });
}

test.each<[string, readonly (readonly [number, number])[], (number | undefined)[]]>([
  [
    'a node that reports every 10 s',
    [
      [1000, 500],
      [1008, 500],
      [1020, 515],
      [5000, 4490],
    ],
    [undefined, undefined, undefined, undefined],
  ],
  [
    'a node that stopped reporting after the first sample',
    [
      [1000, 500],
      [1100, 500],
      [1110, 500],
      [1200, 500],
    ],
    [undefined, 100, 110, 200],
  ],
  [
    'a node that kept reporting for a while',
    [
      [1000, 500],
      [1300, 680],
    ],
    [undefined, 120],
  ],
  [
    'a node that resumes reporting',
    [
      [1000, 500],
      [1100, 500],
      [1110, 608],
    ],
    [undefined, 100, undefined],
  ],
  [
    'a node that restarted',
    [
      [1000, 500],
      [1100, 20],
      [1200, 118],
    ],
    [undefined, undefined, undefined],
  ],
  [
    'older figures, from another entry node',
    [
      [1000, 500],
      [1003, 380],
      [1020, 520],
    ],
    [undefined, 123, undefined],
  ],
  [
    'a restart that went unnoticed',
    [
      [1000, 500],
      [9000, 600],
      [9100, 700],
    ],
    [undefined, undefined, undefined],
  ],
  [
    'our clock set forward by two minutes',
    [
      [1000, 500],
      [1180, 560],
      [1190, 570],
      [1240, 620],
    ],
    [undefined, 120, 120, undefined],
  ],
])('%s', (_what, pairs, ages) => {
  expect(agesOf(...pairs)).toEqual(ages);
});
