/** Compares a guest's value with what a condition wants. Text is literal, never a pattern, and in lower case. */

import { REDACTED } from '../../redact/marker.ts';
import { booleanToDigit, hasPart, hasValue, mainValueOf, withoutWildcards } from '../common/match-settings.ts';
import type { Amount } from './amounts.ts';
import { type ComparedColumn, isProxmoxWord } from './compared-columns.ts';
import { type GuestValue, type Item, NONE, NOT_SET, UNKNOWN, type Verdict } from './guest-value.ts';
import { formOf } from './value-forms.ts';

/** Whether a word stands for a missing value in this column. */
export function isKeyword(wanted: string, column: ComparedColumn): boolean {
  return [NONE, NOT_SET, UNKNOWN].includes(wanted) && !isProxmoxWord(wanted, column);
}

/** A keyword also finds a value of that name, such as the tag `unknown`, or the empty drive `none,media=cdrom`. */
export function meetsKeyword(own: GuestValue, keyword: string, { scale }: ComparedColumn): Verdict {
  if (someText(own.items, (text) => (scale === 'setting' ? mainValueOf(text) : text) === keyword)) return true;
  return keyword === UNKNOWN ? own.whyUnknown !== undefined : isUnset(own);
}

/** Whether a word asks how many snapshots a guest has (`0`, `3`, `yes`), or whether it has an ISO image (`yes`, `no`). */
export function isQuantity(wanted: string, { name }: ComparedColumn): boolean {
  if (name === 'snapshots') return /^\d+$/.test(booleanToDigit(wanted));
  return name === 'iso' && /^[01]$/.test(booleanToDigit(wanted));
}

/** `snapshots=1` is a count, so only a word means "any". Like a keyword, the word also finds a snapshot of that name. */
export function meetsQuantity(own: GuestValue, wanted: string, { name }: ComparedColumn): Verdict {
  if (own.whyUnknown !== undefined) return undefined;
  if (someText(own.items, (text) => text === wanted)) return true;
  const count = own.items.filter((item) => item !== undefined).length;
  const isCount = name === 'snapshots' && /^\d+$/.test(wanted);
  if (isCount) return count === Number(wanted);
  return booleanToDigit(wanted) === '1' ? count > 0 : count === 0;
}

function isUnset({ items, synonyms = [], whyUnknown, mayBeUnset }: GuestValue): Verdict {
  if ([...items, ...synonyms].includes(undefined)) return true;
  if (mayBeUnset) return undefined;
  return items.length > 0 ? false : falseUnless(whyUnknown);
}

export function hasAmount(own: GuestValue, limit: Amount, compare: (own: number, limit: number) => boolean): Verdict {
  const amounts = own.items.flatMap((item) => (item === undefined ? [] : (limit.measure(item) ?? [])));
  const trunkVlans = (own.trunks ?? []).flatMap((range) => decidingVlans(range, limit.amount));
  return [...amounts, ...trunkVlans].some((amount) => compare(amount, limit.amount)) || falseUnless(own.whyUnknown);
}

/** Returns the VLANs of a range such as `20-30` that decide any comparison: its ends, and the limit if it lies between them. */
function decidingVlans(range: string, limit: number): readonly number[] {
  const [low = Number.NaN, high = low] = range.split('-').map(Number);
  return low < limit && limit < high ? [low, limit, high] : [low, high];
}

/** @param isPart true for `~`, and false for `=` */
export function hasText(own: GuestValue, wanted: string, isPart: boolean, column: ComparedColumn): Verdict {
  const isSame = (text: string): boolean => isSameText(text, wanted, column);
  const isWanted = isPart ? (text: string) => containsText(text, wanted, column) : isSame;
  if (someText(own.certainItems ?? own.items, isWanted) || someText(own.lines, isWanted)) return true;
  if (someText(own.synonyms, isSame)) return true;
  const isSwitchedSo = own.isOn !== undefined && booleanToDigit(wanted) === String(Number(own.isOn));
  if (isSwitchedSo && !isProxmoxWord(wanted, column)) return true;
  if (own.matches !== undefined) return own.matches(wanted);
  return isRedacted(own) ? undefined : falseUnless(own.whyUnknown);
}

/**
 * A line has its options in any order, and may have others between them: `bridge=vmbr0,firewall=1,tag=20`.
 *
 * Limit: only the options that are written in the line are found, and not a default such as `backup=1`.
 */
function containsText(text: string, wanted: string, { name }: ComparedColumn): boolean {
  const core = withoutWildcards(wanted);
  if (formOf(name) !== 'options') return hasPiece(text, core);
  const options = core.split(',');
  // Each option keeps the commas that it was typed with, so that `vmbr1,tag=20` doesn't find vmbr10.
  const withCommas = options.map((option, at) => `${at > 0 ? ',' : ''}${option}${at < options.length - 1 ? ',' : ''}`);
  const line = options.length > 1 ? `,${text},` : text;
  return withCommas.every((option) => hasPiece(line, option));
}

/** The marker of a secret is no part of the value, so `notes~red` doesn't find it. */
function hasPiece(text: string, wanted: string): boolean {
  return text.split(REDACTED).some((piece) => piece.includes(wanted));
}

/** Our own columns are compared whole, so that `responding` doesn't find "not responding". A `*` at either end stands for any text. */
function isSameText(text: string, wanted: string, column: ComparedColumn): boolean {
  const { name, scale } = column;
  const isLine = scale === 'setting' || name === 'disks' || name === 'iso';
  const core = withoutWildcards(wanted);
  if (core !== wanted && isLine) return containsText(text, core, column);
  if (wanted.startsWith('*')) return wanted.endsWith('*') ? text.includes(core) : text.endsWith(core);
  if (wanted.endsWith('*')) return text.startsWith(core);
  if (!isLine) return text === wanted;
  const options = formOf(name) === 'options' ? wanted.replace(/,$/, '').split(',') : [wanted];
  if (options.length > 1 || scale !== 'setting') return options.every((option) => hasPart(text, option));
  return hasValue(text, { name, value: wanted });
}

function someText(items: readonly Item[] | undefined, test: (text: string) => boolean): boolean {
  return items?.some((item) => item !== undefined && test(String(item).toLowerCase())) === true;
}

/** Whether a secret was taken out of the value. A condition never sees it, and so can't rule it out. */
function isRedacted({ items, lines }: GuestValue): boolean {
  const hasMarker = (text: string): boolean => text.includes(REDACTED);
  return someText(items, hasMarker) || someText(lines, hasMarker);
}

function falseUnless(whyUnknown: string | undefined): Verdict {
  return whyUnknown === undefined ? false : undefined;
}
