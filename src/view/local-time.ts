/** Answers give their times in UTC, also within sentences. People read them on their own clock. */
import { isoTime } from '../answer/units.ts';
import { type Row, text } from './answers.ts';
import { clockTime, dateTime, offsetAt } from './format.ts';
import { type Child, type Element, h } from './tree.ts';

/** With seconds, a time can also be a snapshot's name or an argument. So it counts only after a word that introduces a time. */
const UTC_TIME = /((?<=^|[ (])[\d-]{10}T\d\d:\d\dZ|(?<=(?:^|\s)(?:since|from|to|before) )[\d-]{10}T\d\d:\d\d:\d\dZ)/i;
/** Commands and quoted lines stay as they are. */
const VERBATIM_TAGS = ['code', 'pre', 'samp'];

export function timeText(at: number, isLong: boolean): string {
  return `${dateTime(at, isLong ? 'long' : 'short')} ${offsetAt(at)}`;
}

/** A time that a saved report can word again for its reader. */
export function timeElement(at: number, isLong = false): Element {
  return h('time', { datetime: isoTime(at), 'data-long': isLong }, timeText(at, isLong));
}

/** Splits a text, and hands the times in it to `word`. */
export function withTimes<T>(words: string, format: (at: number) => T): readonly (T | string)[] {
  return words.split(UTC_TIME).map((piece, index) => {
    const at = index % 2 === 1 ? Date.parse(piece) : Number.NaN;
    return Number.isNaN(at) ? piece : format(at / 1000);
  });
}

export function inLocalTime(element: Element): Element {
  if (VERBATIM_TAGS.includes(element.tag)) return element;
  const localise = (child: Element | string): Child =>
    typeof child === 'string' ? withTimes(child, timeElement) : inLocalTime(child);
  return h(element.tag, element.attributes, element.children.map(localise));
}

/** A sentence of a row that has a time. What happens daily is given by its time of day alone, which needs that date to be local. */
export function sentenceOf(row: Row, key: string): string {
  const day = text(row, 'time')?.slice(0, 10);
  function localise(clock: string): string {
    const at = Date.parse(`${day}T${clock}`) / 1000;
    return Number.isNaN(at) ? clock : `${clockTime(at)} ${offsetAt(at)}`;
  }
  return (text(row, key) ?? '').replace(/(?<= )\d\d:\d\dZ/g, localise);
}
