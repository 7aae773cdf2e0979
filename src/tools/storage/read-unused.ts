/**
 * Finds the volumes that no guest uses. People delete from this list, so a volume is `unused` only if everything that could need
 * it was read, and `unknown` otherwise.
 */

import { attemptReading } from '../../api/attempt.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { coverageOf, mergeGaps, withGaps } from '../../api/reading.ts';
import { otherClustersOf } from '../../models/backups/servers/read-claims.ts';
import { createLocator, createPlacer, isFile, isOrphan, type VolumeUse } from '../../models/placement/volume-use.ts';
import { type Call, withCache } from '../../pve/api/call.ts';
import { storageOf } from '../../pve/guests/guest-disks.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { guestCoverage, offlineGaps } from '../../pve/inventory/inventory-gaps.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { ownerOf, volumeName } from '../../pve/storage/read-guest-volumes.ts';
import { readStorageDefinitions, type StorageDefinition } from '../../pve/storage/read-storage.ts';
import { parseVolumes } from '../../pve/storage/read-storage-content.ts';
import {
  confirmOrphans,
  MAX_CONFIGS,
  prepareJudge,
  type ReadGuests,
  readAllReferences,
  scanReferences,
} from './read-volume-uses.ts';
import { type Owner, type PlacedVolume, readOwners } from './volume-table.ts';

/** How long a large cluster's guests are kept for the following pages, which go on where time ran out. */
const KEEP_GUESTS_MS = 10 * 60_000;

export interface Verdict {
  readonly volume: PlacedVolume;
  readonly state: 'unused' | 'needed' | 'unknown';
  readonly use: VolumeUse;
  readonly owner: Owner | undefined;
}

interface Search {
  readonly volumes: readonly PlacedVolume[];
  /** The storages whose disks the token can't list. Their unused disks are taken from the configurations. */
  readonly unlisted: readonly { readonly storage: string; readonly node: string | undefined }[];
  readonly isLaterPage: boolean;
}

/** Judges each volume once, even if two storages list it. In a question about all clusters, the others judge what they share. */
export async function readUnused(call: Call, search: Search, inventory: Inventory) {
  const [own, { data: definitions }] = await Promise.all([readVerdicts(call, search, inventory), readStorageDefinitions(call)]);
  const candidates = own.data.verdicts.filter(({ state, volume }) => state === 'unused' && volume.node === undefined);
  const volumes = candidates.map(({ volume }) => volume);
  const others = volumes.length === 0 ? [] : otherClustersOf(call);
  const opinions = await Promise.all(
    others.map((other) => attemptReading(() => readOtherCluster(other, { ...search, volumes, unlisted: [] }, definitions))),
  );
  const statesOf = (volume: PlacedVolume) => opinions.map(({ data: stateOf }) => stateOf?.(volume) ?? 'unknown');
  const verdicts = own.data.verdicts.map((verdict): Verdict => {
    if (verdict.state !== 'unused' || verdict.volume.node !== undefined) return verdict;
    return { ...verdict, state: statesOf(verdict.volume).find((state) => state !== 'unused') ?? 'unused' };
  });
  const isDoubted = volumes.some((volume) => statesOf(volume).includes('unknown'));
  return withGaps(
    { ...own.data, verdicts },
    own,
    unreadGaps(isDoubted, "another cluster, which wasn't read in full, may use a shared storage"),
  );
}

/** Returns a function that says whether another cluster needs a volume, which it may know under another storage's name. */
async function readOtherCluster(other: Call, search: Search, definitions: readonly StorageDefinition[]) {
  const [inventory, theirs] = await Promise.all([readInventory(other), readStorageDefinitions(other)]);
  const [ourLocation, theirLocation] = [createLocator(definitions), createLocator(theirs.data)];
  const twins = new Map(
    search.volumes.flatMap((volume) => {
      // A cluster's own Ceph pool is no other cluster's, whatever its name.
      const same = theirs.data.find(({ storage, ceph }) => !ceph && theirLocation(`${storage}:`) === ourLocation(volume.volid));
      return same === undefined ? [] : [[volume, { ...volume, volid: volume.volid.replace(/^[^:]+/, same.storage) }] as const];
    }),
  );
  const { data } = await readVerdicts(other, { ...search, volumes: [...twins.values()] }, inventory);
  const states = new Map(data.verdicts.map(({ volume, state }) => [volume.volid, state]));
  const ifUnshared = coverageOf(theirs) === 'complete' ? 'unused' : 'unknown';
  return withGaps((volume: PlacedVolume): Verdict['state'] => states.get(twins.get(volume)?.volid ?? '') ?? ifUnshared);
}

