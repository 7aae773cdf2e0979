/** Says what a reader must know to trust the answer to `where=` or `by=`. */

import type { Row } from '../../answer/sections.ts';
import { counted, inSentence, shortList, sum } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { nearest } from '../../config/suggest.ts';
import { hostMemoryNotes, listedMemoryNotes } from '../../models/guests/guest-memory.ts';
import { oneLine } from '../../redact/plain-text.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Condition, NONE } from './conditions.ts';
import { PATTERN_SYNTAX } from './guest-filters.ts';
import type { Grouping } from './guest-groups.ts';
import { COUNTERS_SINCE, isCounter } from './guest-table.ts';
import { type GuestValue, NOT_SET, UNKNOWN } from './guest-value.ts';
import type { Examined } from './sift-guests.ts';

const MAX_VALUES = 8;
const VALUE_CHARS = 40;
const KEYWORDS: ReadonlySet<string> = new Set([NONE, NOT_SET, UNKNOWN]);

/** @param names the columns that the answer compares or shows */
export function queryNotes(
  conditions: readonly Condition[],
  examined: readonly Examined[],
  matches: readonly Examined[],
  names: readonly string[],
): readonly string[] {
  const guests = matches.map(({ guest }) => guest);
  const templateCount = guests.filter(({ template }) => template).length;
  const hasSomeTemplates = templateCount > 0 && templateCount < guests.length;
  return [
    ...conditions.flatMap((condition) => unseenValueNotes(condition, valuesIn(examined, condition))),
    ...(hasSomeTemplates ? [`This includes ${counted(templateCount, 'template')}; template=false leaves templates out.`] : []),
    ...(names.includes('mem') || names.includes('mem_used') ? hostMemoryNotes(guests) : []),
    ...(names.includes('mem') ? listedMemoryNotes(guests) : []),
    ...(names.some(isCounter) ? [`${COUNTERS_SINCE}.`] : []),
  ];
}

/** Lists the values that occur if a condition names one that doesn't, in case it was only spelt differently. */
function unseenValueNotes({ column, alternatives }: Condition, values: readonly GuestValue[]): readonly string[] {
  if (column.scale !== 'text' && column.scale !== 'setting') return [];
  const unseen = alternatives.filter(({ text, matches }) => !KEYWORDS.has(text) && !values.some((value) => matches(value)));
  if (unseen.length === 0) return [];
  const items = unique(values.flatMap((value) => value.items)).map((item) => oneLine(String(item ?? NONE), VALUE_CHARS));
  if (items.length === 0) return [];
  const texts = unseen.map(({ text }) => text);
  const likeliestFirst = unique([...texts.flatMap((text) => nearest(text, items)), ...items.toSorted()]);
  const wanted = inSentence(
    texts.map((text) => JSON.stringify(text)),
    'or',
  );
  const remark = texts.some((text) => PATTERN_SYNTAX.test(text)) ? ', which is taken as literal text' : '';
  return [
    `No guest that was compared is known to have the ${column.name} ${wanted}${remark}. The values are ${shortList(likeliestFirst, MAX_VALUES)}.`,
  ];
}

/** Refuses `<` or `>` on a setting that turned out to hold text, since no guest could ever match. */
export function requireNumbers(conditions: readonly Condition[], examined: readonly Examined[]): void {
  for (const condition of conditions) {
    const { column, limit, text } = condition;
    if (limit === undefined || column.scale !== 'setting') continue;
    const items = valuesIn(examined, condition).flatMap((value) => value.items);
    const other = items.find((item) => item !== undefined && limit.measure(item) === undefined);
    if (other === undefined) continue;
    const example = JSON.stringify(oneLine(String(other), VALUE_CHARS));
    throw new ApiError(
      'bad-argument',
      `where: ${JSON.stringify(text)} can't be compared, because ${column.name} has values such as ${example}.`,
      {
        hint: `Use =, !=, ~ or !~. by=${column.name} lists its values.`,
      },
    );
  }
}

function valuesIn(examined: readonly Examined[], { column }: Condition): readonly GuestValue[] {
  return examined.flatMap(({ values }) => values.get(column.name) ?? []);
}

export function groupNotes(
  { by, totals }: Grouping,
  conditions: readonly Condition[],
  matches: readonly Examined[],
  rows: readonly Row[],
): readonly string[] {
  const doGroupsOverlap = sum(rows.map((row) => Number(row['guests']))) > matches.length;
  const isAboutStorages = [by, ...conditions.map(({ column }) => column)].some(({ name }) => name === 'storages');
  return [
    ...(doGroupsOverlap
      ? [`The groups overlap: a guest counts in full for each of its values of ${by.name}, so don't add up the rows.`]
      : []),
    ...(isAboutStorages && totals.includes('disk_size')
      ? ["disk_size has a guest's disks on all storages. Without by= and where=, list=disks adds them up for each storage."]
      : []),
  ];
}
