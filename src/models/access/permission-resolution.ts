import type { AclRow, HeldPrivileges } from '../../pve/api/rights.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { isTokenId } from '../../util/words/user-id.ts';
import { groupEntries, ownEntries } from './acl-entries.ts';

/**
 * Resolves privileges on an ACL path, following the Proxmox VE rules:
 * - the deepest level with entries for a principal overrides all levels above it
 * - within a level, user entries override group entries
 * - a non-propagating entry applies only to its own path
 * - NoAccess overrides every other role on its level; on a pool, it also overrides the roles on the pool's members
 * - roles on `/pool/P` (including inherited ones) also apply to the pool's members, but propagate no further
 * - a privilege-separated token gets the intersection of its own and its user's privileges; other tokens get the user's
 * - root@pam has every privilege
 */

/** All principals: users (`user@realm`) with their groups, and tokens (`user@realm!token`). */
interface AccessPrincipals {
  /** Each user's groups. A user who isn't in the map has no groups. */
  readonly groupsOf: ReadonlyMap<string, readonly string[]>;
  /** Keyed by full token id. */
  readonly tokens: ReadonlyMap<string, { readonly user: string; readonly privsep: boolean }>;
}

export interface ResolutionInput extends AccessPrincipals {
  readonly acl: readonly AclRow[];
  readonly roles: ReadonlyMap<string, ReadonlySet<string>>;
  /** Maps a member's ACL path (`/vms/100`, `/storage/nas`) to its pools. */
  readonly poolsOf: ReadonlyMap<string, readonly string[]>;
}

/** A role that applies to a principal on a path, and the entry that grants it. */
export interface RoleGrant {
  readonly role: string;
  /** Whether the grant also applies to child paths. */
  readonly propagates: boolean;
  /** Path of the ACL entry that grants the role. */
  readonly from: string;
  /** The group through which the role applies, if any. */
  readonly group: string | undefined;
  /** The pool through which the role applies, if any. */
  readonly pool: string | undefined;
}

export interface Resolution {
  /** Returns the roles that apply to a user or token. A token's roles don't include its owner's, and `root@pam` needs no roles. */
  roles(principal: string, path: string): readonly RoleGrant[];
  /** Effective privileges; the value is true if the privilege also applies below the path. */
  privileges(principal: string, path: string): HeldPrivileges;
}

export const ROOT = 'root@pam';
export const NO_ACCESS = 'NoAccess';
const NOTHING: HeldPrivileges = new Map();

export function createResolution(input: ResolutionInput): Resolution {
  const rootPrivileges: HeldPrivileges = new Map(
    [...(input.roles.get('Administrator') ?? everyPrivilege(input.roles))].map((privilege) => [privilege, true]),
  );

  const rolesWithoutPools = (principal: string, path: string): readonly RoleGrant[] =>
    rolesByPath(input.acl, principal, isTokenId(principal) ? [] : (input.groupsOf.get(principal) ?? []), path);

  function roles(principal: string, path: string): readonly RoleGrant[] {
    const pathGrants = rolesWithoutPools(principal, path);
    if (pathGrants.some((grant) => grant.role === NO_ACCESS)) return pathGrants;
    const grants = [...pathGrants];
    for (const pool of input.poolsOf.get(path) ?? []) {
      for (const grant of rolesWithoutPools(principal, `/pool/${pool}`)) {
        const poolGrant = { ...grant, propagates: false, pool };
        if (grant.role === NO_ACCESS) return [poolGrant];
        if (!grants.some((other) => other.role === grant.role)) grants.push(poolGrant);
      }
    }
    return grants;
  }

  function fromRoles(principal: string, path: string): HeldPrivileges {
    const held = new Map<string, boolean>();
    for (const grant of roles(principal, path)) {
      for (const privilege of input.roles.get(grant.role) ?? []) {
        held.set(privilege, grant.propagates || held.get(privilege) === true);
      }
    }
    return held;
  }

  function privileges(principal: string, path: string): HeldPrivileges {
    if (!isTokenId(principal)) return principal === ROOT ? rootPrivileges : fromRoles(principal, path);
    const token = input.tokens.get(principal);
    if (token === undefined) return NOTHING;
    const userPrivileges = privileges(token.user, path);
    return token.privsep ? intersect(fromRoles(principal, path), userPrivileges) : userPrivileges;
  }

  return { roles, privileges };
}

/** Returns the roles that the entries on a path and above it give to a user or token, without those on pools. */
export function rolesByPath(
  acl: readonly AclRow[],
  principal: string,
  groups: readonly string[],
  path: string,
): readonly RoleGrant[] {
  const entries = derive(acl, indexEntries);
  let current: readonly RoleGrant[] = [];
  for (const level of levelsOf(path)) {
    const rows = entries.get(level);
    if (rows === undefined) continue;
    const grants = grantsAtLevel(rows, principal, groups, level === path);
    if (grants.length > 0) current = grants;
  }
  const noAccess = current.filter((grant) => grant.role === NO_ACCESS);
  return noAccess.length > 0 ? noAccess : current;
}

/** Returns a path and all its ancestors: `/a/b` gives `/`, `/a`, `/a/b`. */
function levelsOf(path: string): readonly string[] {
  const parts = path.split('/').filter((part) => part !== '');
  return ['/', ...parts.map((_, index) => `/${parts.slice(0, index + 1).join('/')}`)];
}

/** Normalises an ACL path; undefined if it is invalid. */
export function normalAclPath(text: string): string | undefined {
  if (!/^\/[A-Za-z0-9._/-]*$/.test(text)) return undefined;
  const parts = text.split('/').filter((part) => part !== '');
  return `/${parts.join('/')}`;
}

function indexEntries(acl: readonly AclRow[]): ReadonlyMap<string, readonly AclRow[]> {
  return groupBy(acl, (row) => normalAclPath(row.path) ?? row.path);
}

/** Returns what one level's entries grant to the principal itself or, failing that, to its groups. */
function grantsAtLevel(
  rows: readonly AclRow[],
  principal: string,
  groups: readonly string[],
  isRequestedPath: boolean,
): readonly RoleGrant[] {
  const directGrants = grantsOf(ownEntries(rows, principal), isRequestedPath);
  if (directGrants.length > 0) return directGrants;
  return grantsOf(groupEntries(rows, groups), isRequestedPath);
}

/** Returns the distinct roles granted by one level's entries. Entries above the requested path count only if they propagate. */
function grantsOf(rows: readonly AclRow[], isRequestedPath: boolean): readonly RoleGrant[] {
  const grants = new Map<string, RoleGrant>();
  for (const row of rows) {
    if (!isRequestedPath && !row.propagate) continue;
    const earlier = grants.get(row.role);
    if (earlier?.propagates === true) continue;
    grants.set(row.role, {
      role: row.role,
      propagates: row.propagate,
      from: row.path,
      group: row.type === 'group' ? row.ugid : undefined,
      pool: undefined,
    });
  }
  return [...grants.values()];
}

function intersect(token: HeldPrivileges, user: HeldPrivileges): HeldPrivileges {
  const held = new Map<string, boolean>();
  for (const [privilege, propagates] of token) {
    const propagatesForUser = user.get(privilege);
    if (propagatesForUser !== undefined) held.set(privilege, propagates && propagatesForUser);
  }
  return held;
}

function everyPrivilege(roles: ReadonlyMap<string, ReadonlySet<string>>): ReadonlySet<string> {
  return new Set([...roles.values()].flatMap((privileges) => [...privileges]));
}
