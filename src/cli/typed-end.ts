/** Parses the end time that a user gives to flags such as `--until` and `--expires`. */

import { DAY } from '../util/time/durations.ts';
import { ambiguityText, daysMeant, secondsIn } from '../util/time/typed-times.ts';

/** How long `accept --all-warnings` accepts a temporary finding, which clears up without help. */
export const TRANSIENT_DAYS = 30;

/** A longer period is taken for a typing mistake; its end might not have a four-digit year. */
const MAX_PERIOD_SECONDS = 10_000 * DAY;

/**
 * Parses a date (`2027-01-31`) or a period from now (`90d`) into epoch milliseconds. A date gives the start of that day. If
 * the text is invalid or ambiguous, `wrong` is the error message.
 */
export function parseEndTime(typed: string, nowMs: number): { readonly ms: number } | { readonly wrong: string } {
  const [, ambiguousAmount] = /^(\d+)\s*m$/i.exec(typed.trim()) ?? [];
  if (ambiguousAmount !== undefined)
    return { wrong: `${ambiguousAmount}m can mean minutes or months; write ${ambiguousAmount}min or ${ambiguousAmount}mo` };
  const seconds = typed.trim().toLowerCase() === 'tomorrow' ? DAY : secondsIn(typed);
  if (seconds !== undefined && seconds <= MAX_PERIOD_SECONDS) return { ms: nowMs + seconds * 1000 };
  const possibleDays = daysMeant(typed);
  const [day] = possibleDays;
  if (day === undefined) return { wrong: 'use a date such as 2027-01-31, or a period such as 90d, 2w or 1y' };
  return possibleDays.length > 1 ? { wrong: `${typed.trim()} ${ambiguityText(possibleDays)}` } : { ms: Date.parse(day) };
}
