import { MINUTE } from './durations.ts';

/**
 * Whether `age` has reached `period`, both in seconds, with a tolerance of 5% or at most half an hour. A job that runs every
 * morning doesn't end at the same second, and a reminder shouldn't slip by a day for that.
 */
export function hasPassed(period: number, age: number): boolean {
  return age >= period - Math.min(period / 20, 30 * MINUTE);
}
