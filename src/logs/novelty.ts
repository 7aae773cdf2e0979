/**
 * Judges how unusual a kind of journal line is, against the node's own ordinary days. A bucket holds up to a minute of such
 * lines, from the time `first` to the time `last`.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { DAY, HOUR, MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import type { History } from './digest.ts';
import type { Bucket } from './tally.ts';

export type Novelty =
  | { readonly is: 'new' | 'rare' | 'ordinary' }
  /** `since` is the start of the first hour that had far more lines than usual. */
  | { readonly is: 'burst'; readonly since: number };

/** An hour is a burst if it has at least this many lines, and this many times the usual daily peak. */
const BURST = { minPerHour: 10, timesUsual: 5 };
/** Lines have a clear start if the silence before them is this many times their longest pause. */
const ONSET_PAUSE_FACTOR = 3;
/** Lines that came on this many earlier days are ordinary, however long the journal. */
const ORDINARY_DAYS = 3;
/** A journal of less than two days is cut into this many parts, which stand in for days. */
const SHORT_JOURNAL_PARTS = 4;
/** Lines within this time are one event, and a silence this short doesn't mean that they have stopped. */
const ONE_EVENT_SECONDS = 5 * MINUTE;

/**
 * @param buckets all that were read of one kind, oldest first, at least one of them in the period
 * @param read the time that the journal was read for, which can begin before the period or within it
 */
export function noveltyOf(buckets: readonly Bucket[], period: Period, read: Period): Novelty {
  const firstSeen = buckets[0]?.first ?? period.from;
  const quietBefore = firstSeen - read.from;
  const hasOnset = quietBefore > Math.max(HOUR, ONSET_PAUSE_FACTOR * longestPause(buckets));
  // A problem that began the night before the period still counts as new.
  if (hasOnset && firstSeen >= period.from - DAY) return { is: 'new' };

  const { days, minOrdinaryDays } = splitIntoDays(buckets, read);
  const daysBeforePeriod = days.filter((day) => day[0].first < period.from).length;
  const isOrdinary = days.length >= minOrdinaryDays || daysBeforePeriod >= ORDINARY_DAYS;
  if (!isOrdinary) {
    const mayBeOlder = firstSeen < period.from || quietBefore < HOUR;
    return { is: mayBeOlder ? 'rare' : 'new' };
  }

  const burstStart = findBurstStart(buckets, days, period);
  return burstStart === undefined ? { is: 'ordinary' } : { is: 'burst', since: burstStart };
}

/**
 * Returns the buckets of each day that has any, and how many such days make the lines ordinary: half of those read, or all
 * but one of a short journal's parts.
 */
function splitIntoDays(buckets: readonly Bucket[], read: Period) {
  const secondsRead = read.to - read.from;
  const isShortJournal = secondsRead < 2 * DAY;
  const dayLength = isShortJournal ? Math.max(secondsRead / SHORT_JOURNAL_PARTS, HOUR) : DAY;
  return {
    days: [...groupBy(buckets, ({ first }) => Math.floor((read.to - first) / dayLength)).values()],
    minOrdinaryDays: isShortJournal ? SHORT_JOURNAL_PARTS - 1 : Math.max(2, Math.floor(secondsRead / DAY) / 2),
  };
}

/** Returns the start of the period's first hour with far more lines than the busiest hour of a typical day. */
function findBurstStart(buckets: readonly Bucket[], days: readonly (readonly Bucket[])[], period: Period): number | undefined {
  const dailyPeaks = days.map((day) => Math.max(...linesByHour(day).values())).sort((a, b) => a - b);
  const medianPeak = dailyPeaks[Math.floor((dailyPeaks.length - 1) / 2)] ?? 0;
  const threshold = Math.max(BURST.minPerHour, BURST.timesUsual * medianPeak);
  const hours = linesByHour(buckets.filter(({ first }) => first >= period.from));
  const [hour] = [...hours].find(([, lines]) => lines >= threshold) ?? [];
  return hour === undefined ? undefined : hour * HOUR;
}

/**
 * Returns since when the lines have been logged. Undefined if they began within the period and aren't daily. The parameters
 * are those of {@link noveltyOf}.
 */
export function historyOf(buckets: readonly Bucket[], period: Period, read: Period): History | undefined {
  const since = buckets[0]?.first ?? period.from;
  const days = new Set(buckets.map(({ first }) => Math.round((first - since) / DAY)));
  // The days are numbered from 0, so none is missing if their count exceeds the highest number.
  const isDaily = days.size >= ORDINARY_DAYS && days.size > Math.max(...days);
  if (since >= period.from && !isDaily) return undefined;
  return { since, isDaily, isOnset: since - read.from > longestPause(buckets) + HOUR };
}

/** Whether the lines have come at least three times since the last boot, and the next isn't overdue at `end`. */
export function isRecurring(buckets: readonly Bucket[], end: number): boolean {
  const sinceBoot = buckets.filter(({ boot: bootsAgo }) => bootsAgo === 0);
  const pauses = sinceBoot.slice(1).map(({ first }, index) => first - (sinceBoot[index]?.last ?? first));
  // The second longest pause stands for the rhythm, because a single long one only separates two events.
  const [, secondLongestPause] = pauses.sort((a, b) => b - a);
  const [oldest, newest] = [sinceBoot[0], sinceBoot.at(-1)];
  if (secondLongestPause === undefined || oldest === undefined || newest === undefined) return false;
  const isSeveralEvents = newest.last - oldest.first > ONE_EVENT_SECONDS;
  const overdueAfter = 2 * secondLongestPause + ONE_EVENT_SECONDS;
  return isSeveralEvents && end - newest.last < overdueAfter;
}

/** The longest time without such a line, between the first and the last. */
function longestPause(buckets: readonly Bucket[]): number {
  return buckets.reduce((longest, { first }, index) => Math.max(longest, first - (buckets[index - 1]?.last ?? first)), 0);
}

function linesByHour(buckets: readonly Bucket[]): ReadonlyMap<number, number> {
  const hours = new Map<number, number>();
  for (const { first, count } of buckets) {
    const hour = Math.floor(first / HOUR);
    hours.set(hour, (hours.get(hour) ?? 0) + count);
  }
  return hours;
}
