/** What fills a storage, for a token that can't list guests' disks there: the guests' configurations name them too. */

import { bytes, int, type RowOf, table, text } from '../../answer/spec.ts';
import { counted, shortList } from '../../answer/units.ts';
import { type Gaps, mergeGaps, NO_GAPS, unreadGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { guestCoverage, type Inventory, offlineGaps } from '../../pve/inventory/read-inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import {
  CONFIGURED_SIZES_NOTE,
  disksText,
  ownerColumns,
  readDiskRows,
  totalsOf,
  type totalsTable,
} from '../guest-list/disk-rows.ts';
import { MAX_GUESTS, readCount, scanGuests, withoutProgress } from '../guest-list/scan-guests.ts';

export const configuredDiskTable = table(
  {
    ...ownerColumns,
    key: text(),
    storage: text(),
    volume: text(),
    size: bytes('as configured'),
    clone_of: int(),
    snapshot: text('the latest that the guest is based on'),
  },
  "from the guests' configurations, if the token can't list disks; largest first",
);

export interface ContentQuery {
  readonly storage?: string | undefined;
  readonly node?: string | undefined;
  readonly content?: string | undefined;
  readonly vmid?: number | undefined;
}

export interface ConfiguredDisks {
  /** Undefined if no configuration was read. */
  readonly summary?: string | undefined;
  readonly sections: {
    readonly configured_totals?: readonly RowOf<typeof totalsTable.columns>[];
    readonly configured_disks?: readonly RowOf<typeof configuredDiskTable.columns>[];
  };
  readonly gaps: Gaps;
  readonly notes: readonly string[];
  readonly next: readonly Words[];
}

export const NO_CONFIGURED_DISKS: ConfiguredDisks = { sections: {}, gaps: NO_GAPS, notes: [], next: [] };

/** Reads nothing unless the listing has hidden disks, and the caller can see guests' settings. */
export async function readConfiguredDisks(
  call: Call,
  inventory: Inventory,
  query: ContentQuery,
  listing: Gaps,
): Promise<ConfiguredDisks> {
  if (!call.guestSettings || !listing.hidden.some(({ privilege }) => privilege === 'VM.Config.Disk')) return NO_CONFIGURED_DISKS;
  const { storage, node, content, vmid } = query;
  // The overview of all storages only counts, and isn't worth a request for each guest.
  if ((storage ?? content ?? vmid) === undefined)
    return { ...NO_CONFIGURED_DISKS, next: [suggestCall('list_guests', "list=disks adds up the guests' disks by storage")] };
  const places = inventory.storages.filter((row) => (storage ?? row.storage) === row.storage);
  const home = storage !== undefined && places.some(({ shared }) => shared) ? undefined : node;
  const nodes = new Set(home === undefined ? places.map((row) => row.node) : [home]);
  const type = content === undefined ? undefined : content === 'rootdir' ? 'lxc' : 'qemu';
  const guests = inventory.guests.filter(
    (guest) => nodes.has(guest.node) && (vmid ?? guest.vmid) === guest.vmid && (type ?? guest.type) === guest.type,
  );
  const quiet = withoutProgress(call);
  const scan = await scanGuests(call, inventory, guests, MAX_GUESTS, (guest) => readDiskRows(quiet, guest));
  const disks = [...scan.data.values()]
    .flatMap((own = []) => own)
    .filter((row) => row.holdsData && row.storage !== undefined && (storage ?? row.storage) === row.storage)
    .sort((a, b) => (b.size ?? 0) - (a.size ?? 0));
  const withSnapshots = unique(disks.flatMap((row) => (row.snapshot === undefined ? [] : [row.vmid]))).toSorted((a, b) => a - b);
  const read = readCount(scan);
  const snapshots = withSnapshots.length === 0 ? '' : `. Guests with snapshots: ${shortList(withSnapshots)}`;
  const filter = [storage === undefined ? 'list=disks' : `storage=${storage}`, ...(home === undefined ? [] : [`node=${home}`])];
  return {
    summary:
      read === 0
        ? undefined
        : `Going by ${counted(read, 'guest configuration')}, ${storage === undefined ? 'the storages hold' : `${storage} holds`} ${disksText(disks)}${snapshots}.`,
    sections: disks.length === 0 ? {} : { configured_totals: totalsOf(disks, inventory), configured_disks: disks },
    gaps: mergeGaps(
      await guestCoverage(call),
      scan.gaps,
      offlineGaps(inventory, new Set(guests.map((guest) => guest.node))),
      unreadGaps(read < guests.length, `the configured disks of ${counted(guests.length - read, 'guest')} are missing`),
    ),
    notes: disks.length === 0 ? [] : [CONFIGURED_SIZES_NOTE],
    next: [
      ...(withSnapshots.length === 0
        ? []
        : [
            suggestCall(
              'list_snapshots',
              `vmid=${withSnapshots.slice(0, 30).join(',')} shows their snapshots, which take space too`,
            ),
          ]),
      ...(disks.length === 0 || vmid !== undefined
        ? []
        : [suggestCall('list_guests', `${filter.join(' ')} lists all the disks`)]),
    ],
  };
}
