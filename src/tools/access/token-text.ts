import { formatTime, inSentence, shortList } from '../../answer/units.ts';
import type { TokenAccess } from '../../models/access/token-access.ts';
import type { AreaAccess, ReadAccess } from '../../models/access/token-areas.ts';
import { firstLines } from '../common/first-lines.ts';

/** Formats an expiry date as `never`, or as an absolute and a relative time; undefined if it isn't reported. */
export function expiryText(expires: number | 'never' | undefined, nowMs: number): string | undefined {
  return typeof expires === 'number' ? formatTime(expires, nowMs) : expires;
}

/** Lists the distinct missing privileges for these reads, such as `VM.Audit on /vms`. */
export function missingText(reads: readonly ReadAccess[]): readonly string[] {
  return [
    ...new Set(
      reads.flatMap((r) => {
        const [privilege] = r.read.any;
        return r.held === 'except' ? r.paths.map((path) => `${privilege} on ${path}`) : [`${privilege} on ${r.read.on}`];
      }),
    ),
  ];
}

export const BACKUPS_BY_LOGS =
  "backups are judged by their tasks' logs, which show only deletions made through Proxmox VE; a read-only Backup Server token lists the backups on that server";

/** Maximum number of paths to list; the rest are only counted. */
const NAMED_PATHS = 4;

/** Briefly explains why an area isn't fully visible. Returns undefined if there is nothing to add. */
export function reachText(area: AreaAccess): string | undefined {
  const hasCore = area.reads.some((r) => r.read.kind === 'core');
  const words = area.reads.flatMap((r) => {
    // An optional privilege doesn't decide how much of the area is visible, so it is named.
    const subject = hasCore && r.read.kind !== 'core' ? `${r.read.any[0]} only on` : 'only';
    if (r.held === 'some') return [`${subject} ${pathsText(r.paths)}`];
    if (r.held === 'except') return [`no ${r.read.any[0]} on ${pathsText(r.paths)}`];
    return r.held === 'unknown' && r.why !== undefined ? [r.why] : [];
  });
  if (area.isByLogs) words.push(BACKUPS_BY_LOGS);
  return words.length === 0 ? undefined : [...new Set(words)].join('; ');
}

export function pathsText(paths: readonly string[]): string {
  return shortList(paths, NAMED_PATHS);
}

/** Whether a token can change anything, and what it can't see. */
export function tokenLines(access: TokenAccess) {
  const isCore = ({ reads }: AreaAccess) => reads.some(({ read }) => read.kind === 'core');
  const core = access.areas.filter(isCore);
  const limited = core.filter((a) => a.lacks.length > 0).map((a) => a.area);
  const sees =
    limited.length === 0
      ? `It can see all ${core.length} areas that PVEAuditor covers`
      : `It lacks full read access to ${limited.length} of ${core.length} areas: ${inSentence(limited, 'and', 3)}`;
  const others = access.areas.filter((a) => !isCore(a) && a.sees !== 'all').map((a) => a.area);
  return firstLines(
    [`${access.identity.id} ${writeText(access)}`, sees],
    others.length > 0 && `It would need extra privileges for ${inSentence(others)}`,
    access.areas.some(({ isByLogs }) => isByLogs) && 'It sees backups only through task logs',
  );
}

function writeText(access: TokenAccess): string {
  const changing = access.excess.filter((e) => e.effect === 'write').length;
  if (changing > 0) return `is not read-only: ${changing} of its privileges ${changing === 1 ? 'allows' : 'allow'} changes`;
  return access.holdsAny ? 'is read-only' : 'has no privileges';
}
