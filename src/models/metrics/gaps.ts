import { intervalsOf, type Point } from '../../pve/metrics/read-metrics.ts';
import { type Period, periodOf } from '../../util/time/period.ts';
import { runsOf } from './shape/samples.ts';

/** A time without measurements. It is an `end` if the history had some before, and has none since. */
export interface MetricsHole extends Period {
  readonly kind: 'gap' | 'end';
  /** True if it reaches back to the start of the history, and so may have begun earlier. */
  readonly isFirst: boolean;
}

/** Finds all times without measurements, oldest first. */
export function findMetricsHoles(points: readonly Point[]): readonly MetricsHole[] {
  const intervals = intervalsOf(points);
  const whole = periodOf(intervals);
  return runsOf(intervals, ({ point }) => !isMeasured(point)).map((run) => {
    const { from, to } = periodOf(run);
    const isFirst = from === whole.from;
    return { kind: to === whole.to && !isFirst ? 'end' : 'gap', from, to, isFirst };
  });
}

/** Whether a point has a figure for load or usage. Sizes don't count, because they are recorded for a stopped guest too. */
export function isMeasured({ values }: Point): boolean {
  return MEASUREMENTS.some((name) => values.has(name));
}

const MEASUREMENTS = ['cpu', 'iowait', 'memused', 'mem', 'used'];
