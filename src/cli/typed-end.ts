import { DAY } from '../util/time/durations.ts';
import { ambiguityText, daysMeant, secondsIn } from '../util/time/typed-times.ts';

/** How long `accept --all-warnings` accepts a finding that passes by itself. */
export const TRANSIENT_DAYS = 30;

/** A longer period is a slip, and its end might not be a date with four digits. */
const MAX_PERIOD = 10_000 * DAY;

/** When something ends, typed as a date or as a period from now. A date gives the start of that day, in epoch milliseconds. */
export function endIn(typed: string, nowMs: number): { readonly ms: number } | { readonly wrong: string } {
  const [, amount] = /^(\d+)\s*m$/i.exec(typed.trim()) ?? [];
  if (amount !== undefined) return { wrong: `${amount}m can mean minutes or months; write ${amount}mo for months` };
  const seconds = typed.trim().toLowerCase() === 'tomorrow' ? DAY : secondsIn(typed);
  if (seconds !== undefined && seconds <= MAX_PERIOD) return { ms: nowMs + seconds * 1000 };
  const days = daysMeant(typed);
  const [day] = days;
  if (day === undefined) return { wrong: 'use a date such as 2027-01-31, or a period such as 90d, 2w or 1y' };
  return days.length > 1 ? { wrong: `${typed.trim()} ${ambiguityText(days)}` } : { ms: Date.parse(day) };
}
