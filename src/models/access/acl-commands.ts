/**
 * Builds the `pveum acl modify` commands that give a token a role. For the role MCPLogView on `/`:
 *
 *     pveum acl modify / --tokens 'mcp@pve!a' --roles MCPLogView
 *     pveum acl modify / --users 'mcp@pve' --roles MCPLogView
 *
 * The second line is there because a privilege-separated token has only what its user (its `owner`) has too. It is left out if the
 * user is known to have the privileges already. A token without separation has just its user's, so it needs only the second.
 */

import { holds } from '../../api/permissions.ts';
import { isAudit } from '../../pve/api/privileges.ts';
import { unique } from '../../util/collections/unique.ts';
import { shellQuoted } from '../../util/words/shell-word.ts';
import { userOf } from '../../util/words/user-id.ts';
import { rolesByPath } from './permission-resolution.ts';
import type { TokenFacts } from './token-areas.ts';

export const AUDITOR = 'PVEAuditor';

/** An ACL path, with the privileges that are needed on it or below it. */
export interface PathNeed {
  readonly path: string;
  readonly privileges: readonly string[] | 'whole role';
}

/** Who an access control entry is for. */
interface Principal {
  readonly type: 'user' | 'token';
  readonly id: string;
  /** The user's groups; empty for a token. */
  readonly groups: readonly string[];
}

interface Commands {
  readonly lines: readonly string[];
  /** Caveats to show with them. */
  readonly notes: readonly string[];
}

export function aclLines(role: string, pathNeeds: readonly PathNeed[], facts: TokenFacts): Commands {
  return concatenate(pathNeeds.map((need) => grantOnPath(role, need, facts)));
}

function concatenate(parts: readonly Commands[]): Commands {
  return { lines: parts.flatMap(({ lines }) => lines), notes: unique(parts.flatMap(({ notes }) => notes)) };
}

/** Grants the role to the token, to its user, or to both. */
function grantOnPath(role: string, { path, privileges }: PathNeed, facts: TokenFacts): Commands {
  const user = userOf(facts.identity);
  const toUser = grantTo({ type: 'user', id: user, groups: facts.owner?.groups ?? [] }, role, path, facts);
  // If the setting is unknown, assume that the token is privilege-separated.
  const isSeparated = facts.owner?.token?.privsep ?? true;
  if (!isSeparated) return toUser;

  const toToken = grantTo({ type: 'token', id: facts.identity, groups: [] }, role, path, facts);
  const needed = privileges === 'whole role' ? [...(facts.roles.get(role) ?? [])] : privileges;
  if (isUserKnownToHold(needed, path, facts)) return toToken;

  const whyUserToo =
    facts.ownerPermissions === undefined
      ? `A privilege-separated token never has more privileges than its user. This token can't read the user's permissions, so run the --users command above as well, unless ${user} already has the role there.`
      : `A privilege-separated token never has more privileges than its user. Run the --users commands above as well; they give ${user} the missing privileges.`;
  return concatenate([toToken, toUser, { lines: [], notes: [whyUserToo] }]);
}

function isUserKnownToHold(privileges: readonly string[], path: string, { ownerPermissions }: TokenFacts): boolean {
  // The list is empty if the role's privileges aren't known.
  if (ownerPermissions === undefined || privileges.length === 0) return false;
  return privileges.every((privilege) => holds(ownerPermissions, privilege, path));
}

function grantTo(principal: Principal, role: string, path: string, facts: TokenFacts): Commands {
  const { roles, caveat } = chooseRoles(principal, role, path, facts);
  return {
    lines: [`pveum acl modify ${path} --${principal.type}s ${shellQuoted(principal.id)} --roles ${roles.join(',')}`],
    notes: caveat === undefined ? [] : [caveat],
  };
}

/** Returns the roles for a new ACL entry. An entry below `/` overrides inherited roles, so they must be granted again. */
function chooseRoles(
  principal: Principal,
  role: string,
  path: string,
  { acl, permissions }: TokenFacts,
): { readonly roles: readonly string[]; readonly caveat?: string } {
  // Below `/`, PVEAuditor is included too, so that the suggested commands can be run in any order.
  const wanted = path === '/' ? [role] : unique([AUDITOR, role]);

  // The ACL can't be read, so the inherited roles are unknown. Warn if they give more than auditing.
  if (acl === undefined) {
    const held = [...(permissions.get(path)?.keys() ?? [])];
    const mayLosePrivileges = path !== '/' && held.some((privilege) => !isAudit(privilege));
    const caveat = `An entry on ${path} replaces inherited roles, so repeat those: "--roles A,B".`;
    return { roles: wanted, caveat: mayLosePrivileges ? caveat : undefined };
  }

  const grants = rolesByPath(acl, principal.id, principal.groups, path);
  const currentRoles = grants.map((grant) => grant.role).sort();
  const hasEntryOnPath = grants.some(({ from, group }) => from === path && group === undefined);
  if (!hasEntryOnPath) {
    const inheritedRoles = currentRoles.filter((name) => name !== 'NoAccess');
    return { roles: unique([...inheritedRoles, ...wanted]) };
  }

  // The new roles add to the existing entry and override nothing, so the extra PVEAuditor is dropped if the entry has it.
  const roles = wanted.filter((name) => name === role || !currentRoles.includes(name));
  const caveat = `NoAccess for ${principal.id} on ${path} must be removed first, because it overrides every other role.`;
  return { roles, caveat: currentRoles.includes('NoAccess') ? caveat : undefined };
}
