import { median, quantile } from '../../../util/collections/quantile.ts';
import { HOUR, MINUTE } from '../../../util/time/durations.ts';
import { during, lengthOf, type Period, periodOf } from '../../../util/time/period.ts';
import { cutAtOutages, runsOf, type Sample, spreadOf, topOf } from './samples.ts';

/** A stretch well above the usual level. */
export interface Peak extends Period {
  readonly kind: 'peak';
  readonly usual: number;
  /** The highest minute. */
  readonly top: number;
  /** The level that it held: the median of its intervals' averages. */
  readonly held: number;
  /** True if it held its level for hours, and its top is far above that. */
  readonly hasSpike: boolean;
  /** True if it shows only in the maximums of a coarse history, so that it lasted a small part of its period. */
  readonly isBrief: boolean;
  /** How many more like it there are, where they are too many to list. */
  readonly alike: number;
}

/** A peak rises by at least this many times the usual spread. */
const MIN_RISE_IN_SPREADS = 3;
/**
 * A peak also rises this many times as far as the highest noise. Short peaks are more often chance, so they must rise
 * further.
 */
const MIN_RISE_OVER_NOISE = { short: 3, long: 2 };
const MAX_SHORT_SAMPLES = 3;
/** A lull of up to this length doesn't end a peak. */
const MAX_LULL_SECONDS = 3 * MINUTE;
/** A peak this long has a level of its own, and a top that rises this many times as high is a spike on it. */
const LONG_PEAK = { length: 2 * HOUR, samples: 4, spike: 1.5 };

/**
 * Finds the peaks of a series that keeps to one level.
 *
 * @param minRise the smallest rise that matters
 */
export function peaksOf(samples: readonly Sample[], minRise: number): readonly Peak[] {
  const usual = median(samples.map(({ average }) => average));
  const lasting = findHighRuns(samples, ({ average }) => average, minRise).map((run) => peakOf(run, usual));
  const hasMaximums = samples.some(({ average, highest }) => average !== highest);
  if (!hasMaximums) return lasting;
  const brief = findHighRuns(samples, ({ highest }) => highest, minRise)
    .map((run) => ({ ...peakOf(run, usual), hasSpike: false, isBrief: true }))
    .filter((peak) => during(lasting, peak).length === 0);
  return [...lasting, ...brief].sort((a, b) => a.from - b.from);
}

export function peakOf(run: readonly Sample[], usual: number): Peak {
  const held = median(run.map(({ average }) => average));
  const top = topOf(run);
  const isLong = run.length >= LONG_PEAK.samples && lengthOf(periodOf(run)) >= LONG_PEAK.length;
  const hasSpike = isLong && top - usual > (held - usual) * LONG_PEAK.spike;
  return { kind: 'peak', ...periodOf(run), usual, top, held, hasSpike, isBrief: false, alike: 0 };
}

/** A sample belongs to a peak from this share of the required rise on. */
const FLANK_SHARE = 0.6;
const NOISE_QUANTILE = 0.99;

/** Consecutive samples. */
type Run = readonly Sample[];

/** Returns the runs of samples that rise clearly above both the usual level and the noise. */
function findHighRuns(samples: readonly Sample[], levelOf: (sample: Sample) => number, minRise: number): readonly Run[] {
  const levels = samples.map(levelOf);
  const usual = median(levels);
  const requiredRise = Math.max(minRise, MIN_RISE_IN_SPREADS * spreadOf(levels));
  const flankLevel = usual + requiredRise * FLANK_SHARE;
  const series = { samples, levelOf, usual };
  const highRuns = runsOf(samples, (sample) => levelOf(sample) >= flankLevel)
    .flatMap(cutAtOutages)
    .filter((run) => riseOf(run, series) >= requiredRise);
  return withoutNoise(joinAcrossLulls(highRuns), series);
}

interface Series {
  readonly samples: readonly Sample[];
  /** Picks a sample's average or its maximum. */
  levelOf(sample: Sample): number;
  readonly usual: number;
}

function riseOf(run: Run, { levelOf, usual }: Series): number {
  return Math.max(...run.map(levelOf)) - usual;
}

/** Drops the runs that don't rise far enough above the noise, which is measured on all samples outside the runs. */
function withoutNoise(runs: readonly Run[], series: Series): readonly Run[] {
  const inRuns = new Set(runs.flat());
  const otherLevels = series.samples.filter((sample) => !inRuns.has(sample)).map(series.levelOf);
  const noise = quantile(otherLevels, NOISE_QUANTILE) - series.usual;
  const kept = runs.filter((run) => {
    const factor = run.length <= MAX_SHORT_SAMPLES ? MIN_RISE_OVER_NOISE.short : MIN_RISE_OVER_NOISE.long;
    return riseOf(run, series) >= noise * factor;
  });
  // Repeat until none is dropped: a dropped run is noise too, and raises the threshold for the others.
  return kept.length === runs.length ? kept : withoutNoise(kept, series);
}

function joinAcrossLulls(runs: readonly (readonly Sample[])[]): readonly (readonly Sample[])[] {
  const joined: Sample[][] = [];
  for (const run of runs) {
    const last = joined.at(-1);
    if (last !== undefined && periodOf(run).from - periodOf(last).to <= MAX_LULL_SECONDS) last.push(...run);
    else joined.push([...run]);
  }
  return joined;
}
