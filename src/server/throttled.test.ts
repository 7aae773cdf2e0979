import { expect, it } from 'vitest';
import { throttleProgress } from './throttled.ts';

it("a call's reads give one running count", () => {
  let now = 0;
  const seen: number[][] = [];
  const report = throttleProgress(
    (...counts) => seen.push(counts),
    () => (now += 1_000),
  );
  for (const [done, total] of [
    [1, 3],
    [2, 3],
    [3, 3],
    [1, 4],
    [2, 4],
  ] as const)
    report(done, total);
  expect(seen).toEqual([
    [1, 3],
    [2, 3],
    [4, 7],
    [5, 7],
  ]);
});
