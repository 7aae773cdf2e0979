/**
 * Answers `list_guests list=disks`, which has a row for each disk:
 *
 *     Found 44 disks in 30 guests (5 TiB in all, as configured), and 5 CD drives or bind mounts. Read 31 of 35 guests.
 *     vmid   name     node   key     kind   storage     volume          size
 *     100    web-01   pve1   scsi0   disk   local-lvm   vm-100-disk-0   32 GiB
 *
 * A *scan* reads the guests' configurations in order, until time runs out or `maxGuests` is reached. A disk's guest is its
 * *owner*, and `fields=` can add the owner's columns, such as `os`. *Gaps* say what couldn't be read.
 */

import type { Answer } from '../../answer/answer.ts';
import { inOrder } from '../../answer/page.ts';
import type { Row } from '../../answer/sections.ts';
import type { SortKey } from '../../answer/spec.ts';
import { counted, formatBytes } from '../../answer/units.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { storageCoverage } from '../../pve/inventory/inventory-gaps.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { type FieldRules, resolveFields } from '../common/fields.ts';
import { opening, type Sentence } from '../common/first-lines.ts';
import {
  collectGaps,
  foundSentences,
  guestOrderKey,
  guestsAfter,
  leadingFieldsOf,
  OWNER_ALIASES,
  pagedByGuest,
  type Selection,
} from './device-lists.ts';
import type { DiskRow } from './disk-rows.ts';
import {
  CONFIGURED_SIZES_NOTE,
  disksText,
  diskTable,
  diskTotalsByStorage,
  optionOf,
  readDiskRows,
  totalsTable,
} from './disk-rows.ts';
import { GUEST_FIELDS } from './guest-table.ts';
import { NOT_SET } from './guest-value.ts';
import { withOwnerCells } from './owner-cells.ts';
import { type ListScan, MAX_GUESTS, readCount, scanGuests, withoutProgress } from './scan-guests.ts';

const DISK_OPTIONS = 'aio discard iothread ssd replicate ro serial wwn acl quota mountoptions efitype'.split(' ');

/** Matches a disk's I/O limits, such as `iops_rd` or `mbps_wr_max`. */
const IO_LIMIT_OPTION = /^(?:iops|m?bps)(?:_[a-z]+)*$/;

/** What `fields=` accepts for disks. `aliases` lists each column's other names, separated by spaces. */
export const DISK_FIELDS: FieldRules = {
  table: diskTable,
  owner: GUEST_FIELDS,
  aliases: {
    ...OWNER_ALIASES,
    key: 'disk bus slot device',
    cache: 'cache_mode',
    controller: 'scsihw',
    size: 'disk_size',
    volume: 'volid file',
    mount: 'mp mountpoint',
  },
  settings: { names: DISK_OPTIONS, has: (name) => DISK_OPTIONS.includes(name) || IO_LIMIT_OPTION.test(name) },
};

interface DiskQuery {
  readonly storage: string | undefined;
  readonly isLargestFirst: boolean;
}

const DEFAULT_OPTIONS_NOTE = 'An option that is not set has its default: replicate is then on, and the other switches are off.';

