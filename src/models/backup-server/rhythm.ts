/** Works out from a group's past backups when the next one is overdue. The backup server doesn't know its clients' schedules. */
import { max } from 'd3-array';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { DEFAULT_ALLOWED_AGE_S } from '../../util/time/schedule.ts';

/** It takes this many backups, spread over more than this time, to show a schedule. */
export const MIN_REGULAR_HISTORY = { backups: 3, span: 1.5 * DAY };
/** A backup is overdue after this many of the usual pauses, plus the time that a slow run can take. */
const PAUSES_ALLOWED = 1.5;
const SLOW_RUN = 12 * HOUR;
const WEEKEND = 2 * DAY;
const [SUNDAY, FRIDAY, SATURDAY] = [0, 5, 6];

export interface Rhythm {
  /** The longest pause between the last backups, in seconds; undefined if they are too few to show a schedule. */
  readonly interval: number | undefined;
  /** How old the newest backup can be, in seconds. */
  readonly allowedAge: number;
}

/**
 * @param times of the finished snapshots, newest first
 * @param utcOffset of the server's time zone, in seconds
 */
export function rhythmOf(times: readonly number[], utcOffset: number): Rhythm {
  const [newest = 0] = times;
  // Further back than a week, pruning has widened the pauses.
  const recent = times.filter((time, index) => index < 2 || time >= newest - DEFAULT_ALLOWED_AGE_S);
  const interval = max(listPauses(recent)) ?? 0;
  const usualMaxAge = interval * PAUSES_ALLOWED + SLOW_RUN;
  const isRegular = times.length >= MIN_REGULAR_HISTORY.backups && newest - (times.at(-1) ?? 0) > MIN_REGULAR_HISTORY.span;
  if (!isRegular) return { interval: undefined, allowedAge: Math.max(usualMaxAge, DEFAULT_ALLOWED_AGE_S) };
  if (interval < WEEKEND && maySkipWeekends(recent, utcOffset)) return { interval, allowedAge: usualMaxAge + WEEKEND };
  return { interval, allowedAge: usualMaxAge };
}

/** Returns the times between one backup and the next. Both lists have the newest first. */
export function listPauses(times: readonly number[]): readonly number[] {
  return times.slice(1).map((time, at) => (times[at] ?? time) - time);
}

/**
 * Whether the backups may run on weekdays only. A short retention keeps no weekend's pause, so the sign is a series of
 * weekdays that ends on a Friday.
 */
function maySkipWeekends(times: readonly number[], utcOffset: number): boolean {
  const days = times.map((time) => new Date((time + utcOffset) * 1000).getUTCDay());
  return days[0] === FRIDAY && !days.includes(SATURDAY) && !days.includes(SUNDAY);
}
