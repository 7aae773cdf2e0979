/**
 * Works out why the token is refused data that an earlier report (`before`) could read. There are two cases:
 *
 *     the token's permissions no longer meet a requirement   it has lost a privilege, such as `VM.Audit on /vms`
 *     they show no such loss, yet an endpoint refuses it     Proxmox has become stricter
 *
 * A run's `missingPrivileges` are the requirements for which it was denied data.
 */

import { requirementText } from '../../api/requirement.ts';
import type { GapReason } from '../../findings/health-run.ts';
import type { CurrentRun, SavedRun } from '../runs.ts';
import { hadPrivilege, permissionsMeet } from './run-visibility.ts';

interface AccessChange {
  /** The endpoints that answered then, and refuse the token now. */
  readonly newlyRefused: readonly string[];
  readonly isProxmoxStricter: boolean;
  readonly lostPrivileges: readonly string[];
  /** Whether data that is missing for this reason counts as lost. */
  isLoss(reason: GapReason): boolean;
}

export function compareAccess(before: SavedRun, now: CurrentRun): AccessChange {
  const newlyRefused = (now.refusedEndpoints ?? []).filter((path) => before.permittedEndpoints?.includes(path));
  const isProxmoxStricter = newlyRefused.length > 0 && !wasPrivilegeRevoked(before, now);
  const newlyDenied = (now.missingPrivileges ?? []).filter((needs) => hadPrivilege(before, needs)).map(requirementText);
  return {
    newlyRefused,
    isProxmoxStricter,
    // If Proxmox has become stricter, a new denial isn't a privilege that the token has lost.
    lostPrivileges: [...(isProxmoxStricter ? [] : newlyDenied), ...findLostPools(before, now)],
    // Any missing data is a loss, unless it needs a privilege that the token didn't have, and Proxmox is no stricter.
    isLoss: ({ needs }) => needs === undefined || isProxmoxStricter || hadPrivilege(before, needs),
  };
}

/** Returns the privileges that the earlier run was denied, and that the token has today. */
export function findRegainedPrivileges(before: SavedRun, now: CurrentRun): readonly string[] {
  return (before.missingPrivileges ?? []).filter((needs) => hadPrivilege(now, needs)).map(requirementText);
}

/**
 * Returns, say, `VM.Audit on /pool/lab` for each pool on which the token has lost that privilege. No request is refused for that:
 * the pool's guests just vanish from the lists. A single guest's path doesn't count, because it also goes when the guest is
 * removed.
 */
function findLostPools(before: SavedRun, now: CurrentRun): readonly string[] {
  if (now.permissions === undefined) return [];
  const poolPaths = [...(before.permissions?.keys() ?? [])].filter((path) => path.startsWith('/pool/'));
  const requirements = poolPaths.map((path) => ({ privilege: 'VM.Audit', path }));
  return requirements.filter((needs) => permissionsMeet(before, needs) && !permissionsMeet(now, needs)).map(requirementText);
}

function wasPrivilegeRevoked(before: SavedRun, now: CurrentRun): boolean {
  return (now.missingPrivileges ?? []).some((needs) => !permissionsMeet(now, needs) && permissionsMeet(before, needs));
}
