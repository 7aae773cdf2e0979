/**
 * A VM's `mem` is the guest's own figure while its balloon driver reports through QEMU, and the host's figure otherwise. The host's
 * can be several times as high, so a switch between them looks like a peak or a step.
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
  const measured = points.filter(({ values }) => values.has('mem'));
  const hostViewPoints = measured.filter(({ values }) => isPurelyHostFigure(values));
  const switches = measured.filter(
    ({ values, highest }) => isAtLeastPartlyHostFigure(values) || isAtLeastPartlyHostFigure(highest ?? values),
  );
  // The driver is only loaded once the guest has booted.
  const starts = points.filter(({ values }, index) => values.has('memhost') && points[index - 1]?.values.has('mem') === false);
  const unclear = [...switches, ...starts];
  const misses = measured.some(({ values }) => values.has('diskread')) ? measured.filter(lacksQemuFigures) : [];
  const guestViewPoints = measured.filter(
    (point) => !isNear(point, unclear, MINUTE) && !isNear(point, misses, UNANSWERED_MARGIN_SECONDS),
  );
  return hostViewPoints.length > guestViewPoints.length ? hostViewPoints : guestViewPoints;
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

/** Whether `mem` is at least partly the host's figure. A guest can't use more than it has, but its process on the host can. */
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
