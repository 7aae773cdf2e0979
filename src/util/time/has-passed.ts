import { MINUTE } from './durations.ts';

/** A job that runs every morning doesn't end at the same second, and a reminder shouldn't slip by a day for that. */
export function hasPassed(period: number, age: number): boolean {
  return age >= period - Math.min(period / 20, 30 * MINUTE);
}
