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
  const ownerVmids = new Set(volumes.map(({ vmid }) => vmid));
  const owners = guests.filter(({ vmid }) => ownerVmids.has(vmid));
  if (owners.length > MAX_CONFIGS) return withGaps(new Map(), tooManyGuestsGaps(true));
  const nodeByVmid = new Map(inventory.guests.map(({ vmid, node }) => [vmid, node]));
  const mayHaveReplicas = volumes.some(({ vmid = 0, node }) => node !== undefined && (nodeByVmid.get(vmid) ?? node) !== node);
  const [ownerScan, guestGaps, definitions, replication] = await Promise.all([
    scanGuestConfigs(call, owners),
    guestCoverage(call),
    readStorageDefinitions(call),
    mayHaveReplicas ? attemptReading(() => readReplication(call, inventory, undefined)) : withGaps({ jobs: [] }),
  ]);
  const findUses = (configs: typeof ownerScan.configs): ReadonlyMap<V, VolumeUse> => {
    const useOf = volumeJudge({
      guests: inventory.guests,
      seesAll: guestGaps.coverage === 'complete',
      disks: new Map(configs.map(({ guest, config }) => [guest.vmid, config.disks])),
      replication: replication.coverage === 'complete' ? replication.data?.jobs.map(({ job }) => job) : undefined,
      definitions: definitions.data,
    });
    return new Map(volumes.map((volume) => [volume, useOf(volume)]));
  };
  const places = new Set(
    [...findUses(ownerScan.configs)].flatMap(([{ node }, { kind }]) =>
      kind === 'unknown' || kind === 'elsewhere' ? [node] : [],
    ),
  );
  const otherGuests = guests.filter((g) => !ownerVmids.has(g.vmid) && (places.has(undefined) || places.has(g.node)));
  const otherScan = await scanGuestConfigs(call, otherGuests.length > MAX_CONFIGS ? [] : otherGuests);
  const isCut = otherGuests.length > MAX_CONFIGS || ownerScan.stoppedAfter !== undefined || otherScan.stoppedAfter !== undefined;
  return withGaps(
    findUses([...ownerScan.configs, ...otherScan.configs]),
    ownerScan.gaps,
    otherScan.gaps,
    replication,
    tooManyGuestsGaps(isCut),
  );
}

function tooManyGuestsGaps(isCut: boolean) {
  return capGaps(isCut, 'orphaned disks', 'too many guests to look for orphaned disks here: check_health check=S11 does');
}
