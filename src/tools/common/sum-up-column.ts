/**
 * Sums up one column of a list in a sentence, by the column's type:
 *
 *     a figure                 took is highest for erp (12 min), and lowest for dns (8 s)
 *     a few different values   onboot is 1 for 14 guests; not set for lab, test and old
 *     many different values    ip is known for 12 of 17 guests
 */

import { greatest, least } from 'd3-array';
import type { Cell, Kind } from '../../answer/spec.ts';
import { counted, formatCell, inSentence } from '../../answer/units.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { said } from './first-lines.ts';

const FIGURES: readonly Kind[] = ['int', 'number', 'bytes', 'percent', 'duration', 'time', 'rate'];
const MAX_VALUES = 4;
/** More objects with one value are only counted. */
const MAX_NAMED = 5;
/** A longer value is left to the table. */
const MAX_VALUE_CHARS = 48;

export interface ListedColumn {
  readonly name: string;
  readonly kind: Kind;
  /** What a row is about, such as `guest`. */
  readonly noun: string;
  /** Each row's name and its cell. An absent cell, or one that begins with "unknown", is unknown. */
  readonly cells: readonly (readonly [owner: string, cell: Cell])[];
}

interface Known {
  readonly owner: string;
  readonly text: string;
  /** Set for a number in a column of figures, which can also have words such as `none found`. */
  readonly figure: number | undefined;
}

/** Returns undefined for a list without rows. */
export function sumUpColumn({ name, kind, noun, cells }: ListedColumn, nowMs: number): string | undefined {
  if (cells.length === 0) return undefined;
  const known = cells.flatMap(([owner, cell]): readonly Known[] => {
    const text = formatCell(kind, cell, { now: nowMs, max: 2 * MAX_VALUE_CHARS });
    const figure = FIGURES.includes(kind) && typeof cell === 'number' ? cell : undefined;
    return text === undefined || text.startsWith('unknown') ? [] : [{ owner, text, figure }];
  });
  const range = describeRange(known, kind);
  const values = describeValues(range === undefined ? known : known.filter(({ figure }) => figure === undefined), noun);
  if (range === undefined && values.length === 0) return `${name} is known for ${known.length} of ${counted(cells.length, noun)}`;
  const unknownCount = cells.length - known.length;
  return `${name} is ${said([range, ...values, unknownCount > 0 && `unknown for ${counted(unknownCount, noun)}`]).join('; ')}`;
}

/** Undefined unless there are figures that differ. */
function describeRange(known: readonly Known[], kind: Kind): string | undefined {
  const [highest, lowest] = [greatest(known, ({ figure }) => figure), least(known, ({ figure }) => figure)];
  if (highest === undefined || lowest === undefined || highest.text === lowest.text) return undefined;
  const [high, low] = kind === 'time' ? ['latest', 'earliest'] : ['highest', 'lowest'];
  return `${high} for ${highest.owner} (${highest.text}), and ${low} for ${lowest.owner} (${lowest.text})`;
}

/** Says who has each value or, of many values, the two commonest. Says nothing if those are long, or all values differ. */
function describeValues(known: readonly Known[], noun: string): readonly string[] {
  const byValue = [...groupBy(known, ({ text }) => text)].sort(([, a], [, b]) => b.length - a.length);
  const shown = byValue.length <= MAX_VALUES ? byValue : byValue.filter(([, { length }]) => length > 1).slice(0, 2);
  if (shown.length === 0 || shown.some(([text]) => text.length > MAX_VALUE_CHARS)) return [];
  const clauses = shown.map(
    ([text, rows]) =>
      `${text} for ${rows.length > MAX_NAMED ? counted(rows.length, noun) : inSentence(rows.map(({ owner }) => owner))}`,
  );
  const otherCount = byValue.length - shown.length;
  return otherCount === 0 ? clauses : [...clauses, `the rest have ${counted(otherCount, 'other value')}`];
}
