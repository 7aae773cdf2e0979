import { formatTime, shortList } from '../../answer/units.ts';
import type { TokenAccess } from '../../models/access/token-access.ts';
import type { AreaAccess, ReadAccess } from '../../models/access/token-areas.ts';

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
  "backups are judged by their tasks' logs, which can't reveal a deleted backup; a read-only Backup Server token shows those on that server";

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

/** A one-line summary of a token's access. */
export function tokenHeadline(access: TokenAccess): string {
  const isCore = ({ reads }: AreaAccess) => reads.some(({ read }) => read.kind === 'core');
  const core = access.areas.filter(isCore);
  const whole = core.filter((a) => a.lacks.length === 0).length;
  const sees =
    whole === core.length
      ? `can see all ${core.length} areas that PVEAuditor covers`
      : `has full read access to ${whole} of the ${core.length} areas that PVEAuditor covers`;
  const others = access.areas.filter((a) => !isCore(a) && a.sees !== 'all').map((a) => a.area);
  const more = others.length === 0 ? '' : ` (${others.join(' and ')} need extra privileges)`;
  const byLogs = access.areas.some(({ isByLogs }) => isByLogs) ? ', but backups only through task logs' : '';
  return `${access.identity.id} ${sees}${more}${byLogs}; ${writeText(access)}`;
}

/** Describes whether the token's privileges allow changes. */
function writeText(access: TokenAccess): string {
  const changing = access.excess.filter((e) => e.effect === 'write');
  if (changing.length > 0) return `${changing.length} of its privileges ${changing.length === 1 ? 'allows' : 'allow'} changes`;
  if (access.excess.length > 0) return "it can't write";
  return access.holdsAny ? "it holds only audit privileges and can't write" : 'it has no privileges';
}

/** What Sys.Syslog shows, and to whom, for someone who has granted it or is about to. */
export const JOURNAL_NOTICE =
  "With it, answers quote unusual lines of the nodes' journals, from the kernel and a fixed list of system services. They can name " +
  'users, addresses and files, and go to your assistant and its AI provider. Over HTTP, a caller with a list of toolsets gets ' +
  'them only with logs. The report and its mail never quote them.';
