/** Reads the numbers on both sides of a condition such as `memory>=16G`, in the unit of its column. */

import type { Clocks } from '../../toolkit/time-param.ts';
import { momentsMeant } from '../../util/time/typed-moment.ts';
import { secondsIn } from '../../util/time/typed-times.ts';
import { UTC } from '../../util/time/zone.ts';
import { bytesOf, bytesOfSetting, isSizeWithUnit, mainValueOf } from '../common/match-settings.ts';
import type { ComparedColumn, Scale } from './compared-columns.ts';

/** When and where a time such as `yesterday` is meant. Without a zone, it is UTC. */
export type Present = Pick<Clocks, 'now'> & Partial<Pick<Clocks, 'zone'>>;

/** The right side of a condition. */
export interface Amount {
  readonly amount: number;
  /** Converts one of a guest's values to the same unit. Undefined if it is not a number. */
  measure(item: string | number): number | undefined;
}

/** For each scale that has an order, what a value looks like. */
export const AMOUNT_FORMS: Readonly<Record<Exclude<Scale, 'text'>, string>> = {
  number: 'a number',
  bytes: 'a size with its unit, such as 16G',
  percent: 'a percentage, such as 60%',
  duration: 'a length of time, such as 36h, 30d or 1y',
  time: 'an age or a date, such as 30d or 2026-01-31',
  setting: 'a number, or a size such as 2G',
};

/** Returns undefined if the text doesn't suit the column. */
export function parseAmount(text: string, { name, scale }: ComparedColumn, clocks: Present): Amount | undefined {
  const of = (amount: number | undefined, measure: Amount['measure'] = (item) => numberIn(String(item))) =>
    amount === undefined ? undefined : { amount, measure };
  // Zero needs no unit. Any other bare size could mean bytes, as in JSON, or MiB, as in Proxmox.
  const zero = text === '0' ? 0 : undefined;
  const size = isSizeWithUnit(text) ? bytesOf(text) : undefined;
  switch (scale) {
    case 'number':
      return of(numberIn(text));
    case 'bytes':
      return of(size ?? zero);
    case 'percent':
      // A bare 0.6 could mean 60% or 0.6%.
      if (/^0?\.\d+$/.test(text)) return undefined;
      // Rounding keeps a share of 0.57 equal to 57%.
      return of(numberIn(text.replace(/\s*%$/, '')), (share) => Number((Number(share) * 100).toFixed(9)));
    case 'duration':
      return of(secondsIn(text) ?? zero);
    case 'time':
      return parseAgeOrDate(text, clocks);
    case 'setting':
      if (size !== undefined) return of(size, (item) => bytesOfSetting(name, String(item)));
      return of(numberIn(text), (item) => numberIn(mainValueOf(String(item))));
    case 'text':
      return undefined;
  }
}

/**
 * A length of time is compared with the time's age, so `created>1y` is older than a year. Anything else is a moment, so
 * `created>2026-01-31` and `created>now-30d` are later than that.
 */
function parseAgeOrDate(text: string, { now, zone = UTC }: Present): Amount | undefined {
  const timeOf = (iso: string | number): number => Date.parse(String(iso)) / 1000;
  const age = secondsIn(text);
  if (age !== undefined) return { amount: age, measure: (iso) => now - timeOf(iso) };
  const [moment, otherMeaning] = momentsMeant(text, now, zone);
  if (moment === undefined || otherMeaning !== undefined) return undefined;
  // Every time of a day equals that day, so that `<=` includes all of it and `>` none.
  const { at, end = at } = moment;
  return { amount: at, measure: (iso) => (timeOf(iso) < end ? Math.min(timeOf(iso), at) : timeOf(iso)) };
}

function numberIn(text: string): number | undefined {
  return /^-?(?:\d+\.?\d*|\.\d+)(?:e-\d+)?$/.test(text) ? Number(text) : undefined;
}
