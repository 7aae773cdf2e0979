import type { Change } from './observe.ts';

/** A share of all of a node's CPUs. One more guest at ordinary work adds less. */
const MIN_CPU_RISE = 0.2;

/**
 * Whether a node's CPU use has stepped up to at least twice its level. That is worth reporting however much capacity is
 * left.
 */
export function isCpuRise(change: Change): boolean {
  if (change.kind !== 'step' || change.series.name !== 'cpu') return false;
  return change.after >= 2 * change.before && change.after - change.before >= MIN_CPU_RISE;
}
