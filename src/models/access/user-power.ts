/**
 * Says how powerful a user or token is, as a *level* from `has admin rights` down to `read-only`, and whether a user seems to
 * exist only to own tokens.
 *
 * With the role Administrator on `/`, the level is `has admin rights`. With the same role on `/pool/prod`, it is only `can make
 * changes`. A `Resolution` works out a user's or token's privileges on a path from the ACL.
 */

import { least } from 'd3-array';
import type { AccessToken, AccessUser } from '../../pve/access/read-access.ts';
import { unique } from '../../util/collections/unique.ts';
import { isRelevant, LEVEL_RANK, type Level, levelOf } from './access-verbs.ts';
import { groupEntries, ownEntries } from './acl-entries.ts';
import type { AccessFacts } from './holders.ts';
import { type Resolution, ROOT } from './permission-resolution.ts';
import { enabledFactorsOf } from './second-factors.ts';

/**
 * Returns the ACL paths to check for a user or token: `/`, plus every path with an entry for the user, their groups or the token.
 */
export function pathsToCheck({ acl }: AccessFacts, user: AccessUser, token?: AccessToken): readonly string[] {
  const tokenEntries = token === undefined ? [] : ownEntries(acl, token.id);
  const entries = [...ownEntries(acl, user.user), ...groupEntries(acl, user.groups), ...tokenEntries];
  return unique(['/', ...entries.map((row) => row.path)]);
}

/**
 * Paths on which administrator privileges amount to full control. Anyone who can grant permissions, open a node shell or modify
 * users can obtain every other privilege.
 */
const FULL_CONTROL_PATHS = /^\/(?:$|access(?:\/|$)|nodes(?:\/|$))/;

/**
 * Returns the highest access level on any path. Outside FULL_CONTROL_PATHS, for example on a pool, `has admin rights` is downgraded
 * to `can make changes`.
 */
export function highestLevel(
  facts: AccessFacts,
  resolution: Resolution,
  user: AccessUser,
  token?: AccessToken,
): Level | undefined {
  const levels = pathsToCheck(facts, user, token).flatMap((path) => {
    const level = levelOf(relevantPrivileges(resolution, token?.id ?? user.user, path));
    const isLimitedAdmin = level === 'has admin rights' && !FULL_CONTROL_PATHS.test(path);
    return isLimitedAdmin ? 'can make changes' : (level ?? []);
  });
  return least(levels, (level) => LEVEL_RANK[level]);
}

export function relevantPrivileges(resolution: Resolution, id: string, path: string): readonly string[] {
  return [...resolution.privileges(id, path).keys()].filter((privilege) => isRelevant(privilege, path));
}

/**
 * Whether the user seems to exist only to own tokens, as the guides of Terraform and of monitoring tools recommend. The API
 * doesn't show whether a user has a password, so any sign of a person counts against it: a name, an address or a second
 * factor.
 */
export function isServiceUser(facts: AccessFacts, resolution: Resolution, user: AccessUser): boolean {
  if (user.user === ROOT || user.name !== undefined || user.hasEmail === true) return false;
  // The users of any other realm come from a directory or an identity provider, where they have a login.
  if (user.realm !== 'pve' && user.realm !== 'pam') return false;
  const hasSecondFactor = user.legacyKeys || enabledFactorsOf(facts.tfa ?? [], user).length > 0;
  if (hasSecondFactor) return false;
  // Some token must be as powerful as the user, because privileges that no token has can only be used by logging in.
  const level = highestLevel(facts, resolution, user);
  return user.tokens.some((token) => highestLevel(facts, resolution, user, token) === level);
}
