import { groupBy } from '../../../util/collections/group-by.ts';
import { median, quantile } from '../../../util/collections/quantile.ts';
import { DAY, HOUR } from '../../../util/time/durations.ts';
import { during, lengthOf, type Period, periodOf, widened } from '../../../util/time/period.ts';
import { type Peak, peakOf } from './peaks.ts';
import { averagesOf, runsOf, type Sample, spreadOf, topOf } from './samples.ts';

/** A peak that returns like clockwork. Its period runs from the first time to the last. */
export interface Rhythm extends Period {
  readonly kind: 'rhythm';
  /** In seconds. */
  readonly every: number;
  readonly times: readonly Period[];
  readonly usual: number;
  /** The top that it typically reaches. */
  readonly top: number;
  /** True if it shows only in the maximums of a coarse history. */
  readonly isBrief: boolean;
}

const MIN_DAYS = 3;
/** Longer intervals don't show the time of day. */
const MAX_INTERVAL_SECONDS = 3 * HOUR;
/** More busy times a day than this are a shorter rhythm, or noise. */
const MAX_WINDOWS_PER_DAY = 3;
/** A peak must rise by this many times the usual variation. */
const MIN_RISE_IN_SPREADS = 4;
/** How many peaks make a beat: a rhythm with any fixed interval, as opposed to one at a time of day. */
const MIN_BEATS = 4;
/** Low peaks must come more often to be told from chance. */
const MIN_LOW_BEATS = 8;

/** Finds the times of day at which a series is high on most days. */
export function dailyRhythmsOf(all: readonly Sample[], minRise: number): readonly Rhythm[] {
  const samples = all.filter((sample) => lengthOf(sample) <= MAX_INTERVAL_SECONDS);
  if (lengthOf(periodOf(samples)) < MIN_DAYS * DAY) return [];
  const lasting = findDailyRhythms(samples, ({ average }) => average, minRise);
  const brief = findDailyRhythms(samples, ({ highest }) => highest, minRise).map((daily) => ({ ...daily, isBrief: true }));
  const lastingTimes = lasting.flatMap(({ times }) => times);
  return [...lasting, ...brief.filter(({ times }) => times.every((time) => during(lastingTimes, time).length === 0))];
}

/** A sample belongs to a peak from this share of the required rise on. */
const FLANK_SHARE = 0.6;

/** Picks a sample's average or its maximum. */
type LevelOf = (sample: Sample) => number;

/** The typical day of a series: for each time of day, the median of all days. */
interface TypicalDay {
  /** The stretches in which it is high, such as 02:00 to 03:00, each with the samples of all days at those times. */
  readonly busyWindows: readonly ReadonlySet<Sample>[];
  readonly usual: number;
  /** The level from which a sample counts as high. */
  readonly busyLevel: number;
}

/** Returns a rhythm for each busy window of the typical day in which enough of the real days had a peak. */
function findDailyRhythms(samples: readonly Sample[], levelOf: LevelOf, minRise: number): readonly Rhythm[] {
  const { busyWindows, usual, busyLevel } = examineTypicalDay(samples, levelOf, minRise);
  if (busyWindows.length > MAX_WINDOWS_PER_DAY) return [];
  return busyWindows.flatMap((window) => {
    const peaks = runsOf(samples, (sample) => window.has(sample))
      .filter((run) => run.some((sample) => levelOf(sample) >= busyLevel))
      // Being high isn't enough: after a step up, a time of day can be high on most days without ever peaking.
      .filter((run) => riseOverItsDay(run, samples, levelOf) >= busyLevel - usual);
    if (peaks.length < MIN_DAYS) return [];
    const quietLevel = median(averagesOf(samples.filter((sample) => !window.has(sample))));
    return [toRhythm(DAY, peaks.map(periodOf), quietLevel, peaks.map(topOf))];
  });
}

