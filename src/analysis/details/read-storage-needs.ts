/** The state of what lies under the storages that are away or nearly full. */

import { type Reading, truncationGaps, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../collections/group-by.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, isOnline, type StorageRow } from '../../pve/inventory/read-inventory.ts';
import { distinctNeeds } from '../../pve/needs/judge-needs.ts';
import type { NeedState } from '../../pve/needs/needs.ts';
import { readNeeds } from '../../pve/needs/read-needs.ts';
import { pickedText, readLinesAbout } from '../../pve/related-lines/read-lines-about.ts';
import type { SilentStorage } from '../../pve/storage/read-space.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';

const MAX_NODES = 3;

export interface AilingStorages {
  /** Inactive, or unreachable from some nodes. */
  readonly away: readonly Storage[];
  readonly full: readonly Storage[];
  readonly silent: readonly SilentStorage[];
  /** The only node to look from. */
  readonly node: string | undefined;
}

/** Sends no request if no storage is in trouble. A storage that is away everywhere is looked at from one node. */
export async function readStorageNeeds(
  call: Call,
  inventory: Inventory,
  { away, full, silent, node }: AilingStorages,
): Promise<Reading<readonly NeedState[]>> {
  // A node that hangs on a storage has few workers left.
  const canBeAsked = (name: string): boolean =>
    (node ?? name) === name && isOnline(inventory.nodes, name) && silent.every((one) => one.node !== name || one.how !== 'hangs');
  const live = { ...inventory, storages: inventory.storages.map((row) => withLiveStatus(row, silent)) };
  const places = [...away, ...full].flatMap(({ storage, nodes, unreachableFrom }) => {
    const from = (unreachableFrom.length > 0 ? unreachableFrom : nodes).find(canBeAsked);
    return from === undefined ? [] : [{ node: from, storage }];
  });
  const byNode = [...groupBy(places, (place) => place.node)];
  const readings = await Promise.all(
    byNode
      .slice(0, MAX_NODES)
      .map(([name, here]) =>
        readNeeds(call, live, { node: name, storages: here.map(({ storage }) => storage), withoutNode: true }),
      ),
  );
  return withGaps(
    distinctNeeds(readings.flatMap(({ data }) => data)),
    ...readings,
    truncationGaps(byNode.length > MAX_NODES, `what the storages lie on was read on only ${MAX_NODES} nodes`),
  );
}

/** What the nodes have logged about the storages that they can't reach, and about the pools, disks and links under those. */
export async function readStorageLines(
  call: Call,
  away: readonly Storage[],
  states: readonly NeedState[],
): Promise<Reading<string | undefined>> {
  const isAway = ({ kind, name }: NeedState): boolean => kind === 'storage' && away.some(({ storage }) => storage === name);
  const nodes = states.filter(isAway).flatMap(({ node }) => node ?? []);
  const servers = away.flatMap(({ shared, place }) => (shared ? (place?.split(':')[0] ?? []) : []));
  const names = [
    ...states.filter((need) => isAway(need) || (need.kind !== 'storage' && need.fault !== undefined)).map(({ name }) => name),
    ...servers,
  ];
  const lines = await readLinesAbout(call, nodes, { names, hardware: away.every(({ shared }) => shared) ? 'network' : 'disk' });
  return withGaps(pickedText(lines.data, call.now()), lines);
}

function withLiveStatus(row: StorageRow, silent: readonly SilentStorage[]): StorageRow {
  const isGone = silent.some(
    ({ node, how, suspects }) => node === row.node && how === 'inactive' && suspects.some((s) => s.storage === row.storage),
  );
  return isGone ? { ...row, status: 'inactive' } : row;
}
