/**
 * A VM's `mem` comes from one of two views: it is the guest's own figure while its balloon driver reports through QEMU, and
 * the host's figure otherwise. The host's can be several times as high, so a switch between them looks like a peak or a
 * step. A point averages several polls, so it can also be a blend of both.
 */

import type { Point } from '../../pve/metrics/read-metrics.ts';
import { MINUTE } from '../../util/time/durations.ts';

/**
 * Points this close to one for which QEMU didn't answer are dropped too. A point averages six polls, and lacks its disk
 * figures only if most of them were missed, so its neighbours may have missed a few.
 */
const UNANSWERED_MARGIN_SECONDS = 5 * MINUTE;

/** Returns only the points with the guest's figure, or only those with the host's, whichever the history has more of. */
export function inOneMemoryView(points: readonly Point[]): readonly Point[] {
  const hostViewPoints = points.filter(({ values }) => values.has('mem') && isPurelyHostFigure(values));
  const guestViewPoints = findGuestViewPoints(points);
  return hostViewPoints.length > guestViewPoints.length ? hostViewPoints : guestViewPoints;
}

/** Whether the history has more points with the host's figure than with the guest's. */
export function isMostlyHostView(points: readonly Point[]): boolean {
  return inOneMemoryView(points).some(({ values }) => isPurelyHostFigure(values));
}

/** Returns every average and maximum of `mem` that may be the guest's own figure, also from points that hold both views. */
export function possibleGuestFigures(points: readonly Point[]): readonly number[] {
  const averagesAndMaximums = points.flatMap(({ values, highest = values }) => [values, highest]);
  return averagesAndMaximums.filter((values) => !isAtLeastPartlyHostFigure(values)).flatMap((values) => values.get('mem') ?? []);
}

/** Returns the points that are well clear of any sign of the host's figure. */
function findGuestViewPoints(points: readonly Point[]): readonly Point[] {
  const measured = points.filter(({ values }) => values.has('mem'));
  const withHostFigure = [...measured.filter(hasHostFigureInAverageOrMaximum), ...findFirstPointsAfterStart(points)];
  const unanswered = findUnansweredPoints(measured);
  return measured.filter(
    (point) => !isNear(point, withHostFigure, MINUTE) && !isNear(point, unanswered, UNANSWERED_MARGIN_SECONDS),
  );
}

function hasHostFigureInAverageOrMaximum({ values, highest }: Point): boolean {
  return isAtLeastPartlyHostFigure(values) || isAtLeastPartlyHostFigure(highest ?? values);
}

/** Returns the first point of each run of the VM. It has the host's figure, because the driver is loaded only after booting. */
function findFirstPointsAfterStart(points: readonly Point[]): readonly Point[] {
  return points.filter(({ values }, index) => {
    const previous = points[index - 1];
    const wasOff = previous !== undefined && !previous.values.has('mem');
    return wasOff && values.has('memhost');
  });
}

/** Returns the points for which QEMU didn't answer. That can be told only in a history that otherwise has disk figures. */
function findUnansweredPoints(points: readonly Point[]): readonly Point[] {
  const recordsDiskFigures = points.some(({ values }) => values.has('diskread'));
  return recordsDiskFigures ? points.filter(lacksQemuFigures) : [];
}

/** Whether a part of a history's `mem` is in another view than the rest. */
export function hasMixedMemoryViews(points: readonly Point[]): boolean {
  const measured = points.filter(({ values }) => values.has('mem'));
  const hasAnyHostFigure = measured.some((point) => isAtLeastPartlyHostFigure(point.values) || lacksQemuFigures(point));
  return hasAnyHostFigure && inOneMemoryView(points).length < measured.length;
}

/** Whether `mem` is the host's figure. Only Proxmox VE 9.0 and later record that separately, as `memhost`. */
function isPurelyHostFigure(values: Point['values']): boolean {
  return values.has('memhost') && values.get('mem') === values.get('memhost');
}

/**
 * Also recognises a blend, if it exceeds the VM's memory: a guest can't use more than it has, but its process on the host
 * can.
 */
function isAtLeastPartlyHostFigure(values: Point['values']): boolean {
  const exceedsGuestMemory =
    values.has('memhost') && (values.get('mem') ?? 0) > (values.get('maxmem') ?? Number.POSITIVE_INFINITY);
  return exceedsGuestMemory || isPurelyHostFigure(values);
}

/**
 * Whether QEMU didn't answer: the disk figures, which come from QEMU, are missing, while the host's traffic figures are
 * there.
 */
function lacksQemuFigures({ values }: Point): boolean {
  return values.has('netin') && !values.has('diskread');
}

function isNear({ time }: Point, others: readonly Point[], seconds: number): boolean {
  return others.some((other) => Math.abs(other.time - time) <= seconds);
}