function examineTypicalDay(samples: readonly Sample[], levelOf: LevelOf, minRise: number): TypicalDay {
  const timesOfDay = groupByTimeOfDay(samples).map((sameTime) => ({ sameTime, level: median(sameTime.map(levelOf)) }));
  const levels = timesOfDay.map(({ level }) => level);
  const usual = quantile(levels, 0.25);
  const deviations = timesOfDay.flatMap(({ sameTime, level }) => sameTime.map((sample) => levelOf(sample) - level));
  const requiredRise = Math.max(minRise, MIN_RISE_IN_SPREADS * spreadOf(deviations));
  const busyLevel = usual + requiredRise * FLANK_SHARE;

  // Begin the day at its quietest, so that a peak around midnight stays in one piece.
  const quietest = levels.indexOf(Math.min(...levels));
  const fromQuietest = [...timesOfDay.slice(quietest), ...timesOfDay.slice(0, quietest)];
  const busyWindows = runsOf(fromQuietest, ({ level }) => level >= busyLevel)
    .filter((run) => run.some(({ level }) => level >= usual + requiredRise))
    .map((run) => new Set(run.flatMap(({ sameTime }) => sameTime)));
  return { busyWindows, usual, busyLevel };
}

/** Returns how far a run's top lies above the quietest tenth of the day around it. */
function riseOverItsDay(run: readonly Sample[], samples: readonly Sample[], levelOf: LevelOf): number {
  const surroundingDay = during(samples, widened(periodOf(run), DAY / 2));
  return Math.max(...run.map(levelOf)) - quantile(surroundingDay.map(levelOf), 0.1);
}

/** Returns the samples of all days for each time of day, from midnight UTC on. Times with too few days are left out. */
function groupByTimeOfDay(samples: readonly Sample[]): readonly (readonly Sample[])[] {
  const interval = median(samples.map(lengthOf));
  return [...groupBy(samples, ({ from }) => Math.floor((from % DAY) / interval))]
    .filter(([, days]) => days.length >= MIN_DAYS)
    .sort(([a], [b]) => a - b)
    .map(([, days]) => days);
}

/** Finds a rhythm of minutes or hours. Its peaks needn't stand far above the noise, and can follow each other closely. */
export function shortBeatOf(samples: readonly Sample[], minRise: number): Rhythm | undefined {
  const levels = averagesOf(samples);
  const usual = median(levels);
  const requiredRise = Math.max(minRise, MIN_RISE_IN_SPREADS * spreadOf(levels));
  const runs = runsOf(samples, ({ average }) => average >= usual + requiredRise * FLANK_SHARE);
  const peaks = runs.filter((run) => run.some(({ average }) => average >= usual + requiredRise)).map((run) => peakOf(run, usual));
  if (peaks.length < MIN_LOW_BEATS) return undefined;
  const beat = beatOf(peaks, median(samples.map(lengthOf)));
  return beat !== undefined && beat.every < DAY / MAX_WINDOWS_PER_DAY ? beat : undefined;
}

const MIN_ON_TIME_SHARE = 0.8;

/**
 * Returns the rhythm of peaks that come at a fixed interval, such as those of an hourly job.
 *
 * @param grid the length of a sample: an interval that isn't a multiple of it seems sometimes shorter and sometimes longer
 */
export function beatOf(peaks: readonly Peak[], grid = 0): Rhythm | undefined {
  const intervals = peaks.slice(1).map(({ from }, index) => from - (peaks[index]?.from ?? from));
  const every = median(intervals);
  // An interval can be off by a tenth or, if it spans at least five samples, by one sample.
  const slack = Math.max(every / 10, every >= 5 * grid ? grid : 0);
  const onTime = intervals.filter((interval) => Math.abs(interval - every) <= slack);
  if (onTime.length < Math.max(MIN_BEATS - 1, intervals.length * MIN_ON_TIME_SHARE)) return undefined;
  const times = peaks.map(({ from, to }) => ({ from, to }));
  const tops = peaks.map(({ top }) => top);
  const usual = median(peaks.map((peak) => peak.usual));
  return { ...toRhythm(every, times, usual, tops), isBrief: peaks.every(({ isBrief }) => isBrief) };
}

function toRhythm(every: number, times: readonly Period[], usual: number, tops: readonly number[]): Rhythm {
  return { kind: 'rhythm', ...periodOf(times), every, times, usual, top: median(tops), isBrief: false };
}

const MAX_HEIGHT_FACTOR = 1.5;
const MAX_LENGTH_FACTOR = 2.5;

/** Whether a peak is just one of a rhythm's times, and neither much taller nor much longer than the others. */
export function isPartOf(peak: Peak, { times, usual, top }: Rhythm): boolean {
  const length = median(times.map(lengthOf));
  return (
    during(times, peak).length > 0 &&
    peak.top - usual <= MAX_HEIGHT_FACTOR * (top - usual) &&
    lengthOf(peak) <= MAX_LENGTH_FACTOR * length
  );
}
