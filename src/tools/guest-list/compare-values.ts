/**
 * Compares a guest's value with what a condition of `where=` wants. The *verdict* is true, false, or undefined for "unknown":
 *
 *     condition        the guest                           decided by      verdict
 *     snapshots=none   has no snapshot                     meetsKeyword    true
 *     snapshots=2      has three                           meetsQuantity   false
 *     memory>=16G      has 64 GiB                          hasAmount       true
 *     bios=ovmf        has an unreadable configuration     hasText         undefined
 *
 * `wanted` is the text after the operator, in lower case. It isn't a regular expression. A guest's value has these parts:
 *
 * - `items`: what it consists of, such as each tag. An undefined item means "not set".
 * - `lines`: the full texts that the items shorten, such as a disk's line in the configuration
 * - `synonyms`: other words that find it, such as `default`
 * - `whyUnknown`: set if it is unknown, or if there may be more to it than `items`
 */

import { REDACTED } from '../../redact/marker.ts';
import { booleanToDigit, hasPart, hasValue, mainValueOf, withoutWildcards } from '../common/match-settings.ts';
import type { Amount } from './amounts.ts';
import { type ComparedColumn, isProxmoxWord } from './compared-columns.ts';
import { type GuestValue, type Item, NONE, NOT_SET, UNKNOWN, type Verdict } from './guest-value.ts';
import { formOf } from './value-forms.ts';

/** Whether the word is `none`, `not set` or `unknown`, and means a missing value. In `vga=none`, it is a real value instead. */
export function isKeyword(wanted: string, column: ComparedColumn): boolean {
  return [NONE, NOT_SET, UNKNOWN].includes(wanted) && !isProxmoxWord(wanted, column);
}

/** Decides a keyword. It also finds a value of that name, such as the tag `unknown`, or the empty drive `none,media=cdrom`. */
export function meetsKeyword(value: GuestValue, keyword: string, { scale }: ComparedColumn): Verdict {
  if (someText(value.items, (text) => (scale === 'setting' ? mainValueOf(text) : text) === keyword)) return true;
  return keyword === UNKNOWN ? value.whyUnknown !== undefined : isUnset(value);
}

/** Whether a word asks how many snapshots a guest has (`0`, `3`, `yes`), or whether it has an ISO image (`yes`, `no`). */
export function isQuantity(wanted: string, { name }: ComparedColumn): boolean {
  if (name === 'snapshots') return /^\d+$/.test(booleanToDigit(wanted));
  return name === 'iso' && /^[01]$/.test(booleanToDigit(wanted));
}

/** `snapshots=1` means exactly one, and `snapshots=yes` at least one. The word also finds a snapshot of that name. */
export function meetsQuantity(value: GuestValue, wanted: string, { name }: ComparedColumn): Verdict {
  if (value.whyUnknown !== undefined) return undefined;
  if (someText(value.items, (text) => text === wanted)) return true;
  const count = value.items.filter((item) => item !== undefined).length;
  const isCount = name === 'snapshots' && /^\d+$/.test(wanted);
  if (isCount) return count === Number(wanted);
  return booleanToDigit(wanted) === '1' ? count > 0 : count === 0;
}

function isUnset({ items, synonyms = [], whyUnknown, mayBeUnset }: GuestValue): Verdict {
  if ([...items, ...synonyms].includes(undefined)) return true;
  // One item is unknown, and may be the one that isn't set, as with the VLAN of a second card.
  if (mayBeUnset) return undefined;
  return items.length > 0 ? false : falseOrUnknown(whyUnknown);
}

/** Whether any item passes the comparison with `limit`. For `vlan`, the VLANs that a card carries as trunks count too. */
export function hasAmount(value: GuestValue, limit: Amount, compare: (amount: number, limit: number) => boolean): Verdict {
  const amounts = value.items.flatMap((item) => (item === undefined ? [] : (limit.measure(item) ?? [])));
  const trunkVlans = (value.trunks ?? []).flatMap((range) => decidingVlans(range, limit.amount));
  return [...amounts, ...trunkVlans].some((amount) => compare(amount, limit.amount)) || falseOrUnknown(value.whyUnknown);
}

/** Returns the VLANs of a range such as `20-30` that decide any comparison: its ends, and the limit if it lies between them. */
function decidingVlans(range: string, limit: number): readonly number[] {
  const [low = Number.NaN, high = low] = range.split('-').map(Number);
  return low < limit && limit < high ? [low, limit, high] : [low, high];
}

