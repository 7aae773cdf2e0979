import { z } from 'zod';
import type { Answer } from '../../answer/answer.ts';
import { bytes, int, type RowOf, table, text, time } from '../../answer/spec.ts';
import { counted, formatBytes, inSentence, sum } from '../../answer/units.ts';
import { fanOut } from '../../api/fan-out.ts';
import { capGaps, type Gaps, type Hidden, mergeGaps, NO_GAPS, type Reading, visiblePrefix, withGaps } from '../../api/reading.ts';
import { atLeast } from '../../api/release.ts';
import { withCompletion } from '../../models/backups/mark-unfinished.ts';
import type { Call } from '../../pve/api/call.ts';
import { checkSegment } from '../../pve/api/segments.ts';
import { type Inventory, isOnline, offlineGaps, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import { mergeStorages, readStorageDefinitions, type Storage, storageLabel } from '../../pve/storage/read-storage.ts';
import { CONTENT_KINDS, readStorageContent, type Volume } from '../../pve/storage/read-storage-content.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { onlyWith, phrase, suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { asSentences, firstLines, toClauses } from '../common/first-lines.ts';
import { node, storage, vmid } from '../common/params.ts';
import { totalsTable } from '../guest-list/disk-rows.ts';
import { backupsByGuestNote, readRetentionNote } from './backup-notes.ts';
import { backupColumns, backupsByGuest } from './backups-by-guest.ts';
import { type ContentQuery, configuredDiskTable, NO_CONFIGURED_DISKS, readConfiguredDisks } from './configured-disks.ts';
import { mountDoubt } from './empty-storage.ts';
import { locateStorage, type StorageLocation, seesStorage } from './storage-location.ts';
import { orphansClause, type PlacedVolume, volumeColumns, volumeTable } from './volume-table.ts';

const kindColumns = {
  storage: text(),
  node: text('local storages only'),
  content: text(),
  volumes: int(),
  size: bytes(),
  newest: time(),
  oldest: time(),
};

const output = {
  kinds: table(kindColumns, 'amount of each kind, for all storages'),
  backups: table(backupColumns, 'by guest, for all storages; limit= lists each'),
  volumes: table(volumeColumns),
  configured_totals: totalsTable,
  configured_disks: configuredDiskTable,
};

export const listStorageContent = defineTool({
  name: 'list_storage_content',
  title: 'Storage content',
  toolset: 'storage',
  description:
    'What is taking up space on one storage or all of them: backups with size, date and verification, ISO images, container templates, and disk images. content=images marks orphaned disks.',
  searchHint:
    'iso isos image images template templates volume volumes file files backup backups orphaned disks vzdump uploaded downloaded',
  params: {
    node: node.describe('Defaults to any node that has the storage').optional(),
    storage: storage.optional(),
    content: z.enum(CONTENT_KINDS).optional(),
    vmid: vmid.optional(),
  },
  paged: true,
  output,
  nodeOf: (args) => args.node,
  ifGuestElsewhere: 'keep the node',
  async run(args, call, page) {
    const { doubt, ...listing } = await listVolumes(call, args, page);
    const disks =
      page.after === undefined
        ? await readConfiguredDisks(call, await readInventory(call), args, listing.gaps)
        : NO_CONFIGURED_DISKS;
    const retention = await readRetentionNote(call, page.after === undefined ? args : {});
    const { volumes } = listing.sections;
    const isListEmpty = volumes !== undefined && 'rows' in volumes && volumes.rows.length === 0;
    const leadsWithDisks = isListEmpty && disks.sections.configured_disks !== undefined;
    const [headline = listing.headline, second] = leadsWithDisks ? [disks.summary, doubt] : [listing.headline, disks.summary];
    return {
      ...listing,
      headline,
      subline: asSentences([second, page.after === undefined ? listing.subline : undefined, ...retention.data]),
      sections: { ...listing.sections, ...disks.sections },
      gaps: mergeGaps(listing.gaps, disks.gaps, retention),
      notes: [...(listing.notes ?? []), ...disks.notes],
      next: [...(listing.next ?? []), ...disks.next],
    };
  },
});

async function listVolumes(
  call: Call,
  args: Filters,
  page: PageRequest,
): Promise<Answer<typeof output> & { doubt?: string | undefined }> {
  const [inventory, definitions] = await Promise.all([readInventory(call), readStorageDefinitions(call)]);
  const all = mergeStorages(inventory, definitions.data);
  const summed = [page.limit, page.fields, page.after, args.vmid].every((given) => given === undefined);
  if (args.storage === undefined) return listAllContent(call, { ...args, summed }, inventory, withGaps(all, definitions));
  checkSegment('storage', args.storage);
  const candidates = all.filter((s) => s.storage === args.storage);
  // If there are several candidates, this is a local storage that exists on several nodes, so read it on each one.
  const answers = candidates.some((s) => s.state === 'available' && s.nodes.some((n) => isOnline(inventory.nodes, n)));
  if (candidates.length > 1 && args.node === undefined && answers)
    return listAllContent(call, args, inventory, withGaps(candidates, NO_GAPS));
  const place = locateStorage(inventory, candidates, args.storage, args.node, await seesStorage(call, args.storage));
  const reading = await readLocation(call, place, args, inventory);
  const { gaps, orphans, ...volumes } = await volumeTable(
    call,
    reading.data,
    inventory,
    place.storage.shared ? undefined : place.node,
  );
  const isFiltered = args.content !== undefined || args.vmid !== undefined;
  const isEmpty = !isFiltered && reading.data.length === 0 && reading.problems.length === 0;
  const asked = inventory.nodes.filter(({ node }) => node === place.node);
  // An update of 9.2 ended the listing by guest for auditors, and the release's number doesn't show whether a node has it.
  const byGuest =
    args.vmid === undefined && !atLeast(await call.release(), '9.2') ? stepToGuestBackups(place.storage, reading, inventory) : [];
  const doubt = isEmpty ? mountDoubt(place.storage, all, asked) : undefined;
  const where = place.storage.shared ? args.storage : `${args.storage} (${place.node})`;
  const largest = backupsByGuestNote(reading.data);
  // Without sizes, a row for each of many backups says little more than their number.
  const isCondensed =
    summed &&
    !isFiltered &&
    largest.length > 0 &&
    reading.data.every(({ backup, size }) => backup !== undefined && size === undefined && backup.protected !== true);
  return {
    ...firstLines([`${describeVolumes(reading, where)}${orphansClause(orphans)}`, toClauses(doubt?.text)]),
    doubt: doubt?.text,
    subline: largest[0] ?? largestText(reading.data),
    sections: { volumes },
    inText: isCondensed ? { volumes: undefined, backups: backupsByGuest(volumes.rows, call.now() / 1000) } : undefined,
    essentialGaps: reading,
    gaps: mergeGaps(reading, gaps, await hiddenBackupDetails(call, reading.data)),
    notes: configurationNotes(place, args),
    next: [
      ...(isCondensed ? [suggestCall('list_storage_content', `storage=${args.storage} content=backup lists each backup`)] : []),
      ...(doubt === undefined ? [] : [doubt.next]),
      ...(byGuest.length > 0 ? byGuest : stepsPastHiddenBackups(args, reading)),
    ],
  };
}

interface Filters extends ContentQuery {
  /** Shows one row per guest instead of one per backup, because there may be hundreds of backups. */
  readonly summed?: boolean;
}

/** Maximum number of storages read in one call. A local storage counts once per node. */
const MAX_LOCATIONS = 60;

/** Lists the content of several storages. An unreachable storage doesn't affect the others. */
async function listAllContent(call: Call, args: Filters, inventory: Inventory, storages: Reading<readonly Storage[]>) {
  if (args.node !== undefined) requireOnlineNode(inventory, args.node);
  const { places, results, ...gaps } = await readLocations(call, args, inventory, storages.data);
  const volumes = results.flatMap((r) => r.volumes);
  const all = mergeGaps(storages, gaps);
  const read = new Set(results.filter((r) => r.isRead).map(({ storage: { storage: id } }) => id)).size;
  const holding = new Set(results.filter((r) => r.volumes.length > 0).map(({ storage: { storage: id } }) => id)).size;
  const headline =
    read === 0 && places > 0
      ? `None of ${counted(places, 'storage')} could be read`
      : describeVolumes({ data: volumes, ...all }, args.storage ?? counted(holding || read, 'storage'));
  const withDetails = mergeGaps(all, await hiddenBackupDetails(call, volumes));
  if (args.storage === undefined && args.content === undefined && args.vmid === undefined)
    return {
      headline: `${headline}.`,
      subline: largestText(volumes),
      essentialGaps: all,
      sections: { kinds: results.flatMap((r) => kindRows(r.storage, r.volumes)) },
      gaps: withDetails,
      next: results
        .filter((r) => r.volumes.length > 0)
        .slice(0, 1)
        .map(({ storage }) =>
          suggestCall(
            'list_storage_content',
            `storage=${storage.storage} lists its volumes, and marks orphaned disks (also: content=, vmid=)`,
          ),
        ),
    };
  const toCoverage = stepsPastHiddenBackups(args, all);
  const { gaps: owners, orphans, ...table } = await volumeTable(call, volumes, inventory);
  if (args.summed === true && args.content === 'backup' && (volumes.length > 0 || toCoverage.length === 0)) {
    const rows = backupsByGuest(table.rows, call.now() / 1000);
    const flawed = rows.reduce((sum, row) => sum + (row.issues?.length ?? 0), 0);
    const judged = volumes.filter((volume) => volume.backup?.source === 'content').length;
    return {
      headline: `${headline}.${judged === 0 ? ' Their size and verification state are hidden.' : ` Of the ${judged} that could be checked, ${flawed || 'none'} ${flawed > 1 ? 'are' : 'is'} empty or damaged.`}`,
      subline: backupsByGuestNote(volumes)[0],
      essentialGaps: all,
      sections: { backups: rows },
      gaps: mergeGaps(withDetails, owners),
      next: rows
        .flatMap(({ vmid }) => vmid ?? [])
        .slice(0, 1)
        .map((vmid) => suggestCall('list_storage_content', `content=backup vmid=${vmid} lists the backups of that guest`)),
    };
  }
  return {
    headline: `${headline}${orphansClause(orphans)}.`,
    subline: backupsByGuestNote(volumes)[0] ?? largestText(volumes),
    essentialGaps: all,
    sections: { volumes: table },
    gaps: mergeGaps(withDetails, owners),
    notes: emptyNotes(results),
    next: toCoverage,
  };
}

function stepsPastHiddenBackups({ vmid }: Filters, { hidden }: Gaps): readonly Words[] {
  if (!hidden.some(({ privilege }) => privilege === 'VM.Backup' || privilege === 'Datastore.AllocateSpace')) return [];
  const shows = vmid === undefined ? "shows each guest's last backup" : `vmid=${vmid} shows its last backup`;
  return [suggestCall('check_backup_coverage', `${shows}, also where this token can't list them`)];
}

/** Lists the storages with no matches. Skips those with hidden content, which may include a match. */
function emptyNotes(
  results: readonly { readonly storage: Storage; readonly volumes: readonly unknown[]; readonly isWhole: boolean }[],
) {
  const empty = results.filter((r) => r.isWhole && r.volumes.length === 0).map(({ storage }) => storageLabel(storage));
  return empty.length === 0 ? [] : [`No matching volumes on ${inSentence(empty, 'or', 8)}.`];
}

async function readLocations(call: Call, args: Filters, inventory: Inventory, storages: readonly Storage[]) {
  const { node: wanted, content } = args;
  const matching = storages.filter(
    (s) =>
      s.state !== 'disabled' &&
      (wanted === undefined || s.nodes.includes(wanted)) &&
      (content === undefined ? !s.content.includes('none') : s.content.includes(content)),
  );
  const places = matching.filter((s) => s.nodes.some((n) => isOnline(inventory.nodes, n)));
  const offline = matching.filter((s) => !places.includes(s)).flatMap((s) => s.nodes);
  const dead = places.filter((s) => s.state === 'inactive');
  const alive = places.filter((s) => s.state !== 'inactive');
  const out = await fanOut(call, alive.slice(0, MAX_LOCATIONS), whereOf, async (s) => {
    const place = locateStorage(inventory, [s], s.storage, wanted, true);
    const { data, ...gaps } = await readLocation(call, place, args, inventory);
    const hidden = args.storage === undefined ? gaps.hidden.map(onEveryStorage) : gaps.hidden;
    return { gaps: { ...gaps, hidden }, volumes: data.map((volume) => ({ ...volume, node: s.shared ? undefined : place.node })) };
  });
  return {
    places: places.length,
    results: out.results.map(({ item, data }) => ({
      storage: item,
      volumes: data.volumes,
      isRead: data.gaps.problems.length === 0,
      isWhole: data.gaps.coverage === 'complete',
    })),
    ...mergeGaps(
      out.gaps,
      ...out.results.map(({ data }) => data.gaps),
      {
        ...NO_GAPS,
        coverage: dead.length === 0 ? 'complete' : 'partial',
        problems: dead.map((s) => ({
          where: whereOf(s),
          kind: 'unreachable',
          message: "The storage is not active, so its content can't be read.",
        })),
      },
      offlineGaps(inventory, new Set(offline)),
      capGaps(
        alive.length > MAX_LOCATIONS,
        'the other storages',
        `${alive.length - MAX_LOCATIONS} storages were not read: give storage= or node=`,
      ),
    ),
  };
}

function whereOf({ storage: id, shared, nodes: [home] }: Storage) {
  return { storage: id, ...(shared || home === undefined ? {} : { node: home }) };
}

/**
 * A missing privilege on /vms hides guest volumes on every storage, so in that case don't name a particular storage in the message.
 */
function onEveryStorage(hidden: Hidden): Hidden {
  if (hidden.path !== '/vms') return hidden;
  return { ...hidden, what: hidden.privilege === 'VM.Backup' ? 'backups' : 'guest disks' };
}

function kindRows({ storage: id }: Storage, volumes: readonly PlacedVolume[]): readonly RowOf<typeof kindColumns>[] {
  return [...new Set(volumes.map((volume) => volume.content))].map((content) => {
    const sameKind = volumes.filter((volume) => volume.content === content);
    const times = sameKind.flatMap((volume) => volume.time ?? []);
    return {
      storage: id,
      node: sameKind[0]?.node,
      content,
      volumes: sameKind.length,
      size: sameKind.reduce((sum, volume) => sum + (volume.size ?? 0), 0) || undefined,
      newest: times.length === 0 ? undefined : Math.max(...times),
      oldest: times.length < 2 ? undefined : Math.min(...times),
    };
  });
}

async function readLocation(
  call: Call,
  { node: at, storage: s }: StorageLocation,
  { content, vmid: of }: Filters,
  { guests }: Inventory,
) {
  const listed = await readStorageContent(call, {
    node: at,
    storage: s.storage,
    plugin: s.plugin,
    kinds: s.content,
    content,
    vmid: of,
    type: of === undefined ? undefined : guests.find((g) => g.vmid === of)?.type,
  });
  const backups = listed.data.flatMap(({ backup }) => backup ?? []);
  const marked = new Map((await withCompletion(call, backups)).map((backup) => [backup.volid, backup]));
  return { ...listed, data: listed.data.map((volume): Volume => ({ ...volume, backup: marked.get(volume.volid) })) };
}

const CONTENT_NOUNS: Readonly<Record<string, string>> = {
  backup: 'backup',
  images: 'VM disk',
  rootdir: 'container volume',
  iso: 'ISO image',
  vztmpl: 'container template',
  snippets: 'snippet',
};

/** Counts the volumes of each kind, with their size if all have one. */
function describeVolumes({ data: volumes, ...gaps }: Reading<readonly Volume[]>, where: string): string {
  const isPartial = visiblePrefix(gaps) !== '' || gaps.problems.length > 0;
  const kinds = [...groupBy(volumes, ({ content }) => content)].map(([kind, sameKind]) => {
    const sizes = sameKind.flatMap(({ size }) => size ?? []);
    // Backups on a backup server share their chunks, so their sizes don't add up.
    const addsUp = sizes.length === sameKind.length && !sameKind.some(({ format }) => format?.startsWith('pbs-'));
    return `${counted(sameKind.length, CONTENT_NOUNS[kind] ?? `${kind} file`)}${addsUp ? ` (${formatBytes(sum(sizes))})` : ''}`;
  });
  if (kinds.length > 0) return `Found ${isPartial ? 'at least ' : ''}${inSentence(kinds)} on ${where}`;
  return isPartial ? `Can't tell whether there are matching volumes on ${where}` : `Found no volumes on ${where}`;
}

function largestText(volumes: readonly Volume[]): string | undefined {
  if (volumes.length < 2 || volumes.some(({ size }) => size === undefined)) return undefined;
  const [largest] = volumes.toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0));
  return largest && `The largest is ${largest.volid} (${formatBytes(largest.size ?? 0)}).`;
}

function configurationNotes(
  { storage: { storage: id, content: kinds, namespace } }: StorageLocation,
  { content }: Filters,
): string[] {
  const notes: string[] = [];
  if (content !== undefined && kinds.length > 0 && !kinds.includes(content))
    notes.push(`${id} is not configured for ${content} content, only for ${inSentence(kinds)}.`);
  if (namespace !== undefined) notes.push(`Only the ${namespace} namespace of this datastore is visible.`);
  return notes;
}

function hiddenBackupDetails(call: Call, volumes: readonly Volume[]): Promise<Gaps> {
  return hiddenDetails(
    call,
    volumes.flatMap((volume) => volume.backup ?? []),
  );
}

/** Suggests querying one guest at a time if a Proxmox Backup Server storage has backups that the token can't list. */
function stepToGuestBackups({ storage: id, plugin }: Storage, { hidden }: Gaps, { guests: [guest] }: Inventory): Words[] {
  if (plugin !== 'pbs' || guest === undefined || hidden.length === 0) return [];
  const step = suggestCall('list_storage_content', `storage=${id} vmid=${guest.vmid} finds that guest's backups`);
  return [phrase`${step}${onlyWith('check_backup_coverage', '; check_backup_coverage checks all guests')}`];
}
