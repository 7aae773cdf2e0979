import { formatBytes, isoDate } from '../../answer/units.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';

/** A sudden change in a storage's size. */
export interface SizeChange {
  /** The time of the first sample with the new size, in seconds since the epoch. */
  readonly time: number;
  /** In bytes. */
  readonly before: number;
  readonly after: number;
  /** Whether the used space jumped too: another file system has taken its place, as when a disk is unmounted. */
  readonly replaced: boolean;
}

/** Sizes on ZFS drift as the pool fills, so only a step of this share between two samples counts. */
const MIN_STEP_SHARE = 0.2;

/** Finds the most recent sudden change in a storage's history. */
export function lastSizeChange(points: readonly Point[]): SizeChange | undefined {
  const samples = points.filter((point) => totalAt(point) > 0);
  const stepIndex = samples.findLastIndex((point, index) => isStep(totalAt(samples[index - 1] ?? point), totalAt(point)));
  // The sample in which it happened is an average of both sizes, so look on either side of it.
  const before = samples[stepIndex - 2] ?? samples[stepIndex - 1];
  const after = samples[stepIndex + 1] ?? samples[stepIndex];
  const time = samples[stepIndex]?.time;
  if (before === undefined || after === undefined || time === undefined) return undefined;
  if (!isStep(totalAt(before), totalAt(after))) return undefined;
  return { time, before: totalAt(before), after: totalAt(after), replaced: isStep(usedAt(before), usedAt(after)) };
}

const totalAt = ({ values }: Point): number => values.get('total') ?? 0;
const usedAt = ({ values }: Point): number => values.get('used') ?? 0;

/** The part of a storage's history that is about its present file system. */
export function sinceReplaced(points: readonly Point[]): readonly Point[] {
  const change = lastSizeChange(points);
  return change?.replaced === true ? points.filter(({ time }) => time >= change.time) : points;
}

function isStep(a: number, b: number): boolean {
  return Math.abs(a - b) > Math.max(a, b) * MIN_STEP_SHARE;
}

/** For example, `the storage's capacity fell from 1.8 TiB to 93.9 GiB around 2026-11-27`. */
export function sizeChangeText({ time, before, after }: SizeChange): string {
  const day = isoDate(time);
  return `the storage's capacity ${after < before ? 'fell' : 'rose'} from ${formatBytes(before)} to ${formatBytes(after)} around ${day}`;
}
