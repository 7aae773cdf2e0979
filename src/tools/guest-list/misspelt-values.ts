/**
 * Lists the values that occur if a condition of `where=` looks for one that doesn't, in case it was misspelt. `os~debain` gets:
 *
 *     No guest that was compared is known to have the os "debain". The values are Alpine Linux, Debian GNU/Linux 13 ...
 *
 * `examined` holds all guests that were compared. A guest's value consists of `items`, such as each of its tags.
 */

import { inSentence, shortList } from '../../answer/units.ts';
import { nearest } from '../../config/suggest.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { oneLine } from '../../redact/plain-text.ts';
import { resolveValue } from '../../toolkit/synonyms.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Examined, valuesIn } from './apply-conditions.ts';
import { isKeyword, isQuantity } from './compare-values.ts';
import type { Condition } from './conditions.ts';
import { STATUSES } from './guest-filters.ts';
import { type GuestValue, NONE } from './guest-value.ts';

const MAX_VALUES = 8;
const VALUE_CHARS = 40;

/** Characters that suggest that a text was meant as a pattern or a list. */
export const PATTERN_SYNTAX = /[*?|^$[,]/;

export function misspeltValueNotes(condition: Condition, examined: readonly Examined[], inventory: Inventory): readonly string[] {
  const unmatchedTexts = findUnmatchedTexts(condition, examined, inventory);
  if (unmatchedTexts.length === 0) return [];
  const existingValues = listExistingValues(valuesIn(examined, condition), unmatchedTexts);
  if (existingValues.length === 0) return [];

  const { name } = condition.column;
  const quotedTexts = unmatchedTexts.map((text) => JSON.stringify(text));
  const patternRemark = unmatchedTexts.some((text) => PATTERN_SYNTAX.test(text)) ? ', which is taken as literal text' : '';
  // `bridge=vmbr0,tag=20` compares the guest's tags, although a card's VLAN tag was probably meant.
  const mayMeanVlan = name === 'tags' && unmatchedTexts.every((text) => /^\d+$/.test(text));
  const vlanAdvice = mayMeanVlan ? ` For a card's tag, write vlan=${unmatchedTexts.join('|')}.` : '';
  const noMatch = `No guest that was compared is known to have the ${name} ${inSentence(quotedTexts, 'or')}${patternRemark}`;
  return [`${noMatch}. The values are ${shortList(existingValues, MAX_VALUES)}.${vlanAdvice}`];
}

/** Returns the texts that the condition looks for, that no guest is known to have, and that may be misspelt. */
function findUnmatchedTexts(condition: Condition, examined: readonly Examined[], inventory: Inventory): readonly string[] {
  // `os~centos|rocky` has two alternatives.
  const { column, alternatives } = condition;
  const holdsText = column.scale === 'text' || column.scale === 'setting';
  if (!holdsText) return [];
  // `ha=none`, `snapshots=3` and `status=paused` are spelt rightly, whether or not a guest matches.
  const mayBeMisspelt = alternatives.filter(
    ({ text }) => !isKeyword(text, column) && !isQuantity(text, column) && !isValidValue(column.name, text, inventory),
  );
  if (mayBeMisspelt.length === 0) return [];
  const guestValues = valuesIn(examined, condition);
  return mayBeMisspelt.filter(({ matches }) => !guestValues.some((value) => matches(value))).map(({ text }) => text);
}

/** Lists each value once. Those that resemble a wanted text come first. Withheld notes give no list. */
function listExistingValues(guestValues: readonly GuestValue[], wantedTexts: readonly string[]): readonly string[] {
  if (guestValues.some(({ withheld }) => withheld !== undefined)) return [];
  const items = unique(guestValues.flatMap((value) => value.items));
  const texts = items.map((item) => oneLine(String(item ?? NONE), VALUE_CHARS));
  const similarTexts = wantedTexts.slice(0, MAX_VALUES).flatMap((wanted) => nearest(wanted, texts));
  return unique([...similarTexts, ...texts.toSorted()]);
}

/** Whether the text is known to be spelt rightly, even if no guest has that value. */
function isValidValue(name: string, text: string, { nodes }: Inventory): boolean {
  const validValues = new Map([
    ['node', nodes.map(({ node }) => node.toLowerCase())],
    ['type', ['qemu', 'lxc']],
    ['status', STATUSES],
    ['template', ['true', 'false']],
  ]);
  return resolveValue(text, validValues.get(name) ?? []) !== undefined;
}
