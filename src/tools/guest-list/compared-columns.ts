/** Which columns `where=` and `by=` can use, and how each is compared. */

import { ApiError } from '../../api/errors.ts';
import { isInsidePart } from '../../pve/guests/read-inside.ts';
import type { Family } from '../../pve/inventory/ip-ranges.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { findField, resolveFields } from '../common/fields.ts';
import { isRawSetting, type Need, readColumnOf } from './guest-cells.ts';
import { GUEST_FIELDS, isInInventory, TIME_COLUMNS } from './guest-table.ts';
import type { GuestValue } from './guest-value.ts';

/** A `setting` is Proxmox's own text, which may be a number, a size or a list of options. */
export type Scale = 'text' | 'setting' | 'number' | 'bytes' | 'percent' | 'duration' | 'time';

export interface ComparedColumn {
  readonly name: string;
  readonly scale: Scale;
  /** What must be read about each guest; nothing for a column of the inventory. */
  readonly needs: readonly Need[];
  /** Set for `ipv4` and `ipv6`, which are shown as `ip`. */
  readonly family?: Family;
}

const FAMILIES: ReadonlyMap<string, Family> = new Map([
  ['ipv4', 4],
  ['ipv6', 6],
  ['ip6', 6],
]);

/** Words that mean yes, no or "not set" in other columns, but that Proxmox has as values of these. */
const PROXMOX_WORDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['ha', ['enabled', 'disabled']],
  ['vga', ['none']],
]);

/** Whether the column is one of Proxmox's own settings, such as `net0`, and not one that list_guests has made up. */
export function isProxmoxSetting({ scale }: ComparedColumn): boolean {
  return scale === 'setting';
}

export function isProxmoxWord(word: string, { name }: ComparedColumn): boolean {
  return PROXMOX_WORDS.get(name)?.includes(word) === true;
}

/** Returns the part of a guest's value that the column means. */
export function narrowValue(value: GuestValue, { family }: ComparedColumn): GuestValue {
  return family === undefined ? value : (value.inFamily?.(family) ?? value);
}

/** Columns that hold numbers as text, because they can also say "not set". */
const NUMBERS_AS_TEXT: ReadonlySet<string> = new Set(['vlan', 'vcpus', 'clone_of']);

export function isColumn(field: string): boolean {
  return findField(GUEST_FIELDS, field) !== undefined;
}

/**
 * Returns the column that a field in `where=` or `by=` means.
 *
 * @throws ApiError `bad-argument` for an unknown field, and for one that can't be read for all guests
 */
export function compareColumn(field: string, argument: 'where' | 'by'): ComparedColumn {
  if (field.toLowerCase() === 'cluster')
    throw new ApiError('bad-argument', `${argument}: cluster is not a guest's field.`, {
      hint: 'With several clusters, each row names its own, and cluster= selects one.',
    });
  const [name = field] = resolveFields(GUEST_FIELDS, [field], argument).names;
  const needs = isInInventory(name) ? [] : readColumnOf(name).needs;
  const refuseCostly = (data: string, hint: Words): ApiError => {
    const why = `one call reads the ${data} of only some guests`;
    return new ApiError('bad-argument', `${argument}: can't use ${name}, because ${why}.`, { hint });
  };
  if (needs.includes('backups'))
    throw refuseCostly('backups', suggestCall('check_backup_coverage', 'lists the guests without a recent backup.'));
  if (needs.includes('monthlyUse'))
    throw refuseCostly('histories', `fields=${name} shows it, and mem_used and cpus_used are the figures of now.`);
  return { name, scale: scaleOf(name), needs, family: FAMILIES.get(field.toLowerCase().replace(/s$/, '')) };
}

function scaleOf(name: string): Scale {
  if (!isInInventory(name) && isRawSetting(name)) return 'setting';
  if (TIME_COLUMNS.has(name)) return 'time';
  const kind = GUEST_FIELDS.table.columns[name]?.kind;
  if (kind === 'int' || kind === 'number' || NUMBERS_AS_TEXT.has(name)) return 'number';
  return kind === 'bytes' || kind === 'percent' || kind === 'duration' ? kind : 'text';
}

/** Ranks what a column costs: nothing, the configuration, further requests to the node, or a question to the guest itself. */
export function costOf({ needs }: ComparedColumn): number {
  if (needs.length === 0) return 0;
  if (needs.some(isInsidePart)) return 3;
  return needs.every((need) => need === 'config' || need === 'vnets') ? 1 : 2;
}