export async function listDisks(call: Call, selection: Selection, query: DiskQuery, page: PageRequest): Promise<Answer> {
  const { inventory } = selection;
  const { storage, isLargestFirst } = query;
  const fields = resolveFields(DISK_FIELDS, page.fields);
  const isFirstPage = page.after === undefined;
  // The first page has the totals by storage, which need all guests. So does the order by size, on every page.
  const readsAllGuests = isFirstPage || isLargestFirst;
  const guests = readsAllGuests ? selection.guests : guestsAfter(selection, page);
  const quietCall = withoutProgress(call);
  const maxGuests = readsAllGuests ? guests.length : MAX_GUESTS;
  const scan = await scanGuests(call, inventory, guests, maxGuests, (guest) => readDiskRows(quietCall, guest));

  const disks = selectDisks(scan, storage);
  if (storage !== undefined && disks.length === 0 && isFirstPage) await requireStorage(call, storage, inventory);
  // A field that is no column names one of a disk's options, such as `discard`.
  const optionNames = fields.names.filter((name) => !Object.hasOwn(diskTable.columns, name));
  const rows = addOptionCells(disks, optionNames, inventory);
  const section = isLargestFirst ? { rows, key: sizeOrderKey } : pagedByGuest(rows, scan);
  const withOwners = await withOwnerCells(call, inventory, section, fields.ofOwner, page);

  return {
    // The next page must have the same columns.
    keepsFields: true,
    leadingFields: leadingFieldsOf(fields),
    output: { disks: fields.table, storages: totalsTable },
    ...opening([
      isLargestFirst && largestDiskSentence(disks),
      ...foundSentences(countDisks(disks, storage), scan, selection, page),
    ]),
    gapsToHighlight: scan.gaps,
    sections: {
      disks: withOwners.section,
      storages: isFirstPage ? diskTotalsByStorage(disks, inventory) : undefined,
    },
    gaps: mergeGaps(collectGaps(scan, selection), withOwners.gaps, readsAllGuests ? incompleteTotalsGaps(scan, guests) : NO_GAPS),
    notes: [CONFIGURED_SIZES_NOTE, ...withOwners.notes, ...(optionNames.length === 0 ? [] : [DEFAULT_OPTIONS_NOTE])],
  };
}

function incompleteTotalsGaps(scan: ListScan<unknown>, guests: readonly Guest[]): Gaps {
  const unreadCount = guests.length - readCount(scan);
  return mergeGaps(
    unreadGaps(scan.stopReason !== undefined, `${scan.stopReason}; node= or pool= selects fewer`),
    unreadGaps(unreadCount > 0, `the totals lack the disks of ${counted(unreadCount, 'guest')}`),
  );
}

/** Returns the disks on the storage, or all disks. Each gets its position within its guest, for the sort key. */
function selectDisks(scan: ListScan<readonly DiskRow[]>, storage: string | undefined): readonly DiskRow[] {
  return [...scan.data.values()]
    .flatMap((guestDisks = []) => guestDisks.map((row, position) => ({ position, ...row })))
    .filter((row) => storage === undefined || row.storage === storage);
}

/** Adds `shared`, and a cell for each disk option that `fields=` names. */
function addOptionCells(disks: readonly DiskRow[], optionNames: readonly string[], { storages }: Inventory): readonly Row[] {
  const isSharedByStorage = new Map(storages.map(({ storage, shared }) => [storage, shared]));
  return disks.map((row) => ({
    shared: optionOf(row.options ?? [], 'shared') === '1' || (row.storage !== undefined && isSharedByStorage.get(row.storage)),
    ...Object.fromEntries(optionNames.map((name) => [name, optionOf(row.options ?? [], name) ?? NOT_SET])),
    ...row,
  }));
}

/** For example, `The largest disk is scsi2 of 100 (web-01), with 1 TiB`. */
function largestDiskSentence(disks: readonly DiskRow[]): Sentence {
  const dataDisks = disks.filter(({ holdsData }) => holdsData);
  const [largest] = inOrder(dataDisks, sizeOrderKey);
  if (largest?.size === undefined) return undefined;
  return `The largest disk is ${largest.key} of ${labelInSentence(largest)}, with ${formatBytes(largest.size)}`;
}

function countDisks(disks: readonly DiskRow[], storage: string | undefined): string {
  // `holdsData` is false for CD drives, cloud-init drives and bind mounts.
  const otherCount = disks.filter((row) => !row.holdsData).length;
  const otherDevices =
    otherCount === 0 ? '' : `, and ${counted(otherCount, 'CD drive or bind mount', 'CD drives or bind mounts')}`;
  return `${disksText(disks)}${storage === undefined ? '' : ` on ${storage}`}${otherDevices}`;
}

/** Throws for an unknown storage. Called only if no disk matched, because a disk can name a storage that no longer exists. */
async function requireStorage(call: Call, storage: string, { storages }: Inventory): Promise<void> {
  const storageNames = storages.map((row) => row.storage);
  if (!storageNames.includes(storage)) throw noSuch('storage', storage, storageNames, await storageCoverage(call));
}

function sizeOrderKey(row: Row): SortKey {
  return [-Number(row['size'] ?? 0), ...guestOrderKey(row)];
}
