import { DAY, HOUR, NOW } from './home-lab.ts';

/** Makes up hourly samples that end now. `usedOn` gets the day, with 0 as now and the past negative. */
export function fillHistory(usedOn: (day: number) => number, days = 30) {
  return Array.from({ length: days * 24 }, (_, index) => {
    const offset = (index + 1) * HOUR - days * DAY;
    return { time: NOW + offset, used: usedOn(offset / DAY) };
  });
}

/** How many days of a cycle of this length have passed on that day. */
export const intoCycle = (day: number, length: number) => ((day % length) + length) % length;
