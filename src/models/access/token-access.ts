import { byText } from '../../api/lenient.ts';
import type { Release } from '../../api/release.ts';
import { type Effect, effectOf, isAudit } from '../../pve/api/privileges.ts';
import { type HeldPrivileges, isBelow } from '../../pve/api/rights.ts';
import {
  type Area,
  type AreaAccess,
  areasOf,
  BACKUP_AREA,
  type OwnerFacts,
  type ReadAccess,
  type TokenFacts,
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
  /** True if the token has any write privilege. */
  readonly canWrite: boolean;
  readonly grants: readonly Grant[];
}

/** Assesses what a token can see and which privileges are missing or surplus. Makes no requests. */
export function assessToken(facts: TokenFacts): TokenAccess {
  const [user = facts.identity, name = ''] = facts.identity.split('!');
  const areas = areasOf(facts.release).map((area) => areaAccess(area, facts));
  const excess = excessOf(facts.permissions, facts.release);
  return {
    identity: { id: facts.identity, user, name },
    release: facts.release,
    owner: facts.owner,
    areas,
    excess,
    holdsAny: [...facts.permissions.values()].some((held) => held.size > 0),
    canWrite: excess.some((e) => e.effect === 'write'),
    grants: grantsFor(areas, facts),
  };
}

function areaAccess({ area, reads }: Area, facts: TokenFacts): AreaAccess {
  const all = reads.map((read): ReadAccess => ({ read, ...facts.reach(read) }));
  const core = all.filter((r) => r.read.kind === 'core');
  const incomplete = (r: ReadAccess): boolean => r.held !== 'all' && r.held !== 'unknown';
  const access: AreaAccess = {
    area,
    sees: combinedReach(core.length === 0 ? all : core),
    reads: all,
    lacks: core.filter(incomplete),
    couldSee: all.filter((r) => r.read.kind !== 'core' && incomplete(r)),
  };
  if (area !== BACKUP_AREA || facts.isBackupListRefused !== true) return access;
  // The privileges that list backups can also delete them, so they aren't offered.
  return { ...access, sees: 'some', couldSee: [], isByLogs: true };
}

/** Combines the access levels of several reads into one. */
function combinedReach(reads: readonly ReadAccess[]): AreaAccess['sees'] {
  const kinds = new Set(reads.map((r) => r.held));
  const [only] = kinds;
  if (only !== undefined && only !== 'except' && kinds.size === 1) return only;
  if (kinds.has('none') || kinds.has('some')) return 'some';
  return kinds.has('except') ? 'all with exceptions' : 'unknown';
}

/** Lists the non-audit privileges, write privileges first, each with the topmost paths where it is held. */
export function excessOf(permissions: ReadonlyMap<string, HeldPrivileges>, release: Release): readonly Excess[] {
  const where = new Map<string, string[]>();
  for (const [path, held] of permissions) {
    for (const privilege of held.keys()) {
      if (isAudit(privilege)) continue;
      const paths = where.get(privilege) ?? [];
      paths.push(path);
      where.set(privilege, paths);
    }
  }
  const reads = areasOf(release).flatMap((area) => area.reads);
  const found = [...where].map(([privilege, paths]): Excess => {
    const opened = reads.filter((r) => r.kind !== 'core' && r.any.some((p) => p === privilege));
    return {
      privilege,
      effect: effectOf(privilege),
      paths: topmost(paths, privilege, permissions),
      opens: [...new Set(opened.map((r) => r.opens))],
      justified: opened.some((r) => r.kind === 'optional'),
    };
  });
  const rank: Readonly<Record<Effect, number>> = { write: 0, use: 1, read: 2 };
  return found.sort((a, b) => rank[a.effect] - rank[b.effect] || byText(a.privilege, b.privilege));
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
