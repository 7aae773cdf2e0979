/** Which guests wrote enough to account for a rise of a storage's used space. */

import { intervalsOf, type Point } from '../../pve/metrics/read-metrics.ts';
import { median } from '../../util/collections/quantile.ts';
import { during, lengthOf, type Period, periodOf, widened } from '../../util/time/period.ts';
import type { BusyGuest, GuestHistory } from './busy-guests.ts';
import type { Observation } from './observe.ts';
import { meanOf } from './shape/samples.ts';

export interface Growth extends Period {
  readonly bytes: number;
}

/** A guest that wrote less than this share of the growth is left out. */
const MIN_SHARE = 0.1;

/**
 * Returns when the used space rose, and by how many bytes. Undefined if it didn't: the used share also rises when a storage
 * shrinks.
 */
export function growthOf(observation: Observation, points: readonly Point[]): Growth | undefined {
  if (!['step', 'climb', 'peak'].includes(observation.kind)) return undefined;
  // A climb can consist of several rises, and `highest` is the period of the highest. A step or a peak is a period itself.
  const rise: Period = observation.kind === 'climb' ? observation.highest : observation;
  const intervals = during(intervalsOf(points), widened(rise, observation.interval));
  const usedBytes = intervals.flatMap(({ point }) => point.values.get('used') ?? []);
  const bytes = Math.max(...usedBytes) - (usedBytes[0] ?? 0);
  const hasFallen = observation.kind === 'step' && observation.after < observation.before;
  return bytes > 0 && !hasFallen ? { ...periodOf(intervals), bytes } : undefined;
}

/** The guests that wrote more than they usually do, the most first. A guest's history sums all of its disks. */
export function writersOf(growth: Growth, histories: readonly GuestHistory[]): readonly BusyGuest[] {
  return histories
    .map((history) => measureExtraWrites(history, growth))
    .filter(({ bytes }) => bytes >= growth.bytes * MIN_SHARE)
    .sort((a, b) => b.bytes - a.bytes)
    .map(({ writer }) => writer);
}

/** Returns a guest's write rates, and the bytes that it wrote during the growth beyond its usual rate. */
function measureExtraWrites({ guest, points }: GuestHistory, growth: Growth): { writer: BusyGuest; bytes: number } {
  const samples = intervalsOf(points).map(({ from, to, point }) => {
    const average = point.values.get('diskwrite') ?? 0;
    // A sample must state its peak rate too. Only averages matter here, so the average stands in for it.
    return { from, to, average, highest: average };
  });
  const growthSamples = during(samples, growth);
  const otherRates = samples.filter((sample) => !growthSamples.includes(sample)).map(({ average }) => average);
  const rateDuringGrowth = meanOf(growthSamples);
  const usualRate = otherRates.length === 0 ? rateDuringGrowth : median(otherRates);
  // If the growth spans nearly the whole history, the usual rate means little, so it isn't subtracted.
  const spansHistory = otherRates.length < growthSamples.length / 4;
  const writer: BusyGuest = { guest, series: 'diskwrite', level: rateDuringGrowth, usual: usualRate };
  const extraRate = spansHistory ? rateDuringGrowth : rateDuringGrowth - usualRate;
  return { writer, bytes: extraRate * lengthOf(periodOf(growthSamples)) };
}
