import { rightsOf } from './rights.ts';
import type { World } from './types.ts';

/** Paths that are always checked, even without an ACL entry. */
const TOP_PATHS = ['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'];

/** The access control data, plus the guests and pools needed to work out the ACL paths of pool members. */
export interface PermissionsWorld extends World {
  readonly guests?: ReadonlyMap<number, unknown>;
  readonly pools?: readonly { readonly poolid: string; readonly storages: readonly string[] }[];
}

/** Privileges by ACL path, each with its propagate flag (0 = applies to that path only). */
export type PermissionsAnswer = Record<string, Record<string, 0 | 1>>;

/**
 * Builds the /access/permissions response for a user or token.
 *
 * Without `path`, it covers the top-level paths, every path with an ACL entry, and pool members. Paths without privileges are
 * omitted, so NoAccess looks the same as a path that wasn't checked. With `path`, it covers only that path, even if there are no
 * privileges on it.
 */
export function permissionsAnswer(world: PermissionsWorld, identity: string, path?: string): PermissionsAnswer {
  const rights = rightsOf(world, identity);
  if (path !== undefined) return { [path]: Object.fromEntries(rights(path)) };
  const answer: PermissionsAnswer = {};
  for (const listed of listedPaths(world)) {
    const held = rights(listed);
    if (held.size > 0) answer[listed] = Object.fromEntries(held);
  }
  return answer;
}

function listedPaths(world: PermissionsWorld): ReadonlySet<string> {
  const paths = new Set(TOP_PATHS);
  for (const entry of world.acl) paths.add(entry.path);
  for (const vmid of world.guests?.keys() ?? []) {
    if (world.poolOf(vmid) !== undefined) paths.add(`/vms/${vmid}`);
  }
  for (const pool of world.pools ?? []) {
    for (const storage of pool.storages) paths.add(`/storage/${storage}`);
  }
  return paths;
}
