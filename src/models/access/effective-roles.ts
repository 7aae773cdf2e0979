import type { AclRow } from '../../pve/api/rights.ts';
import { levelsOf, NO_ACCESS } from './permission-resolution.ts';

/** Who an access control entry is for. */
export interface Principal {
  readonly type: 'user' | 'token';
  readonly id: string;
  /** The user's groups; empty for a token. */
  readonly groups: readonly string[];
}

/** The roles that apply to a principal on a path, and where they come from. */
export interface EffectiveRoles {
  readonly roles: readonly string[];
  /**
   * True if the user or token already has an ACL entry on this exact path. A new entry would then add to its roles rather than
   * replace them.
   */
  readonly own: boolean;
}

/**
 * Resolves a principal's roles on a path. The deepest level with matching entries overrides everything above it, and within a
 * level, user entries override group entries. Ignores roles on pools.
 */
export function effectiveRoles(acl: readonly AclRow[], principal: Principal, path: string): EffectiveRoles {
  let effective: EffectiveRoles = { roles: [], own: false };
  for (const level of levelsOf(path)) {
    const entries = acl.filter((row) => row.path === level && (row.propagate || level === path));
    const direct = rolesOf(entries.filter((row) => row.type === principal.type && row.ugid === principal.id));
    if (direct.length > 0) {
      effective = { roles: direct, own: level === path };
      continue;
    }
    const byGroup = rolesOf(entries.filter((row) => row.type === 'group' && principal.groups.includes(row.ugid)));
    if (byGroup.length > 0) effective = { roles: byGroup, own: false };
  }
  return effective;
}

function rolesOf(rows: readonly AclRow[]): readonly string[] {
  const roles = [...new Set(rows.map((row) => row.role))].sort();
  // NoAccess overrides any other role assigned on the same ACL path.
  return roles.includes(NO_ACCESS) ? [NO_ACCESS] : roles;
}
