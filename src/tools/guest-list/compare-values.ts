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
 * - `whyUnknown`: set if it is unknown, or if there may be more to it than `items`
 */

import { REDACTED } from '../../redact/marker.ts';
import { booleanToDigit, mainValueOf } from '../common/match-settings.ts';
import type { Amount } from './amounts.ts';
import { containsText, isSameText } from './compare-text.ts';
import { type ComparedColumn, isProxmoxSetting, isProxmoxWord } from './compared-columns.ts';
import { type GuestValue, type Item, NONE, NOT_SET, UNKNOWN, type Verdict } from './guest-value.ts';

/** Whether the word is `none`, `not set` or `unknown`, and means a missing value. In `vga=none`, it is a real value instead. */
export function isKeyword(wanted: string, column: ComparedColumn): boolean {
  return [NONE, NOT_SET, UNKNOWN].includes(wanted) && !isProxmoxWord(wanted, column);
}

/** Decides a keyword. It also finds a value of that name, such as the tag `unknown`, or the empty drive `none,media=cdrom`. */
export function meetsKeyword(value: GuestValue, keyword: string, column: ComparedColumn): Verdict {
  const isNamedLikeKeyword = (text: string): boolean => (isProxmoxSetting(column) ? mainValueOf(text) : text) === keyword;
  if (someText(value.items, isNamedLikeKeyword)) return true;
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
  const wantsAny = booleanToDigit(wanted) === '1';
  return wantsAny ? count > 0 : count === 0;
}

function isUnset({ items, synonyms = [], whyUnknown, mayBeUnset }: GuestValue): Verdict {
  // A default has the synonym "not set", so `bios=none` finds a VM that runs with the default BIOS.
  if ([...items, ...synonyms].includes(undefined)) return true;
  // One item is unknown, and may be the one that isn't set, as with the VLAN of a second card.
  if (mayBeUnset) return undefined;
  return items.length > 0 ? false : falseOrUnknown(whyUnknown);
}

/** Whether any item passes the comparison with `limit`. For `vlan`, the VLANs that a card carries as trunks count too. */
export function hasAmount(value: GuestValue, limit: Amount, compare: (amount: number, limit: number) => boolean): Verdict {
  // `measure` reads an item in the limit's unit. An item that is no amount is skipped.
  const amounts = value.items.flatMap((item) => (item === undefined ? [] : (limit.measure(item) ?? [])));
  const trunkVlans = (value.trunks ?? []).flatMap((range) => decidingVlans(range, limit.amount));
  return [...amounts, ...trunkVlans].some((amount) => compare(amount, limit.amount)) || falseOrUnknown(value.whyUnknown);
}

/** Returns the VLANs of a range such as `20-30` that decide any comparison: its ends, and the limit if it lies between them. */
function decidingVlans(range: string, limit: number): readonly number[] {
  const [low = Number.NaN, high = low] = range.split('-').map(Number);
  return low < limit && limit < high ? [low, limit, high] : [low, high];
}

/** Whether the value has the wanted text. `isPart` is true for `~`, which finds a part of a text, and false for `=`. */
export function hasText(
  value: GuestValue,
  { wanted, isPart }: { readonly wanted: string; readonly isPart: boolean },
  column: ComparedColumn,
): Verdict {
  const isSame = (text: string): boolean => isSameText(text, wanted, column);
  const isWanted = isPart ? (text: string) => containsText(text, wanted, column) : isSame;
  // `certainItems` replace items that name several possibilities: of `Windows 11/2022/2025`, only `Windows` is certain.
  if (someText(value.certainItems ?? value.items, isWanted) || someText(value.lines, isWanted)) return true;
  // Synonyms are other words that find the value, such as `default`. A part of one isn't enough.
  if (someText(value.synonyms, isSame)) return true;
  // The column is a switch, so `firewall=yes` finds a firewall that is on. `booleanToDigit` turns yes, on, true and
  // enabled into 1. But in `ha=enabled`, the word is one of Proxmox's own values.
  const isSwitchAsWanted = value.isOn !== undefined && booleanToDigit(wanted) === String(Number(value.isOn));
  if (isSwitchAsWanted && !isProxmoxWord(wanted, column)) return true;
  // The value has a test of its own, as an address has for the subnet that it lies in.
  if (value.matches !== undefined) return value.matches(wanted);
  return isRedacted(value) ? undefined : falseOrUnknown(value.whyUnknown);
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