async function readVerdicts(call: Call, { volumes: listed, unlisted, isLaterPage }: Search, inventory: Inventory) {
  const disksAndFiles = listed.filter(({ backup }) => backup === undefined);
  const [judging, owners, { data: definitions }, guestGaps] = await Promise.all([
    prepareJudge(call, disksAndFiles, inventory),
    readOwners(call, listed, inventory),
    readStorageDefinitions(call),
    guestCoverage(call),
  ]);
  const { judgeBy, possibleUsers } = judging.data;
  const places = [...disksAndFiles, ...unlisted.map(({ storage, node }) => ({ volid: `${storage}:`, vmid: undefined, node }))];
  // Where a storage may be shared without being marked so, a guest of any node may use its volumes.
  // Limit: if that guest can't be read, such a volume is judged by the guests of its own node.
  const guests = possibleUsers(
    places.map((place) => (isNeverShared(place, definitions) ? place : { ...place, node: undefined })),
  );
  const isLarge = guests.length > MAX_CONFIGS;
  const reuse = {
    ms: KEEP_GUESTS_MS,
    what: "guests' configurations",
    oldResponses: isLaterPage ? 'of guests' : undefined,
  } as const;
  const scanCall = isLarge ? withCache(call, reuse) : call;
  // Limit: on a large cluster, the snapshots of a guest that is based on none of them are missed, unless it owns a suspect.
  const scan = await scanReferences(call, guests, (guest) =>
    readAllReferences(scanCall, guest, ({ values }) => !isLarge || values.has('parent')),
  );
  const volumes = withoutAliases([...listed, ...unusedDisksIn(scan.data, unlisted, inventory)], definitions);
  const isSuspect = (use: VolumeUse): boolean => isOrphan(use) || use.kind === 'detached';
  // This reads anew, so that a disk that was added between two pages isn't taken for an orphan.
  const read = await confirmOrphans(
    call,
    volumes.filter(({ backup }) => !backup),
    inventory,
    judgeBy,
    scan.data,
    isSuspect,
  );
  const useOf = judgeBy(read.data);
  const mayBeRestoring = inventory.guests.some(({ lock }) => lock === 'create');
  const mayBeOnlyCopy = createOnlyCopyTest(volumes, definitions);
  const verdicts = volumes.map((volume): Verdict => {
    const use: VolumeUse = volume.backup ? { kind: 'unknown' } : useOf(volume);
    const owner = owners.data(volume);
    const state = volume.backup ? stateOfBackup(owner, mayBeRestoring) : stateOfUse(use, read.data);
    return { volume, use, owner, state: state === 'unused' && mayBeOnlyCopy(volume, use) ? 'unknown' : state };
  });
  // An offline node's guests can't reach a guest's unused disk on another node's local storage.
  const mayMissUsers = verdicts.some(
    ({ state, volume, use }) => state === 'unknown' && (volume.node === undefined || isFile(volume) || use.kind !== 'detached'),
  );
  const gaps = mergeGaps({ ...scan, omissions: [] }, { ...read, omissions: [] }, judging, owners, guestGaps);
  return withGaps(
    { verdicts, guests: read.data, isLarge, lateCount: scan.lateCount + read.lateCount },
    gaps,
    offlineGaps(inventory, mayMissUsers ? undefined : new Set()),
  );
}

function stateOfUse(use: VolumeUse, read: ReadGuests): Verdict['state'] {
  if (use.kind === 'unknown' || use.kind === 'elsewhere') return 'unknown';
  if (use.kind === 'detached') return use.mayBeInUse ? 'unknown' : 'unused';
  // If its guest's node is down, this copy may be the only one that is left.
  if (use.kind === 'left-behind' && !read.has(use.by.vmid)) return 'unknown';
  return isOrphan(use) || use.kind === 'unnamed' ? 'unused' : 'needed';
}

/** Returns a test for a local disk that a guest on another node names. It is a leftover only if that node has a copy of its own. */
function createOnlyCopyTest(volumes: readonly PlacedVolume[], definitions: readonly StorageDefinition[]) {
  const places = new Set(volumes.map(({ node, volid }) => `${node} ${volid}`));
  return ({ volid, content }: PlacedVolume, { namedOn }: VolumeUse): boolean => {
    if (namedOn === undefined || isFile({ content })) return false;
    return !places.has(`${namedOn} ${volid}`) || !isNeverShared({ volid }, definitions);
  };
}

/** A directory or a volume group can be shared without being marked so. A ZFS pool or a thin pool can't. */
function isNeverShared({ volid }: Pick<PlacedVolume, 'volid'>, definitions: readonly StorageDefinition[]): boolean {
  const plugin = definitions.find(({ storage }) => storage === storageOf(volid))?.plugin;
  return plugin === 'zfspool' || plugin === 'lvmthin';
}

/** @param mayBeRestoring whether a guest is being created, perhaps from this backup */
function stateOfBackup(owner: Owner | undefined, mayBeRestoring: boolean): Verdict['state'] {
  if (owner?.state === 'exists' || owner?.state === 'hidden') return 'needed';
  const isGuestGone = owner?.state === 'gone' || owner?.state === 'reused';
  return isGuestGone && !mayBeRestoring ? 'unused' : 'unknown';
}

/** Returns the unused disks that the configurations name on these storages. They have no size there. */
function unusedDisksIn(read: ReadGuests, storages: Search['unlisted'], { guests }: Inventory): readonly PlacedVolume[] {
  return guests.flatMap((guest) =>
    (read.get(guest.vmid)?.config.disks ?? []).flatMap(({ kind, storage, volume: volid }) => {
      const place = storages.find(
        (one) => kind === 'unused' && one.storage === storage && (one.node ?? guest.node) === guest.node,
      );
      const row = { volid, vmid: ownerOf(volid) ?? guest.vmid, content: guest.type === 'lxc' ? 'rootdir' : 'images' };
      return place === undefined ? [] : parseVolumes([row]).map((volume) => ({ ...volume, node: place.node }));
    }),
  );
}

/** Keeps one of the volumes that are the same under two storages' names: that of a shared storage, or else the first. */
function withoutAliases(volumes: readonly PlacedVolume[], definitions: readonly StorageDefinition[]): readonly PlacedVolume[] {
  const [locationOf, place] = [createLocator(definitions), createPlacer(definitions)];
  const byKey = new Map<string, PlacedVolume>();
  for (const volume of volumes) {
    const { volid, vmid, content, backup } = volume;
    // A name alone doesn't identify a backup on a backup server, whose last part is a time.
    const key = [place(volume).node, locationOf(volid), content, vmid, backup?.type, backup?.time, volumeName(volid)].join();
    if (!byKey.has(key) || (volume.node === undefined && byKey.get(key)?.node !== undefined)) byKey.set(key, volume);
  }
  return [...byKey.values()];
}
