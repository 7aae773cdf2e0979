/**
 * Finds steps in a metrics series, such as memory that goes from 40% to 70% and stays there. A ramp is a step that takes
 * several intervals.
 */

import { median, quantile } from '../../../util/collections/quantile.ts';
import { DAY } from '../../../util/time/durations.ts';
import { during, lengthOf, type Period, periodOf, widened } from '../../../util/time/period.ts';
import type { Peak } from './peaks.ts';
import { averagesOf, cutAt, type Sample } from './samples.ts';

/** A change from one steady level to another. Its period is the first interval on the new level, or else the ramp to it. */
export interface Step extends Period {
  readonly kind: 'step';
  readonly before: number;
  readonly after: number;
  readonly isRamp?: true;
}

/** A level must hold for this share of the series. What is shorter is a peak. */
const MIN_LEVEL_SHARE = 1 / 8;
const MIN_SAMPLES = 4;
/** Within this share of a change, a series is on its old or its new level. */
const ON_LEVEL_SHARE = 0.05;
/** Further than this share of a change from both levels, a series is really moving: no drift or noise takes it so far. */
const UNDER_WAY_SHARE = 0.2;

/** A step lasts if the medians of the whole stretches before and after it differ by at least this share of its height. */
const MIN_KEPT_SHARE = 0.5;

/**
 * Finds the steps, oldest first. Compares a window of values before each sample with one after it, takes the largest
 * differences, and keeps those where the two levels are clearly apart and last.
 *
 * @param minChange the smallest change that matters
 */
export function stepsOf(samples: readonly Sample[], minChange: number): readonly Step[] {
  const values = averagesOf(samples);
  const windowSize = Math.max(MIN_SAMPLES, Math.round(values.length * MIN_LEVEL_SHARE));
  const candidates = findLargestChanges(values, windowSize, minChange);
  const stepIndexes = candidates.filter((index) => separatesTwoLevels(values, index, windowSize, minChange));
  // Step n lies between stretch n and stretch n + 1.
  const stretchLevels = cutAt(values, stepIndexes).map(median);
  return stepIndexes.flatMap((index, stepNumber) => {
    const before = median(values.slice(Math.max(0, index - windowSize), index));
    const after = median(values.slice(index, index + windowSize));
    const lastingChange = (stretchLevels[stepNumber + 1] ?? 0) - (stretchLevels[stepNumber] ?? 0);
    const isTemporary = lastingChange / (after - before) < MIN_KEPT_SHARE;
    const sample = samples[index];
    if (sample === undefined || isTemporary) return [];
    return [{ kind: 'step', from: sample.from, to: sample.to, before, after }];
  });
}

/** The last step, if it at least doubled the level, and has held for a day or more. */
export function lastingRiseOf(samples: readonly Sample[], minChange: number): readonly Step[] {
  const end = periodOf(samples).to;
  if (lengthOf(periodOf(samples)) <= DAY) return [];
  return stepsOf(samples, minChange)
    .slice(-1)
    .filter(({ from, before, after }) => after >= 2 * before && end - from >= DAY);
}

/** Turns a peak that has gone on for a day or more into a step, however small a part of the history that is. */
export function asStep(peak: Peak, samples: readonly Sample[]): Step | undefined {
  const [first] = during(samples, peak);
  const isLasting = !peak.isBrief && peak.to >= periodOf(samples).to && lengthOf(peak) >= DAY;
  if (first === undefined || first.to >= peak.to || !isLasting) return undefined;
  return { kind: 'step', from: first.from, to: first.to, before: peak.usual, after: peak.held };
}

/** A peak is still high if its last sample has this share of its height. */
const STILL_HIGH_SHARE = 0.8;

/** Turns a peak that is still high at the end into a step. For series that keep what they gain, such as used space. */
export function asRise(peak: Peak, samples: readonly Sample[]): Step | undefined {
  const run = during(samples, peak);
  const [first] = run;
  const after = run.at(-1)?.average ?? 0;
  const hasKept = after - peak.usual >= (peak.top - peak.usual) * STILL_HIGH_SHARE;
  if (first === undefined || peak.to < periodOf(samples).to || !hasKept) return undefined;
  return withRamp({ kind: 'step', from: first.from, to: first.to, before: peak.usual, after }, samples);
}

