import { expect, test } from 'vitest';
import { simulatePrune } from './retention.ts';

const localTime = (time: number): string => new Date(time * 1000).toISOString().slice(0, 19).replace('T', ' ');
const snapshot = (day: number, hour: number, finished = true) => ({
  time: Date.UTC(2026, 11, day, hour) / 1000,
  finished,
  protected: false,
});

test("a backup that is still running doesn't take its day's place", () => {
  const snapshots = [snapshot(26, 9, false), snapshot(26, 1), snapshot(25, 1), snapshot(24, 1)];
  const outcomes = simulatePrune({ keep: [['daily', 2]] }, snapshots, localTime);
  expect([...outcomes.values()]).toEqual(['kept', 'daily', 'daily', 'removed']);
});
