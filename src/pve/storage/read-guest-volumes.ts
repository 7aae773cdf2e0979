import { fanOut } from '../../api/fan-out.ts';
import { coverageOf, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import { type Guest, type GuestType, type Inventory, queryableStorages, type StorageRow } from '../inventory/inventory.ts';
import { parseVolumes, type Volume } from './read-storage-content.ts';

/** A guest disk on a storage. `node` is set only for local storages. */
export interface StoredVolume extends Pick<Volume, 'volid' | 'vmid' | 'size'>, Partial<Pick<Volume, 'used' | 'parent'>> {
  readonly storage: string;
  readonly node: string | undefined;
}

/** The guest volumes on the storages that could be read. */
export interface GuestVolumes {
  readonly all: readonly StoredVolume[];
  /** Whether a guest's volume exists; undefined if its storage was not read. */
  has(volid: string, guest: Pick<Guest, 'vmid' | 'node' | 'type'>): boolean | undefined;
  /** Whether all volumes of a node's local storage were read. Absent if only single volumes were looked up. */
  isListed?(node: string, storage: string): boolean;
  /** The storages that hold a guest's volumes, including replicas. `node` is set only for local storages. */
  of(vmid: number): readonly { readonly storage: string; readonly node: string | undefined }[];
}

/**
 * Reads the guests' volumes, with at most two requests per storage (per node for a local storage). Returns no data unless the token
 * can see all volumes.
 *
 * Source: GET /nodes/{node}/storage/{storage}/content (silently omits guests on which the token lacks VM.Config.Disk).
 */
export async function readGuestVolumes(call: Call, inventory: Inventory): Promise<Reading<GuestVolumes | undefined>> {
  const privilegeGaps = await call.rights.canSeeAll({ privilege: 'VM.Config.Disk', under: '/vms', what: 'guest disks' });
  if (coverageOf(privilegeGaps) !== 'complete') return { data: undefined, ...privilegeGaps };
  const listings = planListings(inventory);
  const { results, gaps } = await fanOut(
    call,
    listings,
    ({ row }) => ({ node: row.node, storage: row.storage }),
    (listing) => readListing(call, listing),
  );
  const namesByKey = new Map(results.map(({ item, data }) => [item.key, new Set(data.map(({ volid }) => volumeName(volid)))]));
  const has: GuestVolumes['has'] = (volid, guest) => {
    const [storage = ''] = volid.split(':');
    const ownerVmid = ownerOf(volid);
    const owner = ownerVmid === guest.vmid ? guest : inventory.guests.find(({ vmid }) => vmid === ownerVmid);
    // A storage lists a volume by the type of the guest that it is named after, and as a VM's if there is no such guest.
    const type = owner?.type ?? 'qemu';
    const names = namesByKey.get(listingKey(storage, ANY_NODE, type)) ?? namesByKey.get(listingKey(storage, guest.node, type));
    return names?.has(volumeName(volid));
  };
  const of: GuestVolumes['of'] = (vmid) =>
    results
      .flatMap(({ data }) => data.find((volume) => volume.vmid === vmid) ?? [])
      .map(({ storage, node }) => ({ storage, node }));
  const isListed: GuestVolumes['isListed'] = (node, storage) => {
    const own = listings.filter(({ row }) => row.node === node && row.storage === storage);
    return own.length > 0 && own.every(({ key }) => namesByKey.has(key));
  };
  return withGaps({ all: results.flatMap(({ data }) => data), has, isListed, of }, gaps);
}

const CONTENT_TYPES = { qemu: 'images', lxc: 'rootdir' } as const;
/** Replaces the node in the key of a shared storage, so that it is listed only once. */
const ANY_NODE = '';

/** One request: the volumes of one type of guest on one storage. */
interface Listing {
  readonly key: string;
  readonly row: StorageRow;
  readonly type: GuestType;
}

function planListings(inventory: Inventory): readonly Listing[] {
  const listings = new Map<string, Listing>();
  for (const row of queryableStorages(inventory)) {
    for (const type of ['qemu', 'lxc'] as const) {
      if (!row.content.includes(CONTENT_TYPES[type])) continue;
      const key = listingKey(row.storage, row.shared ? ANY_NODE : row.node, type);
      listings.set(key, { key, row, type });
    }
  }
  return [...listings.values()];
}

async function readListing(call: Call, { row, type }: Listing): Promise<readonly StoredVolume[]> {
  const { node, storage } = row;
  const { data } = await call.get('/nodes/{node}/storage/{storage}/content', { node, storage }, { content: CONTENT_TYPES[type] });
  const place = { storage, node: row.shared ? undefined : node };
  return parseVolumes(data).map((volume) => ({ ...volume, vmid: volume.vmid ?? ownerOf(volume.volid), ...place }));
}

function listingKey(storage: string, node: string, type: GuestType): string {
  return `${type} ${storage} ${node}`;
}

/** Returns the guest that a volume is named after, and is deleted with: 100 for `tank:vm-100-disk-0` or `local:100/data.raw`. */
export function ownerOf(volid: string): number | undefined {
  const vmid = /^(?:vm|base|subvol|basevol)-(\d+)-/.exec(volumeName(volid))?.[1] ?? /:(\d+)\/[^/]+$/.exec(volid)?.[1];
  return vmid === undefined ? undefined : Number(vmid);
}

/** The last part of a volid, such as `vm-100-disk-0`, without the folder or the base volume of a linked clone. */
export function volumeName(volid: string): string {
  return volid.split(/[:/]/).at(-1) ?? volid;
}
