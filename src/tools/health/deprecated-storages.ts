/**
 * Builds the table `storages`, which the structured output of `get_cluster_overview` keeps for older programs. It lists the
 * unreachable storages, and then the fullest. All its data has been read by the health checks already (`examination.facts`).
 */

import { shareOf } from '../../answer/units.ts';
import type { Examination } from '../../health/run/examine.ts';
import { outlookOf } from '../../health/storage/storage-fullness.ts';
import { writeStopsOf } from '../../health/subject/write-stops.ts';
import { traceDependencies } from '../../models/dependencies/dependencies.ts';
import { stateAndRoom, type WriteStop } from '../../models/storage/write-stop.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';

const MAX_UNREACHABLE = 7;
const MAX_FULLEST = 5;

/** Returns undefined if no storage is known. */
export function deprecatedStorageRows(examination: Examination) {
  const storages = examination.facts.storages.data ?? [];
  const rows = [...unreachableRows(storages), ...fullestRows(storages, examination)];
  return storages.length === 0 ? undefined : rows;
}

function unreachableRows(storages: readonly Storage[]) {
  const inactive = storages.filter(({ state }) => state === 'inactive');
  return [...groupBy(inactive, ({ storage }) => storage)]
    .map(([storage, instances]) => ({ storage, nodes: instances.flatMap(nodesCell), state: 'inactive' }))
    .slice(0, MAX_UNREACHABLE);
}

/** Returns the available storages that have the largest share in use. */
function fullestRows(storages: readonly Storage[], examination: Examination) {
  const writeStops = findWriteStops(examination);
  const forecasts = examination.facts.fillings.data;
  const rows = storages.flatMap((storage) => {
    const { used: usedBytes, total: totalBytes } = storage;
    if (storage.state !== 'available' || totalBytes === undefined || usedBytes === undefined) return [];
    // A storage's forecast of when it will be full also holds its free bytes, if a node has reported them.
    const reportedFreeBytes = outlookOf(storage, forecasts)?.free;
    // A stop of writes can change the state, for example to `unwritable`, which leaves 0 bytes free.
    const { state, free: freeBytes } = stateAndRoom(storage, writeStops, reportedFreeBytes);
    const usedShare = shareOf(usedBytes, totalBytes);
    return [
      { ...storage, nodes: nodesCell(storage), used: usedShare, state, free: freeBytes ?? Math.max(0, totalBytes - usedBytes) },
    ];
  });
  return rows.sort((a, b) => (b.used ?? 0) - (a.used ?? 0)).slice(0, MAX_FULLEST);
}

/**
 * Finds the storages on which a finding stops writes, or may stop them. The finding can be about the pool below a storage, so
 * each node's storages are traced down to what they rest on.
 */
function findWriteStops({ inventory, facts, verdict }: Examination): readonly WriteStop[] {
  return inventory.nodes.flatMap(({ node }) => {
    const pools = {
      zfs: facts.zfsPools.data?.get(node),
      thin: facts.thinPools.data?.get(node),
      groups: facts.volumeGroups.data?.get(node),
    };
    const nodeLayout = { inventory, definitions: facts.definitions.data ?? [], ...pools };
    const dependencies = traceDependencies({ node, storages: 'all' }, nodeLayout);
    return writeStopsOf({ dependencies, nodeLayout }, [...verdict.findings, ...verdict.accepted]);
  });
}

function nodesCell({ shared, nodes }: Storage): readonly string[] {
  return shared ? ['shared'] : nodes;
}
