import type { Digest } from '../../src/logs/digest.ts';
import { digestOf } from '../../src/logs/make-digest.ts';
import { createTally } from '../../src/logs/tally.ts';
import { DAY, HOUR } from '../../src/util/time/durations.ts';
import { journalEntry } from './journal-entry.ts';

export type Row = readonly [secondsAgo: number, line: string, priority?: number];

export const NOW = 1_800_000_000;

/** The digest of the last day. A line `kernel: Linux version …` starts a boot. */
export function digestOfRows(rows: readonly Row[], now = NOW): Digest {
  const period = { from: now - DAY, to: now };
  const tally = createTally(period);
  let boot = 0;
  for (const [ago, line, priority] of rows.toSorted(([a], [b]) => b - a).reverse()) {
    tally.add(journalEntry(now - ago, line, { priority, boot }));
    if (line.startsWith('kernel: Linux version')) boot += 1;
  }
  return digestOf(tally.buckets(), period);
}

export function repeated(count: number, firstAgo: number, every: number, line: (n: number) => string): Row[] {
  return Array.from({ length: count }, (_, n) => [firstAgo - n * every, line(n)]);
}

/** Five days on which a daemon says the same every hour. */
export function ordinaryDays(): Row[] {
  return repeated(120, 5 * DAY, HOUR, (n) => `chronyd[12]: frequency is ${n} ppm`);
}