/** Widens a gradual step to the intervals between its two levels. Returns a sudden one unchanged. */
export function withRamp(step: Step, samples: readonly Sample[]): Step {
  const ramp = findRamp(step, samples);
  if (ramp === undefined) return step;
  // The last sample counts as the new level by definition, so a ramp that ends just before it may still be going on.
  const lastSampleStart = samples.at(-1)?.from ?? 0;
  const isOver = ramp.to < lastSampleStart - lengthOf(ramp) * ON_LEVEL_SHARE;
  return { ...step, from: ramp.from, to: isOver ? ramp.to : periodOf(samples).to, isRamp: true };
}

/** Returns the period in which the series moves from the old level to the new, or undefined if it has none. */
function findRamp(step: Step, samples: readonly Sample[]): Period | undefined {
  // 0 on the old level, and 1 on the new.
  const progressOf = ({ average }: Sample): number => (average - step.before) / (step.after - step.before);
  const lastOnOldLevel = samples.findLastIndex((sample) => sample.from <= step.from && progressOf(sample) <= ON_LEVEL_SHARE);
  const firstOnNewLevel = samples.findIndex(
    (sample, index) => index > lastOnOldLevel && progressOf(sample) >= 1 - ON_LEVEL_SHARE,
  );
  if (lastOnOldLevel < 0 || firstOnNewLevel < 0) return undefined;

  const betweenLevels = samples.slice(lastOnOldLevel + 1, firstOnNewLevel);
  const midway = betweenLevels.filter(
    (sample) => progressOf(sample) > UNDER_WAY_SHARE && progressOf(sample) < 1 - UNDER_WAY_SHARE,
  );
  if (midway.length === 0) return undefined;

  // The ramp is this middle part, and up to half its length on each side. Anything further out is drift.
  const middle = periodOf(midway);
  const rampSamples = during(betweenLevels, widened(middle, lengthOf(middle) / 2));
  // A jump has one sample midway too, which averages both levels, but lacks a moving sample on each side of it.
  const isJump = midway.length === 1 && rampSamples.length < 3;
  return isJump ? undefined : periodOf(rampSamples);
}

/**
 * Returns the indexes at which the means of the windows before and after differ most. They are in ascending order, and at
 * least a window apart.
 */
function findLargestChanges(values: readonly number[], windowSize: number, minChange: number): readonly number[] {
  const prefixSums = [0];
  for (const value of values) prefixSums.push((prefixSums.at(-1) ?? 0) + value);
  const mean = (from: number, to: number): number => ((prefixSums[to] ?? 0) - (prefixSums[from] ?? 0)) / (to - from);
  const changes: { index: number; size: number }[] = [];
  for (let index = MIN_SAMPLES; index <= values.length - MIN_SAMPLES; index += 1) {
    const meanBefore = mean(Math.max(0, index - windowSize), index);
    const meanAfter = mean(index, Math.min(values.length, index + windowSize));
    const size = Math.abs(meanAfter - meanBefore);
    if (size >= minChange / 2) changes.push({ index, size });
  }
  const picked: number[] = [];
  for (const { index } of changes.sort((a, b) => b.size - a.size)) {
    const isClearOfLarger = picked.every((other) => Math.abs(other - index) >= windowSize);
    if (isClearOfLarger) picked.push(index);
  }
  return picked.sort((a, b) => a - b);
}

/** Whether the windows on either side of an index lie on clearly separate levels. */
function separatesTwoLevels(values: readonly number[], index: number, windowSize: number, minChange: number): boolean {
  const before = values.slice(Math.max(0, index - windowSize), index);
  const after = values.slice(index, index + windowSize);
  const [low, high] = median(before) < median(after) ? [before, after] : [after, before];
  // At either end of the series, a short stretch on the higher level may as well be a peak.
  if (high.length < windowSize) return false;
  const change = median(high) - median(low);
  // The distance between the two sides, without their outliers. On a slope, or in noise, they touch.
  const clearance = quantile(high, 0.1) - quantile(low, 0.9);
  return change >= minChange && clearance >= change / 2;
}
