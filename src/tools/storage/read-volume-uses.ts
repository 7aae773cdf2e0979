import { attemptReading, capGaps, type Reading, withGaps } from '../../api/reading.ts';
import { type PlacedDisk, type VolumeUse, volumeJudge } from '../../models/placement/volume-use.ts';
import type { Call } from '../../pve/api/call.ts';
import { readableGuests, scanGuestConfigs } from '../../pve/guests/config-scan.ts';
import { readReplication } from '../../pve/ha/read-replication.ts';
import { guestCoverage, type Inventory } from '../../pve/inventory/read-inventory.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';

/** Maximum number of configurations to read in one step. */
const MAX_CONFIGS = 150;

/**
 * Finds out who uses each guest disk. Reads the configurations of the guests that the disks are named after and, only if a disk is
 * still unexplained, those of the other guests that could reach it.
 */
export async function readVolumeUses<V extends PlacedDisk>(
  call: Call,
  volumes: readonly V[],
  inventory: Inventory,
): Promise<Reading<ReadonlyMap<V, VolumeUse>>> {
  if (volumes.length === 0) return withGaps(new Map());
  const guests = readableGuests(inventory);
  const named = new Set(volumes.map(({ vmid }) => vmid));
  const owners = guests.filter(({ vmid }) => named.has(vmid));
  if (owners.length > MAX_CONFIGS) return withGaps(new Map(), tooMany(true));
  const homes = new Map(inventory.guests.map(({ vmid, node }) => [vmid, node]));
  const hasCopies = volumes.some(({ vmid = 0, node }) => node !== undefined && (homes.get(vmid) ?? node) !== node);
  const [first, seen, definitions, replication] = await Promise.all([
    scanGuestConfigs(call, owners),
    guestCoverage(call),
    readStorageDefinitions(call),
    hasCopies ? attemptReading(() => readReplication(call, inventory, undefined)) : withGaps({ jobs: [] }),
  ]);
  const judge = (configs: typeof first.configs): ReadonlyMap<V, VolumeUse> => {
    const useOf = volumeJudge({
      guests: inventory.guests,
      seesAll: seen.coverage === 'complete',
      disks: new Map(configs.map(({ guest, config }) => [guest.vmid, config.disks])),
      replication: replication.coverage === 'complete' ? replication.data?.jobs.map(({ job }) => job) : undefined,
      definitions: definitions.data,
    });
    return new Map(volumes.map((volume) => [volume, useOf(volume)]));
  };
  const places = new Set(
    [...judge(first.configs)].flatMap(([{ node }, { kind }]) => (kind === 'unknown' || kind === 'elsewhere' ? [node] : [])),
  );
  const others = guests.filter((g) => !named.has(g.vmid) && (places.has(undefined) || places.has(g.node)));
  const second = await scanGuestConfigs(call, others.length > MAX_CONFIGS ? [] : others);
  const isCut = others.length > MAX_CONFIGS || first.stoppedAfter !== undefined || second.stoppedAfter !== undefined;
  return withGaps(judge([...first.configs, ...second.configs]), first.gaps, second.gaps, replication, tooMany(isCut));
}

function tooMany(isCut: boolean) {
  return capGaps(isCut, 'orphaned disks', 'too many guests to look for orphaned disks here: check_health check=S11 does');
}
