/** Converts the UTC times in answers, including those within sentences, to the reader's time zone. */
import { isoTime } from '../answer/units.ts';
import { type Row, text } from './answers.ts';
import { clockTime, dateTime, offsetAt } from './format.ts';
import { type Child, type Element, h } from './tree.ts';

/**
 * Matches `2026-12-17T06:47Z`, or the time in `since 2026-12-17T06:47:30Z`. With seconds, a time can also be a snapshot's
 * name or an argument. So it counts only after a word that introduces a time.
 */
const UTC_TIME = /((?<=^|[ (])[\d-]{10}T\d\d:\d\dZ|(?<=(?:^|\s)(?:since|from|to|before) )[\d-]{10}T\d\d:\d\d:\d\dZ)/i;
/** Commands and quoted lines stay as they are. */
const VERBATIM_TAGS = ['code', 'pre', 'samp'];

export function timeText(at: number, isLong: boolean): string {
  return `${dateTime(at, isLong ? 'long' : 'short')} ${offsetAt(at)}`;
}

/** Draws a `<time>` element, which a saved report's script converts again for whoever opens it. */
export function timeElement(at: number, isLong = false): Element {
  return h('time', { datetime: isoTime(at), 'data-long': isLong }, timeText(at, isLong));
}

/** Splits a text into pieces, and replaces each time by what `format` returns for its epoch seconds. */
export function replaceTimes<T>(words: string, format: (at: number) => T): readonly (T | string)[] {
  return words.split(UTC_TIME).map((piece, index) => {
    // `split` puts the captured times at the odd positions.
    const at = index % 2 === 1 ? Date.parse(piece) : Number.NaN;
    return Number.isNaN(at) ? piece : format(at / 1000);
  });
}

export function inLocalTime(element: Element): Element {
  if (VERBATIM_TAGS.includes(element.tag)) return element;
  const localise = (child: Element | string): Child =>
    typeof child === 'string' ? replaceTimes(child, timeElement) : inLocalTime(child);
  const localised = h(element.tag, element.attributes, element.children.map(localise));
  // Keep an element that has no time in it, so that a page with thousands of guests isn't held twice.
  const isSame = localised.children.every((child, index) => child === element.children[index]);
  return isSame ? element : localised;
}

/**
 * Returns a column's text with times of day, such as `02:00Z` for a daily event, made local. The row's `time` gives the
 * date, on which the offset depends.
 */
export function localSentence(row: Row, key: string): string {
  const day = text(row, 'time')?.slice(0, 10);
  function localise(clock: string): string {
    const at = Date.parse(`${day}T${clock}`) / 1000;
    return Number.isNaN(at) ? clock : `${clockTime(at)} ${offsetAt(at)}`;
  }
  return (text(row, key) ?? '').replace(/(?<= )\d\d:\d\dZ/g, localise);
}
