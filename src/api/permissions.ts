/** The privileges of a token on each path, and whether they propagate. */
export type Permissions = ReadonlyMap<string, ReadonlyMap<string, boolean>>;

/** Whether the privilege is held on a path, directly or by inheritance. */
export function holds(permissions: Permissions, privilege: string, path: string): boolean {
  const privileges = permissions.get(path);
  if (privileges !== undefined) return privileges.has(privilege);
  const parentPath = path.slice(0, path.lastIndexOf('/')) || '/';
  // The API lists `/` whenever the token has any privilege there, so a missing entry means it has none.
  if (path === '/') return false;
  const parentPrivileges = permissions.get(parentPath);
  if (parentPrivileges === undefined) return holds(permissions, privilege, parentPath);
  const propagates = parentPrivileges.get(privilege);
  return propagates === true;
}
