/**
 * A VM's `mem` is the guest's own figure while its balloon driver reports through QEMU, and the host's figure otherwise. The host's
 * can be several times as high, so a switch between them looks like a peak or a step.
 */

import type { Point } from '../../pve/metrics/read-metrics.ts';
import { MINUTE } from '../../util/time/durations.ts';

/** A point averages six readings, and only lacks its disk figures if most of them were missed. Lesser misses lie around it. */
const NEAR_MISS_SECONDS = 5 * MINUTE;

/** The points whose `mem` has one view throughout: the one that the history has most of. */
export function inOneMemoryView(points: readonly Point[]): readonly Point[] {
  const measured = points.filter(({ values }) => values.has('mem'));
  const hostViewPoints = measured.filter(({ values }) => isHostView(values));
  const switches = measured.filter(({ values, highest }) => holdsHostView(values) || holdsHostView(highest ?? values));
  // The driver is only loaded once the guest has booted.
  const starts = points.filter(({ values }, index) => values.has('memhost') && points[index - 1]?.values.has('mem') === false);
  const unclear = [...switches, ...starts];
  const misses = measured.some(({ values }) => values.has('diskread')) ? measured.filter(lacksQemuFigures) : [];
  const guestViewPoints = measured.filter(
    (point) => !isNear(point, unclear, MINUTE) && !isNear(point, misses, NEAR_MISS_SECONDS),
  );
  return hostViewPoints.length > guestViewPoints.length ? hostViewPoints : guestViewPoints;
}

/** Whether a part of a history's `mem` is in another view than the rest. */
export function hasMixedMemoryViews(points: readonly Point[]): boolean {
  const measured = points.filter(({ values }) => values.has('mem'));
  const hasHostView = measured.some((point) => holdsHostView(point.values) || lacksQemuFigures(point));
  return hasHostView && inOneMemoryView(points).length < measured.length;
}

/** Only 9.0 and later record the host's figure beside it. */
function isHostView(values: Point['values']): boolean {
  return values.has('memhost') && values.get('mem') === values.get('memhost');
}

/** A guest can't use more than it has, but its process on the host can. */
function holdsHostView(values: Point['values']): boolean {
  const exceeds = values.has('memhost') && (values.get('mem') ?? 0) > (values.get('maxmem') ?? Number.POSITIVE_INFINITY);
  return exceeds || isHostView(values);
}

/** Disk figures come from QEMU too, and traffic comes from the host. */
function lacksQemuFigures({ values }: Point): boolean {
  return values.has('netin') && !values.has('diskread');
}

function isNear({ time }: Point, others: readonly Point[], seconds: number): boolean {
  return others.some((other) => Math.abs(other.time - time) <= seconds);
}
