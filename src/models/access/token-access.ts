/**
 * Compares a token's privileges with what this program reads. An area, such as backups, has several reads: kinds of data
 * that each need a privilege. PVEAuditor covers the `core` reads. A privilege is `held` on `all` objects, on all `except`
 * some, on `some` or on `none`.
 */

import { byText } from '../../api/lenient.ts';
import type { Release } from '../../api/release.ts';
import { type Effect, effectOf, isAudit } from '../../pve/api/privileges.ts';
import { type HeldPrivileges, isBelow } from '../../pve/api/rights.ts';
import { unique } from '../../util/collections/unique.ts';
import { tokenNameOf, userOf } from '../../util/words/user-id.ts';
import {
  type Area,
  type AreaAccess,
  areasOf,
  BACKUP_AREA,
  NODE_STATUS,
  type OwnerFacts,
  type ReadAccess,
  type TokenFacts,
  UPDATE_AREA,
} from './token-areas.ts';
import { type Grant, grantsFor } from './token-grants.ts';

/** A privilege that the token holds beyond the `*.Audit` ones. */
export interface Excess {
  readonly privilege: string;
  readonly effect: Effect;
  /** The topmost ACL paths where the token holds the privilege. */
  readonly paths: readonly string[];
  /** What this program can read with the privilege. */
  readonly opens: readonly string[];
  /** False if no tool needs the privilege, or if the risk far outweighs the benefit. */
  readonly justified: boolean;
}

export interface TokenAccess {
  readonly identity: { readonly id: string; readonly user: string; readonly name: string };
  readonly release: Release;
  readonly owner: OwnerFacts | undefined;
  readonly areas: readonly AreaAccess[];
  readonly excess: readonly Excess[];
  /** False if the token has no privilege anywhere. */
  readonly holdsAny: boolean;
  /** Whether the token has any write privilege. Undefined if none was found, but not all privileges were read. */
  readonly canWrite: boolean | undefined;
  /** The commands that would give the token more access. */
  readonly grants: readonly Grant[];
}

/** Assesses what a token can see and which privileges are missing or surplus. Makes no requests. */
export function assessToken(facts: TokenFacts): TokenAccess {
  const areas = areasOf(facts.release).map((area) => areaAccess(area, facts));
  const excess = excessOf(facts.permissions, facts.release);
  const hasWritePrivilege = excess.some((entry) => entry.effect === 'write');
  return {
    identity: { id: facts.identity, user: userOf(facts.identity), name: tokenNameOf(facts.identity) },
    release: facts.release,
    owner: facts.owner,
    areas,
    excess,
    holdsAny: [...facts.permissions.values()].some((held) => held.size > 0),
    canWrite: facts.lacksInherited && !hasWritePrivilege ? undefined : hasWritePrivilege,
    grants: grantsFor(areas, facts),
  };
}

function areaAccess({ area, reads }: Area, facts: TokenFacts): AreaAccess {
  const accesses = reads.map((read): ReadAccess => ({ read, ...facts.reach(read) }));
  const core = accesses.filter((entry) => entry.read.kind === 'core');
  const isIncomplete = (entry: ReadAccess): boolean => entry.held !== 'all' && entry.held !== 'unknown';
  const access: AreaAccess = {
    area,
    sees: combinedReach(core.length === 0 ? accesses : core),
    reads: accesses,
    lacks: core.filter(isIncomplete),
    couldSee: accesses.filter((entry) => entry.read.kind !== 'core' && isIncomplete(entry)),
  };
  // The privilege for a node's status also lists the versions of Proxmox VE's own packages, with their pending updates.
  if (area === UPDATE_AREA && access.sees === 'none' && facts.reach(NODE_STATUS).held !== 'none')
    return { ...access, sees: 'some', isOwnPackagesOnly: true };
  if (area !== BACKUP_AREA || !facts.isBackupListRefused) return access;
  if (facts.isBackupListRefused === 'unknown') return access.sees === 'all' ? { ...access, sees: 'unknown' } : access;
  // The privileges that list backups can also delete them, so they aren't offered.
  return { ...access, sees: 'some', couldSee: [], isByLogs: true };
}

/** Combines the access levels of several reads into one. */
function combinedReach(reads: readonly ReadAccess[]): AreaAccess['sees'] {
  const kinds = new Set(reads.map((entry) => entry.held));
  const [firstKind] = kinds;
  if (firstKind !== undefined && firstKind !== 'except' && kinds.size === 1) return firstKind;
  if (kinds.has('none') || kinds.has('some')) return 'some';
  return kinds.has('except') ? 'all with exceptions' : 'unknown';
}

/** Lists the non-audit privileges, write privileges first, each with the topmost paths where it is held. */
export function excessOf(permissions: ReadonlyMap<string, HeldPrivileges>, release: Release): readonly Excess[] {
  const pathsByPrivilege = new Map<string, string[]>();
  for (const [path, held] of permissions) {
    for (const privilege of held.keys()) {
      if (isAudit(privilege)) continue;
      const paths = pathsByPrivilege.get(privilege) ?? [];
      paths.push(path);
      pathsByPrivilege.set(privilege, paths);
    }
  }
  const reads = areasOf(release).flatMap((area) => area.reads);
  const excess = [...pathsByPrivilege].map(([privilege, paths]): Excess => {
    const enabledReads = reads.filter((read) => read.kind !== 'core' && read.any.some((candidate) => candidate === privilege));
    return {
      privilege,
      effect: effectOf(privilege),
      paths: topmost(paths, privilege, permissions),
      opens: unique(enabledReads.map((read) => read.opens)),
      justified: enabledReads.some((read) => read.kind === 'optional'),
    };
  });
  const rank: Readonly<Record<Effect, number>> = { write: 0, use: 1, read: 2 };
  return excess.sort((a, b) => rank[a.effect] - rank[b.effect] || byText(a.privilege, b.privilege));
}

/** Omits paths that only inherit the privilege from a parent path. */
function topmost(
  paths: readonly string[],
  privilege: string,
  permissions: ReadonlyMap<string, HeldPrivileges>,
): readonly string[] {
  const propagates = (path: string): boolean => permissions.get(path)?.get(privilege) === true;
  return paths.filter((path) => !paths.some((above) => isBelow(path, above) && propagates(above))).sort(byText);
}
