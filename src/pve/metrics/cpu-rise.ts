import type { Movement } from './observe.ts';

/** A share of all of a node's CPUs. One more guest at ordinary work adds less. */
const CPU_RISE = 0.2;

/** A new level of a node's CPU use that is worth a line however much room is left. */
export function isCpuRise(movement: Movement): boolean {
  if (movement.kind !== 'step' || movement.series.name !== 'cpu') return false;
  return movement.after >= 2 * movement.before && movement.after - movement.before >= CPU_RISE;
}
