import type { StorageDefinition } from '../../pve/storage/read-storage.ts';

/** Returns why a node can't use a storage, or undefined if there is no known problem. */
export function whyStorageUnusable(
  { enabled, nodes = [] }: Partial<StorageDefinition>,
  node: string,
  isInactive = false,
): string | undefined {
  if (enabled === false) return 'disabled';
  if (nodes.length > 0 && !nodes.includes(node)) return `not on ${node}`;
  return isInactive ? 'not reachable' : undefined;
}
