/** Chooses the node through which a storage is read, or says why there is none. */

import { inSentence } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { suggestCall } from '../../util/words/phrase.ts';

export interface StorageLocation {
  readonly node: string;
  readonly storage: Storage;
}

export async function seesStorage(call: Call, id: string): Promise<boolean> {
  // Either privilege lets the token see the storage.
  return (
    (await call.rights.has('Datastore.Audit', `/storage/${id}`)) || call.rights.has('Datastore.AllocateSpace', `/storage/${id}`)
  );
}

/**
 * Picks the node to query: the requested node, or else the first online node that can reach the storage.
 *
 * @param candidates the storages called `id`: one if it is shared, otherwise one per node
 * @param isVisible true if the token would see the storage, should it exist
 */
export function locateStorage(
  inventory: Inventory,
  candidates: readonly Storage[],
  id: string,
  requestedNode: string | undefined,
  isVisible: boolean,
): StorageLocation {
  if (candidates.length === 0) {
    if (!isVisible)
      throw new ApiError('forbidden', `Storage ${id} does not exist, or this token can't see it.`, {
        needs: { privilege: 'Datastore.Audit', path: `/storage/${id}` },
      });
    throw noSuch(
      'storage',
      id,
      inventory.storages.map((entry) => entry.storage),
    );
  }
  if (requestedNode !== undefined) {
    requireOnlineNode(inventory, requestedNode);
    const storage = candidates.find((entry) => entry.nodes.includes(requestedNode));
    if (storage === undefined) {
      throw new ApiError('not-found', `Storage ${id} is not on node ${requestedNode}.`, {
        hint: `Use a node that has it: ${candidates.flatMap((entry) => entry.nodes).join(', ')}.`,
      });
    }
    requireAvailable(storage, id, requestedNode);
    return { node: requestedNode, storage };
  }
  for (const storage of candidates) {
    if (storage.state === 'disabled' || storage.state === 'inactive') continue;
    const onlineNode = storage.nodes.find((node) => !storage.unreachableFrom.includes(node) && isOnline(inventory.nodes, node));
    if (onlineNode !== undefined) return { node: onlineNode, storage };
  }
  // No node can read the storage. If its state explains that, `requireAvailable` throws the more specific error.
  const [first] = candidates;
  if (first !== undefined) {
    // Name only the nodes that reported a failure. We don't know whether offline nodes can reach the storage.
    const nodes = first.state === 'inactive' ? first.nodes.filter((node) => isOnline(inventory.nodes, node)) : first.nodes;
    requireAvailable(first, id, inSentence(nodes, 'or'));
  }
  throw new ApiError('node-unreachable', `No online node has storage ${id}.`);
}

function requireAvailable(storage: Storage, id: string, where: string): void {
  if (storage.state === 'available') return;
  const text = {
    disabled: `Storage ${id} is disabled in the configuration; its content can't be read.`,
    inactive: `Storage ${id} is enabled but not reachable from ${where}; its content can't be read right now.`,
    unknown: `Storage ${id} belongs to an offline node (${where}), or its state is hidden from this token; its content wasn't read.`,
  }[storage.state];
  const kind = { disabled: 'not-configured', inactive: 'unreachable', unknown: 'node-unreachable' } as const;
  throw new ApiError(kind[storage.state], text, {
    hint: suggestCall('list_storage', 'shows the state of all storages.'),
  });
}
