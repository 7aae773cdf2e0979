import type { Change } from './observe.ts';

/** A share of all of a node's CPUs. One more guest at ordinary work adds less. */
const MIN_CPU_RISE = 0.2;

/** A new level of a node's CPU use that is worth a line however much room is left. */
export function isCpuRise(change: Change): boolean {
  if (change.kind !== 'step' || change.series.name !== 'cpu') return false;
  return change.after >= 2 * change.before && change.after - change.before >= MIN_CPU_RISE;
}
