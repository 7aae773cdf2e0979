/** Looks up ACL entries by whom they are for. A hoster has thousands, and a review asks about every user and token. */

import type { AclRow } from '../../pve/api/rights.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';

/** Returns the entries for this user or token itself, in their order. */
export function ownEntries(acl: readonly AclRow[], principal: string): readonly AclRow[] {
  return (derive(acl, indexById).get(principal) ?? []).filter(({ type }) => type !== 'group');
}

/** Returns the entries for these groups, group by group. */
export function groupEntries(acl: readonly AclRow[], groups: readonly string[]): readonly AclRow[] {
  return groups.flatMap((group) => derive(acl, indexById).get(group) ?? []).filter(({ type }) => type === 'group');
}

function indexById(acl: readonly AclRow[]): ReadonlyMap<string, readonly AclRow[]> {
  return groupBy(acl, ({ ugid }) => ugid);
}
