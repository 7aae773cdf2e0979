/** The privileges of a token on each path, and whether they propagate. */
export type Permissions = ReadonlyMap<string, ReadonlyMap<string, boolean>>;

/** Whether the privilege is held on a path, directly or by inheritance. */
export function holds(permissions: Permissions, privilege: string, path: string): boolean {
  const listed = permissions.get(path);
  if (listed !== undefined) return listed.has(privilege);
  const above = path.slice(0, path.lastIndexOf('/')) || '/';
  // The API lists `/` whenever the token has any privilege there, so a missing entry means it has none.
  if (path === '/') return false;
  const up = permissions.get(above);
  return up === undefined ? holds(permissions, privilege, above) : up.get(privilege) === true;
}
