/**
 * Finds the shapes that a person would see in the graph of one series: peaks, steps, rhythms and climbs. A flat or merely
 * noisy series has none.
 */

import { median } from '../../../util/collections/quantile.ts';
import { during, lengthOf, overlapOf, type Period, widened } from '../../../util/time/period.ts';
import { type Climb, climbOf } from './climbs.ts';
import { type Peak, peakOf, peaksOf } from './peaks.ts';
import { beatOf, dailyRhythmsOf, isPartOf, type Rhythm, shortBeatOf } from './rhythms.ts';
import { averagesOf, cutAt, type Sample, topOf } from './samples.ts';
import { asRise, asStep, lastingRiseOf, type Step, stepsOf, withRamp } from './steps.ts';

export type Shape = Peak | Step | Rhythm | Climb;

/** What matters in a series. */
export interface Scale {
  /** The smallest change worth reporting. */
  readonly minChange: number;
  /** The level from which people notice it. Absent if no level is bad in itself. */
  readonly noticeable?: number;
  /** Set if it measures how full something is. Only such a series climbs. */
  readonly fills?: true;
  /** Set if it keeps what it gains until someone tidies up, as a storage does. */
  readonly keeps?: true;
}

/** A series with more irregular peaks than this is spiky by nature, so not all of them are listed. */
const MAX_PEAKS = 4;
/** Among many, a peak stands out if it is this many times as large as the typical one. */
const OUTSTANDING_FACTOR = 5;

function samplesOutside(periods: readonly Period[], samples: readonly Sample[]): readonly Sample[] {
  return samples.filter((sample) => during(periods, sample).length === 0);
}

export function shapesOf(samples: readonly Sample[], scale: Scale): readonly Shape[] {
  const { minChange } = scale;
  // In a measure of load, a smaller change counts too if it lasts for days or comes like clockwork.
  const minFaintChange = measuresLoad(scale) ? minChange / 3 : minChange;
  if (topOf(samples) - Math.min(...averagesOf(samples)) < minFaintChange) return [];

  const climb = scale.fills ? climbOf(samples, minChange) : undefined;
  if (climb !== undefined) return [climb, ...stepsOf(samples, minChange).filter((step) => isApart(step, climb))];

  const steps = findSteps(samples, scale, minFaintChange);
  const dailyRhythms = dailyRhythmsOf(samples, minChange);
  const peaks = cutAtSteps(samples, steps)
    .flatMap((stretch) => peaksOf(stretch, minChange))
    .filter((peak) => !dailyRhythms.some((rhythm) => isPartOf(peak, rhythm)))
    .filter((peak) => !steps.some((step) => isEdgeOf(step, peak, samples, minChange)));

  return [...withLongPeaks(steps, samples), ...dailyRhythms, ...classifyPeaks(peaks, samples, scale)];
}

/** Whether a series is one such as CPU use or IO delay: a high level is bad, but nothing fills up. */
function measuresLoad({ noticeable, fills }: Scale): boolean {
  return noticeable !== undefined && !fills;
}

/** Merges the peaks that come at a fixed interval, as from an hourly job, into a rhythm (a beat), and adds the notable others. */
function classifyPeaks(peaks: readonly Peak[], samples: readonly Sample[], scale: Scale): readonly Shape[] {
  const faintBeat = measuresLoad(scale) ? shortBeatOf(samples, scale.minChange / 2) : undefined;
  const beat = faintBeat ?? beatOf(peaks);
  const irregularPeaks = peaks.filter((peak) => beat === undefined || !isPartOf(peak, beat));

  // A peak that hasn't ended becomes a step: at once if the series keeps what it gains, and otherwise after a day.
  const toStep = scale.keeps ? asRise : asStep;
  const oneOffs = selectNotablePeaks(irregularPeaks, scale).map((peak) => toStep(peak, samples) ?? peak);
  return beat === undefined ? oneOffs : [beat, ...oneOffs];
}

/** Returns the clear steps or, if there are none, a faint rise that has lasted. */
function findSteps(samples: readonly Sample[], scale: Scale, minFaintChange: number): readonly Step[] {
  const clearSteps = stepsOf(samples, scale.minChange);
  const steps = clearSteps.length > 0 ? clearSteps : lastingRiseOf(samples, minFaintChange);
  return scale.fills ? steps.map((step) => withRamp(step, samples)) : steps;
}

/** Returns the stretches in which the series keeps to one level, without the ramps between them. */
function cutAtSteps(samples: readonly Sample[], steps: readonly Step[]): readonly (readonly Sample[])[] {
  const ramps = steps.filter(({ isRamp }) => isRamp);
  const cuts = steps.map(({ from }) => samples.findIndex((sample) => sample.from === from));
  return cutAt(samples, cuts).map((stretch) => samplesOutside(ramps, stretch));
}

/**
 * Whether a peak is only a side effect of a step. A step within a long interval lifts that interval's maximum to the higher
 * level, while its average stays near the lower.
 */
function isEdgeOf(step: Step, peak: Peak, samples: readonly Sample[], minChange: number): boolean {
  if (during(samples, peak).length > 1 || overlapOf(step, peak) < 0) return false;
  const neighbours = samplesOutside([peak], during(samples, widened(step, lengthOf(peak))));
  return peak.top <= topOf(neighbours) + minChange / 2;
}

function isApart(step: Step, climb: Period): boolean {
  return overlapOf(widened(step, lengthOf(step)), climb) <= 0;
}

/** Replaces each step up that is followed by a step back down with one long peak. */
function withLongPeaks(steps: readonly Step[], samples: readonly Sample[]): readonly (Step | Peak)[] {
  const [up, down, ...later] = steps;
  if (up === undefined || down === undefined) return steps;
  const rise = up.after - up.before;
  const isBack = rise > 0 && Math.abs(down.after - up.before) < rise / 2;
  if (!isBack) return [up, ...withLongPeaks([down, ...later], samples)];
  return [peakOf(during(samples, { from: up.from, to: down.from }), up.before), ...withLongPeaks(later, samples)];
}

/**
 * Returns all peaks if they are few. Of many, returns those that stand out, and the largest of the other noticeable ones,
 * which counts the rest in `alike`.
 */
function selectNotablePeaks(peaks: readonly Peak[], { noticeable = Number.POSITIVE_INFINITY }: Scale): readonly Peak[] {
  if (peaks.length <= MAX_PEAKS) return peaks;
  const typical = median(peaks.map(areaOf));
  const bySize = peaks.toSorted((a, b) => areaOf(b) - areaOf(a));
  const outstanding = bySize.filter((peak) => areaOf(peak) >= OUTSTANDING_FACTOR * typical).slice(0, MAX_PEAKS);
  const [largest, ...alike] = bySize.slice(outstanding.length).filter(({ top }) => top >= noticeable);
  return largest === undefined ? outstanding : [...outstanding, { ...largest, alike: alike.length }];
}

function areaOf(peak: Peak): number {
  return Math.max(0, peak.held - peak.usual) * lengthOf(peak);
}
