import { DAY, HOUR } from './units.ts';

/**
 * Returns the start time (epoch seconds) of a nightly job that runs at `hour:minute` local time. `days` is 0 for the latest
 * finished run, 1 for the run before that, and so on. Runs are assumed to finish within two hours.
 */
export function night(now: number, days: number, hour: number, minute: number): number {
  const ahead = localOffset(now);
  const start = Math.floor((now + ahead) / DAY) * DAY + hour * HOUR - ahead;
  return (start > now - 2 * HOUR ? start - DAY : start) - days * DAY + minute * 60;
}

const BERLIN = new Intl.DateTimeFormat('en-US', {
  timeZone: 'Europe/Berlin',
  dateStyle: 'medium',
  timeStyle: 'medium',
  hourCycle: 'h23',
});

/** Formats a timestamp in the nodes' local time: `2026-01-02 03:04:05`. */
export function localTime(epochSeconds: number): string {
  return new Date(`${BERLIN.format(epochSeconds * 1000)} UTC`).toISOString().slice(0, 19).replace('T', ' ');
}

/** Returns the nodes' UTC offset at the given time, in seconds. */
export function localOffset(epochSeconds: number): number {
  return Date.parse(`${localTime(epochSeconds).replace(' ', 'T')}Z`) / 1000 - Math.floor(epochSeconds);
}

/** Whether it is between 08:00 and 17:00 on a weekday, on the nodes. */
export function isOfficeHour(epochSeconds: number): boolean {
  const local = new Date((epochSeconds + localOffset(epochSeconds)) * 1000);
  const isWeekday = local.getUTCDay() >= 1 && local.getUTCDay() <= 5;
  return isWeekday && local.getUTCHours() >= 8 && local.getUTCHours() < 17;
}