/**
 * Whether the value has the wanted text.
 *
 * @param isPart true for `~`, which finds a part of a text, and false for `=`
 */
export function hasText(value: GuestValue, wanted: string, isPart: boolean, column: ComparedColumn): Verdict {
  const isSame = (text: string): boolean => isSameText(text, wanted, column);
  const isWanted = isPart ? (text: string) => containsText(text, wanted, column) : isSame;
  // `certainItems` replace items that name several possibilities: of `Windows 11/2022/2025`, only `Windows` is certain.
  if (someText(value.certainItems ?? value.items, isWanted) || someText(value.lines, isWanted)) return true;
  if (someText(value.synonyms, isSame)) return true;
  // The column is a switch, so `firewall=yes` finds a firewall that is on.
  const isSwitchAsWanted = value.isOn !== undefined && booleanToDigit(wanted) === String(Number(value.isOn));
  if (isSwitchAsWanted && !isProxmoxWord(wanted, column)) return true;
  // The value has a test of its own, as an address has for the subnet that it lies in.
  if (value.matches !== undefined) return value.matches(wanted);
  return isRedacted(value) ? undefined : falseOrUnknown(value.whyUnknown);
}

/**
 * Decides `~`. In a line such as `bridge=vmbr0,firewall=1,tag=20`, the wanted options may be in any order, and have others
 * between them.
 *
 * Limit: only the options that are written in the line are found, and not a default such as `backup=1`.
 */
function containsText(text: string, wanted: string, { name }: ComparedColumn): boolean {
  const bareText = withoutWildcards(wanted);
  if (formOf(name) !== 'options') return includesOutsideSecrets(text, bareText);
  const options = bareText.split(',');
  // Each option keeps the commas that it was typed with, so that `vmbr1,tag=20` doesn't find vmbr10.
  const withCommas = options.map((option, at) => `${at > 0 ? ',' : ''}${option}${at < options.length - 1 ? ',' : ''}`);
  const line = options.length > 1 ? `,${text},` : text;
  return withCommas.every((option) => includesOutsideSecrets(line, option));
}

/** Skips the marker `[redacted]`, which stands for a secret, so that `notes~red` doesn't find it. */
function includesOutsideSecrets(text: string, wanted: string): boolean {
  return text.split(REDACTED).some((piece) => piece.includes(wanted));
}

/** Decides `=`. Proxmox's settings, `disks` and `iso` hold lines of the configuration, and the other columns plain text. */
function isSameText(text: string, wanted: string, column: ComparedColumn): boolean {
  const { name, scale } = column;
  const isLine = scale === 'setting' || name === 'disks' || name === 'iso';
  return isLine ? lineEquals(text, wanted, column) : wordEquals(text, wanted);
}

/** Compares the whole text, so that `responding` doesn't find "not responding". A `*` at either end stands for any text. */
function wordEquals(text: string, wanted: string): boolean {
  const bareText = withoutWildcards(wanted);
  if (wanted.startsWith('*')) return wanted.endsWith('*') ? text.includes(bareText) : text.endsWith(bareText);
  if (wanted.endsWith('*')) return text.startsWith(bareText);
  return text === wanted;
}

/** Compares a line of the configuration by whole parts, so that `net0=bridge=vmbr1` finds a card on vmbr1, but not on vmbr10. */
function lineEquals(line: string, wanted: string, column: ComparedColumn): boolean {
  const { name, scale } = column;
  const bareText = withoutWildcards(wanted);
  const hasWildcard = bareText !== wanted;
  if (hasWildcard) return containsText(line, bareText, column);
  const options = formOf(name) === 'options' ? wanted.replace(/,$/, '').split(',') : [wanted];
  if (options.length > 1 || scale !== 'setting') return options.every((option) => hasPart(line, option));
  // One value of a setting, which may be spelt in another way: `onboot=yes` finds `1`.
  return hasValue(line, { name, value: wanted });
}

function someText(items: readonly Item[] | undefined, test: (text: string) => boolean): boolean {
  return items?.some((item) => item !== undefined && test(String(item).toLowerCase())) === true;
}

/** Whether a secret was taken out of the value. A condition never sees it, and so can't rule it out. */
function isRedacted({ items, lines }: GuestValue): boolean {
  const hasMarker = (text: string): boolean => text.includes(REDACTED);
  return someText(items, hasMarker) || someText(lines, hasMarker);
}

/** The verdict if nothing has matched: false, unless a part of the value is unknown. */
function falseOrUnknown(whyUnknown: string | undefined): Verdict {
  return whyUnknown === undefined ? false : undefined;
}
