import { groupBy } from '../../api/group-by.ts';
import { byText } from '../../api/lenient.ts';
import type { Problem } from '../../api/reading.ts';
import { phrase, variable } from '../../api/words.ts';
import { type Inventory, onlineNodes, queryableStorages, type StorageRow } from '../../pve/inventory/read-inventory.ts';

export interface StorageLocation {
  readonly node: string;
  readonly storage: string;
  readonly plugin: string | undefined;
  readonly shared: boolean;
}

/**
 * The storages most likely to hold the newest backup come first: backup servers, then shared storages, then local storages on the
 * guest's node.
 */
const PLUGIN_RANK: Readonly<Record<string, number>> = { pbs: 0 };

/**
 * Lists the storages that may hold a guest's backups: shared storages and those on its node. `everywhere` adds the other nodes'
 * local storages, in case the guest used to run there.
 */
export function backupLocations(
  inventory: Inventory,
  home: string,
  everywhere: boolean,
): { readonly places: readonly StorageLocation[]; readonly unreachable: readonly Problem[] } {
  const online = new Set(onlineNodes(inventory));
  const askable = new Set(queryableStorages(inventory));
  const candidates = inventory.storages.filter(
    (s) => s.content.includes('backup') && (s.shared || s.node === home || everywhere),
  );
  const groups = groupBy(candidates, (row) => (row.shared ? row.storage : `${row.storage}\n${row.node}`));
  const places: (StorageLocation & { readonly rank: number })[] = [];
  const unreachable: Problem[] = [];
  for (const rows of groups.values()) {
    const usable = rows.filter((r) => askable.has(r));
    const row = usable.find((r) => r.node === home) ?? usable[0];
    if (row === undefined) {
      unreachable.push(...unreachableStorage(rows, home, online));
      continue;
    }
    const { node, storage, plugin, shared } = row;
    places.push({ node, storage, plugin, shared, rank: PLUGIN_RANK[plugin ?? ''] ?? (shared ? 1 : node === home ? 2 : 3) });
  }
  places.sort((a, b) => a.rank - b.rank || byText(a.storage, b.storage) || byText(a.node, b.node));
  return { places, unreachable };
}

function unreachableStorage(rows: readonly StorageRow[], home: string, online: ReadonlySet<string>): readonly Problem[] {
  const row = rows.find((r) => r.node === home) ?? rows[0];
  if (row === undefined) return [];
  const { node, storage, shared } = row;
  const down = !shared && !online.has(node);
  return [
    {
      where: shared ? { storage } : { node, storage },
      kind: down ? 'node-unreachable' : 'unreachable',
      message: down
        ? phrase`${variable('node', node)} is offline, so the backups stored on it can't be listed.`
        : "The storage is not active, so its backups can't be listed.",
    },
  ];
}
