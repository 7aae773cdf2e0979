/** The volumes of a container that its configuration includes in backups, but that its jobs' `exclude-path` leaves out. */

import { attemptReading, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import type { GuestDisk } from '../guests/guest-disks.ts';
import type { GuestConfig } from '../guests/read-guest-config.ts';
import type { Guest } from '../inventory/read-inventory.ts';
import { jobSelects } from './job-coverage.ts';
import { type BackupJob, readSelections } from './read-jobs.ts';

/** Whether a container has jobs, and each has such a pattern. One job without it is enough to save a volume. */
export function allJobsSkip(jobs: readonly BackupJob[], guest: Guest, applies: (pattern: string) => boolean): boolean {
  const own = guest.type === 'lxc' ? jobs.filter((job) => job.enabled && jobSelects(job, guest) !== false) : [];
  return own.length > 0 && own.every(({ excludedPaths }) => excludedPaths.some(applies));
}

export function withSkippedVolumes(config: GuestConfig, guest: Guest, jobs: readonly BackupJob[]): GuestConfig {
  const isSkipped = (disk: GuestDisk): boolean =>
    isIncludedMount(disk) && allJobsSkip(jobs, guest, (pattern) => skipsAllOf(pattern, disk.mount ?? ''));
  return { ...config, disks: config.disks.map((disk) => (isSkipped(disk) ? { ...disk, backup: false, isSkipped: true } : disk)) };
}

/** Reads the jobs only for a container with such a mount point. A token that can't see them gets the configuration as it is. */
export async function readSkippedVolumes(call: Call, config: GuestConfig, guest: Guest): Promise<Reading<GuestConfig>> {
  if (!config.disks.some(isIncludedMount)) return withGaps(config);
  const { data: jobs = [], ...gaps } = await attemptReading(async () =>
    (await call.rights.has('Sys.Audit', '/')) ? readSelections(call) : withGaps([]),
  );
  return withGaps(withSkippedVolumes(config, guest, jobs), gaps);
}

function isIncludedMount({ kind, backup }: GuestDisk): boolean {
  return kind === 'mount' && backup === true;
}

/** Whether a shell pattern matches a directory, one above it, or all that is in it. Without a leading slash, it matches at any depth. */
function skipsAllOf(pattern: string, directory: string): boolean {
  const glob = pattern.replace(/(?:\/(?:\*\*\/)?\??\*+|\/)$/, '');
  const source = glob.replace(/\*\*\/|\*+|\[[!^]?(?:0-9|a-z|A-Z|\w)+\]|[^\w/]/g, regexOf);
  const path = directory.replace(/^\/?/, '/');
  return new RegExp(`${pattern.startsWith('/') ? '^' : '/'}${source}(?:/|$)`).test(path);
}

function regexOf(token: string): string {
  if (token === '**/') return '(?:.*/)?';
  if (token.startsWith('*')) return '[^/]*';
  if (token === '?') return '[^/]';
  return token.length > 1 ? token.replace('!', '^') : `\\${token}`;
}
