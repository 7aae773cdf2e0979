/** The answer of `list_storage_content unused=true`: what no guest uses, largest first. */

import { priorityOf } from '../../answer/priority.ts';
import { naturalKey } from '../../answer/sort-key.ts';
import type { RowOf, SortKey } from '../../answer/spec.ts';
import { counted, inSentence, sum } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { capGaps, unreadGaps } from '../../api/make-gaps.ts';
import { coverageOf, mergeGaps, NO_GAPS, type Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { checkSegment } from '../../pve/api/segments.ts';
import { isIsoImage, storageOf } from '../../pve/guests/guest-disks.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import { holdsDisks } from '../../pve/inventory/storage-kinds.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { spaceOf } from '../../pve/storage/read-storage-content.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import type { ContentQuery } from './configured-disks.ts';
import { readUnused, type Verdict } from './read-unused.ts';
import type { ReadGuests } from './read-volume-uses.ts';
import { readVolumesByStorage } from './read-volumes.ts';
import { locateStorage, seesStorage } from './storage-location.ts';
import { amountsText, kindRows } from './volume-kinds.ts';
import { backupsAmong, isDisk, sharedDataNotes } from './volume-sizes.ts';
import { toRow, type volumeColumns } from './volume-table.ts';

/** No guest names a container template or a file to import, so nothing shows whether one is still wanted. */
const JUDGED_KINDS: readonly string[] = ['images', 'rootdir', 'iso', 'snippets', 'backup'];
/** Begins a cursor that lies before every row. Its other part is the number of guests read so far. */
const STILL_READING = Number.MIN_SAFE_INTEGER;

export async function listUnusedVolumes(
  call: Call,
  query: ContentQuery,
  { after }: PageRequest,
  inventory: Inventory,
  allStorages: Reading<readonly Storage[]>,
) {
  const listing = await readVolumesByStorage(
    call,
    query,
    inventory,
    await selectStorages(call, query, inventory, allStorages.data),
  );
  const { results } = listing.data;
  const volumes = results.flatMap((result) => result.volumes).filter(({ content }) => JUDGED_KINDS.includes(content));
  const wantsDisks = isDisk({ content: query.content ?? 'images' });
  const unlisted = results
    .filter(({ storage, isComplete }) => call.guestSettings && wantsDisks && holdsDisks(storage) && !isComplete)
    .map(({ storage: { storage, shared, nodes } }) => ({ storage, node: shared ? undefined : nodes[0] }));
  const search = await readUnused(call, { volumes, unlisted, isLaterPage: after !== undefined }, inventory);
  const { verdicts, guests, isLarge, lateCount } = search.data;
  const asked = verdicts.filter(
    ({ volume: { content, vmid } }) => (query.content ?? content) === content && (query.vmid ?? vmid) === vmid,
  );
  const unused = asked.filter(({ state }) => state === 'unused');
  const found = unused.map(({ volume }) => volume);
  const unknown = asked.flatMap(({ state, volume }) => (state === 'unknown' ? volume : []));

  // A page that read no further than the last one gives what is known, so that paging ends.
  const [stage, readBefore] = after ?? [STILL_READING, -1];
  const readsOn = isLarge && lateCount > 0 && stage === STILL_READING && guests.size > Number(readBefore);
  const late = `time ran out for ${counted(lateCount, 'guest')}`;
  const gaps = mergeGaps(
    query.storage === undefined ? allStorages : NO_GAPS,
    listing,
    search,
    unreadGaps(
      lateCount > 0 && !readsOn,
      `${late}: give the storage= and node= of a ZFS or thin pool, or use --output csv in a shell, which waits longer`,
    ),
  );
  const unexplained = capGaps(
    unknown.length > 0 && coverageOf(search) === 'complete' && lateCount === 0,
    'the volumes that are left out',
    "a locked guest, a guest on another node, a VM's args or something other than a guest's drive may use them",
  );
  const isPartial = coverageOf(gaps) !== 'complete' || unknown.length > 0 || readsOn;
  const where = query.storage ?? counted(unique(results.map(({ storage }) => storage.storage)).length, 'storage');
  const ifNone = isPartial ? `Can't tell whether there are unused volumes on ${where}` : `Found no unused volumes on ${where}`;
  const shared = unique(found.flatMap(({ volid, node }) => (node === undefined && storageOf(volid)) || []));
  return {
    headline: `${found.length === 0 ? ifNone : `Found ${isPartial ? 'at least ' : ''}${amountsText(found)} that no guest of this cluster uses, on ${where}`}.`,
    subline: unknown.length === 0 ? undefined : `Left out, because their users are unknown: ${amountsText(unknown)}.`,
    priority: priorityOf({ info: [sum(found.map(spaceOf)), found.length] }),
    sections: {
      volumes: {
        rows: unused.map((verdict) => toUnusedRow(verdict, guests)),
        key: (row: RowOf<typeof volumeColumns>): SortKey => [-spaceOf(row), row.volid ?? '', naturalKey(row.node)],
        unfinished: readsOn
          ? { after: [STILL_READING, guests.size], why: `${late}, and the rows follow once all are read` }
          : undefined,
      },
      users_unknown: nonEmpty(
        [...groupBy(unknown, ({ volid, node }) => `${storageOf(volid)} ${node}`).values()].flatMap((group) =>
          kindRows(storageOf(group[0].volid) ?? '', group),
        ),
      ),
    },
    gapsToHighlight: gaps,
    gaps: mergeGaps(gaps, unexplained, await hiddenDetails(call, backupsAmong(found))),
    notes: [
      ...(found.length === 0
        ? []
        : ["A volume that no guest uses may still hold data that is wanted, and deleting it can't be undone."]),
      ...(shared.length === 0
        ? []
        : [`A shared storage may also serve other hosts, which may use these volumes: ${inSentence(shared)}.`]),
      ...sharedDataNotes([{ volumes: found }]),
    ],
  };
}

/** Returns the storages to search. Throws if an argument names none that can be. */
async function selectStorages(
  call: Call,
  { storage: id, node, content }: ContentQuery,
  inventory: Inventory,
  all: readonly Storage[],
) {
  if (content !== undefined && !JUDGED_KINDS.includes(content))
    throw new ApiError('bad-argument', `unused=true can't judge content=${content}, because no guest names such a file.`, {
      hint: `Use ${inSentence(JUDGED_KINDS, 'or')}, or leave out unused=.`,
    });
  if (node !== undefined) requireOnlineNode(inventory, node);
  if (id === undefined) return all;
  checkSegment('storage', id);
  const named = all.filter(({ storage }) => storage === id);
  // This says why, if no node can read the storage.
  locateStorage(inventory, named, id, node, await seesStorage(call, id));
  return named;
}

/** Adds to a volume's row what its reader should know before deleting it. */
function toUnusedRow({ volume, owner, use }: Verdict, guests: ReadGuests) {
  const row = toRow(volume, owner, use);
  const flags = [...(row.flags ?? [])];
  const guest = use.kind === 'detached' || use.kind === 'unlisted' ? guests.get(use.by.vmid) : undefined;
  const hasDisk = guest?.config.disks.some((disk) => (disk.kind === 'disk' && !isIsoImage(disk)) || disk.kind === 'root');
  if (use.kind === 'unnamed') flags.push('no guest names it');
  if (hasDisk === false) flags.push('its guest has no other disk attached');
  if (use.kind === 'detached' && guest?.hasSnapshots === true) flags.push('its guest has snapshots, which may hold it');
  if (use.kind === 'unnamed' && use.namedOn !== undefined)
    flags.push(`a guest on ${use.namedOn} names the same id, so check that it has its own copy`);
  return { ...row, flags: nonEmpty(flags) };
}
