/** A guest's backups day by day, as a strip of cells, and the legend for it. */

import { DAY } from '../util/time/durations.ts';
import { type Alarms, type Level, withLevel, worstLevel } from './alarms.ts';
import { type Row, text } from './answers.ts';
import { backupLevel, hasNoBackup } from './backup-map.ts';
import { shortTime } from './format.ts';
import { replaceTimes } from './local-time.ts';
import { type Element, h } from './tree.ts';

/** The `days` column has a character per day, oldest first. This maps each character to a CSS class. */
const DAY_CLASSES: Readonly<Record<string, string>> = { b: 'backed-up', f: 'still-fresh', o: 'old', n: 'none', '?': 'unseen' };

/** What each CSS class of a day's cell means. */
const WORDS: Readonly<Record<string, string>> = {
  'backed-up': 'backed up that day',
  'still-fresh': 'earlier one still fresh',
  old: 'too old',
  none: 'none found',
  unseen: 'not known',
  incomplete: 'volumes left out',
  verified: 'verified',
  damaged: 'failed verification',
  'second-copy': 'in two places',
};

/** The legend's samples that need data from a backup server. The last class of each gives its words. */
const SERVER_SAMPLES = ['backed-up.verified', 'damaged', 'backed-up.second-copy'];

/** Maps the characters of the `days_verified` column, `v` for verified and `x` for failed, to CSS classes. */
const VERIFICATION_CLASSES: Readonly<Record<string, string>> = { v: 'verified', x: 'damaged' };

/** For the legend's entries that can be red or amber: how to find the guests that have such a day. */
const COLUMN_AND_LETTER_BY_CLASS: Readonly<Record<string, readonly string[]>> = {
  old: ['days', 'o'],
  none: ['days', 'n'],
  damaged: ['days_verified', 'x'],
};

export function countDays(guests: readonly Row[]): number {
  return text(guests[0] ?? {}, 'days')?.length ?? 0;
}

/** Returns each of the last days, oldest first, in UTC: `[5, 'Jan']`. */
export function lastDays(now: number, dayCount: number): readonly (readonly [day: number, month: string])[] {
  return Array.from({ length: dayCount }, (_, index) => {
    const date = new Date((now - (dayCount - 1 - index) * DAY) * 1000);
    return [date.getUTCDate(), date.toUTCString().slice(8, 11)];
  });
}

/** Draws a cell that shows its date and its words while it is pointed at or has the focus. */
export function dayCell(classes: string, date: readonly unknown[], words: string, figure?: string | number): Element {
  return h(`i.${classes}`, { role: 'img', tabindex: -1, 'aria-label': `${date.join(' ')}: ${words}` }, figure);
}

/**
 * Draws one cell per day. Only today's has the reason, which is about the present. If the verdict is "none found" although a
 * storage wasn't read, the answer calls each day unknown. Those days get the verdict too, with that doubt in their words.
 */
export function dayStrip(row: Row, level: Level, now: number): Element {
  const [days = '', verified = '', copies = ''] = [text(row, 'days'), text(row, 'days_verified'), text(row, 'days_copies')];
  const isNoneSeen = hasNoBackup(row) && row['today'] === 'unseen';
  const cells = lastDays(now, days.length).map((date, index) => {
    const takesVerdict = isNoneSeen && days.charAt(index) === '?';
    const dayClass = takesVerdict ? 'none' : (DAY_CLASSES[days.charAt(index)] ?? 'unseen');
    const classes = [
      dayClass,
      row['state'] === 'incomplete' && dayClass === 'backed-up' ? 'incomplete' : undefined,
      VERIFICATION_CLASSES[verified.charAt(index)],
      Number(copies.charAt(index)) > 1 ? 'second-copy' : undefined,
    ].filter((name) => name !== undefined);
    const reason = index === days.length - 1 ? text(row, 'reason') : undefined;
    const words = classes.map((name) => WORDS[name]).join(', ') + (takesVerdict ? ', but not all backups can be seen' : '');
    return dayCell(
      classes.join('.'),
      date,
      reason === undefined ? words : `${words}; ${replaceTimes(reason, shortTime).join('')}`,
    );
  });
  return h(withLevel('span.day-strip', level), cells);
}

/** Each entry's sample takes the worst colour among the guests that have such a day. */
export function drawLegend(guests: readonly Row[], alarms: Alarms): Element {
  const drawEntry = (cssClass: string): Element => {
    const [column = '', letter = ''] = COLUMN_AND_LETTER_BY_CLASS[cssClass] ?? [];
    const hasSuchDay = (row: Row) => text(row, column)?.includes(letter) || (cssClass === 'none' && hasNoBackup(row));
    const levels = guests.filter(hasSuchDay).map((row) => backupLevel(alarms, row));
    return h('span', h(withLevel(`i.swatch.${cssClass}`, worstLevel(levels))), WORDS[cssClass.split('.').at(-1) ?? '']);
  };
  const hasServerData = guests.some((row) => text(row, 'days_verified') !== undefined);
  const incompleteLevels = guests.filter((row) => text(row, 'state') === 'incomplete').map((row) => backupLevel(alarms, row));
  const hasGreyBars = guests.some((row) => /[on]/.test(text(row, 'days') ?? '') && backupLevel(alarms, row) === undefined);
  return h(
    'p.legend',
    Object.values(DAY_CLASSES).map(drawEntry),
    incompleteLevels.length > 0 &&
      h('span', h(withLevel('i.swatch.backed-up.incomplete', worstLevel(incompleteLevels))), WORDS['incomplete']),
    hasServerData && SERVER_SAMPLES.map(drawEntry),
    hasGreyBars && h('span.muted', 'grey bars raise no alarm'),
    h('span.muted', 'days in UTC'),
  );
}
