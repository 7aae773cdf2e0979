/**
 * Words what an API token can and can't read. An *area*, such as backups, consists of *reads*.
 * - A read needs `any` one of its privileges `on` a path. It is `core` if the PVEAuditor role allows it.
 * - `held` says where the token has that privilege: `some` means only on `paths`, and `except` everywhere but there.
 */

import { priorityOf } from '../../answer/priority.ts';
import { formatTime, inSentence, shortList } from '../../answer/units.ts';
import type { TokenAccess } from '../../models/access/token-access.ts';
import type { AreaAccess, ReadAccess } from '../../models/access/token-areas.ts';
import { unique } from '../../util/collections/unique.ts';
import { opening } from '../common/first-lines.ts';

/** Formats an expiry date as `never`, or as an absolute and a relative time; undefined if it isn't reported. */
export function expiryText(expires: number | 'never' | undefined, nowMs: number): string | undefined {
  return typeof expires === 'number' ? formatTime(expires, nowMs) : expires;
}

/** Lists the distinct missing privileges for these reads, such as `VM.Audit on /vms`. */
export function missingText(reads: readonly ReadAccess[]): readonly string[] {
  const texts = reads.flatMap(({ read, held, paths }) => {
    const [privilege] = read.any;
    const missingOn = held === 'except' ? paths : [read.on];
    return missingOn.map((path) => `${privilege} on ${path}`);
  });
  return unique(texts);
}

export const BACKUPS_BY_LOGS =
  "backups are judged by their tasks' logs, which show only deletions made through Proxmox VE; a read-only Backup Server token lists the backups on that server";

/** Maximum number of paths to list; the rest are only counted. */
const MAX_NAMED_PATHS = 4;

/** Briefly explains why an area isn't fully visible. Returns undefined if there is nothing to add. */
export function reachText(area: AreaAccess): string | undefined {
  const hasCore = area.reads.some((access) => access.read.kind === 'core');
  const words = area.reads.flatMap((access) => {
    const [privilege] = access.read.any;
    // Name the privilege if it is optional, because a bare "only" would suggest that the whole area is limited.
    const isOptional = hasCore && access.read.kind !== 'core';
    const prefix = isOptional ? `${privilege} only on` : 'only';
    if (access.held === 'some') return [`${prefix} ${pathsText(access.paths)}`];
    if (access.held === 'except') return [`no ${privilege} on ${pathsText(access.paths)}`];
    return access.held === 'unknown' && access.why !== undefined ? [access.why] : [];
  });
  if (area.isByLogs) words.push(BACKUPS_BY_LOGS);
  if (area.isOwnPackagesOnly) words.push("only Proxmox VE's own packages");
  return words.length === 0 ? undefined : unique(words).join('; ');
}

export function pathsText(paths: readonly string[]): string {
  return shortList(paths, MAX_NAMED_PATHS);
}

/** Returns the first lines of check_token_access: whether the token can change anything, and what it can't see. */
export function tokenLines(access: TokenAccess) {
  const isCore = ({ reads }: AreaAccess) => reads.some(({ read }) => read.kind === 'core');
  const coreAreas = access.areas.filter(isCore);
  const limitedAreas = coreAreas.filter((area) => area.lacks.length > 0).map((area) => area.area);
  const subject = coreAreas.some(({ sees }) => sees === 'unknown') ? 'As far as could be checked, it' : 'It';
  const visibility =
    limitedAreas.length === 0
      ? `${subject} can read everything that the PVEAuditor role can`
      : `It lacks full read access to ${limitedAreas.length} of ${coreAreas.length} areas: ${inSentence(limitedAreas, 'and', 3)}`;
  const optionalAreas = access.areas
    .filter((area) => !isCore(area) && area.sees !== 'all')
    .map(({ area, isOwnPackagesOnly }) => (isOwnPackagesOnly ? 'the full list of updates' : area));
  const lines = opening(
    [`${access.identity.id} ${writeText(access)}`, visibility],
    [
      optionalAreas.length > 0 && `The token would need extra privileges for ${inSentence(optionalAreas)}`,
      access.areas.some(({ isByLogs }) => isByLogs) && 'It sees backups only through task logs',
    ],
  );
  return { ...lines, priority: priorityOf({ warning: [!access.holdsAny, countWritePrivileges(access), limitedAreas.length] }) };
}

function countWritePrivileges({ excess }: TokenAccess): number {
  return excess.filter(({ effect }) => effect === 'write').length;
}

function writeText(access: TokenAccess): string {
  const writeCount = countWritePrivileges(access);
  if (writeCount > 0) return `is not read-only: ${writeCount} of its privileges ${writeCount === 1 ? 'allows' : 'allow'} changes`;
  if (access.canWrite === undefined) return "may not be read-only: some of its privileges weren't read";
  return access.holdsAny ? 'is read-only' : 'has no privileges';
}
