import type { Storage, StorageDefinition } from '../../pve/storage/read-storage.ts';

/**
 * Returns why a node can't use a storage referenced by a guest's configuration, or undefined if there is no known problem.
 *
 * @param definitions all of them; a storage missing from this list is treated as not defined
 */
export function whyStorageUnusable(
  storage: string,
  node: string,
  definitions: readonly StorageDefinition[],
  storages: readonly Storage[],
): string | undefined {
  const definition = definitions.find((entry) => entry.storage === storage);
  if (definition === undefined) return 'not defined';
  if (!definition.enabled) return 'disabled';
  if (definition.nodes.length > 0 && !definition.nodes.includes(node)) return `not on ${node}`;
  const nodeStorage = storages.find((entry) => entry.storage === storage && entry.nodes.includes(node));
  return nodeStorage?.state === 'inactive' || nodeStorage?.unreachableFrom.includes(node) === true ? 'not reachable' : undefined;
}
