import { attemptReading } from '../../api/attempt.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { coverageOf, type Reading, withGaps } from '../../api/reading.ts';
import { checkArgument } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { createVolumeJudge, type PlacedDisk, type VolumeUse } from '../../models/placement/volume-use.ts';
import type { Call } from '../../pve/api/call.ts';
import { readableGuests, scanGuestConfigs } from '../../pve/guests/config-scan.ts';
import { readReplication } from '../../pve/ha/read-replication.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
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
  // A local disk on another node than its guest's may be a replica, which only the replication jobs can confirm.
  const mayHaveReplicas = volumes.some(({ vmid, node }) => {
    const guestNode = nodeByVmid.get(vmid ?? 0);
    return node !== undefined && guestNode !== undefined && guestNode !== node;
  });
  // First round: the guests that the disks are named after.
  const [ownerScan, guestGaps, definitions, replication] = await Promise.all([
    scanGuestConfigs(call, owners),
    guestCoverage(call),
    readStorageDefinitions(call),
    mayHaveReplicas ? attemptReading(() => readReplication(call, inventory, undefined)) : withGaps({ jobs: [] }),
  ]);
  const findUses = (configs: typeof ownerScan.configs): ReadonlyMap<V, VolumeUse> => {
    const useOf = createVolumeJudge({
      guests: inventory.guests,
      seesAll: coverageOf(guestGaps) === 'complete',
      disks: new Map(configs.map(({ guest, config }) => [guest.vmid, config.disks])),
      replication: coverageOf(replication) === 'complete' ? replication.data?.jobs.map(({ job }) => job) : undefined,
      definitions: definitions.data,
    });
    return new Map(volumes.map((volume) => [volume, useOf(volume)]));
  };
  // Second round: any other guest that could reach a disk for which the first found no use.
  const unexplained = [...findUses(ownerScan.configs)].filter(([, { kind }]) => kind === 'unknown' || kind === 'elsewhere');
  const diskNodes = new Set(unexplained.map(([{ node }]) => node));
  // A disk without a node is on shared storage, where any guest could use it.
  const isAnyOnSharedStorage = diskNodes.has(undefined);
  const otherGuests = guests.filter(({ vmid, node }) => !ownerVmids.has(vmid) && (isAnyOnSharedStorage || diskNodes.has(node)));
  const areTooMany = otherGuests.length > MAX_CONFIGS;
  const otherScan = await scanGuestConfigs(call, areTooMany ? [] : otherGuests);
  const hasStoppedEarly = [ownerScan, otherScan].some(({ stoppedAfter }) => stoppedAfter !== undefined);
  const isCut = areTooMany || hasStoppedEarly;
  return withGaps(
    findUses([...ownerScan.configs, ...otherScan.configs]),
    ownerScan.gaps,
    otherScan.gaps,
    replication,
    tooManyGuestsGaps(isCut),
  );
}

function tooManyGuestsGaps(isCut: boolean) {
  const why = `too many guests to look for orphaned disks here: check_health ${checkArgument(CHECK.orphanedDisks)} does`;
  return capGaps(isCut, 'orphaned disks', why);
}
