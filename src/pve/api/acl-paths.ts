/** Tells which guest or node an ACL path belongs to. */

/** Returns `100` for `/vms/100`, and undefined for any path that isn't one guest's. */
export function guestOfPath(path: string): string | undefined {
  return /^\/vms\/(\d+)$/.exec(path)?.[1];
}

/** Returns `pve1` for `/nodes/pve1`, and undefined for any path that isn't one node's. */
export function nodeOfPath(path: string): string | undefined {
  return /^\/nodes\/([^/]+)$/.exec(path)?.[1];
}
