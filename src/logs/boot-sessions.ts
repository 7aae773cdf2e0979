/**
 * Splits a journal into boot sessions: each has a boot, a time of normal operation, and perhaps a shutdown.
 *
 * The lines come in buckets of similar ones. `first` and `last` are the times of a bucket's first and last line, and `place`
 * and `lastPlace` are their positions in the journal.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { MINUTE } from '../util/time/durations.ts';
import type { Bucket } from './tally.ts';

export interface BootSession {
  /** Undefined if the journal wasn't read back to the boot. */
  readonly bootedAt: number | undefined;
  readonly all: readonly Bucket[];
  readonly boot: readonly Bucket[];
  /** The lines between the boot and the shutdown. */
  readonly work: readonly Bucket[];
  readonly shutdown: readonly Bucket[];
  /** Whether a shutdown was seen to its end. */
  readonly isShutDown: boolean;
}

const BOOT_ENDS = /^Startup finished in /;
/** How long a boot is assumed to take if systemd doesn't log its end. */
const DEFAULT_BOOT_SECONDS = 3 * MINUTE;
const MAX_BOOT_SECONDS = 15 * MINUTE;
/** For this long after "Startup finished", lines still belong to the boot. */
const BOOT_GRACE_SECONDS = 30;

const SHUTDOWN_BEGINS =
  /^System is (?:rebooting|powering down|halting)|^Stopp(?:ed target (?:multi-user|graphical)|ing (?:pve-guests|PVE guests))/i;
const SHUTDOWN_ENDS =
  /^Reached target (?:(?:shutdown|reboot|poweroff|halt|kexec|final)\.target|(?:System )?(?:Shutdown|Reboot|Power.?Off))|^Shutting down\.|^Journal stopped|^Syncing filesystems/;
/** Guests can take long to stop. */
const MAX_SHUTDOWN_SECONDS = 30 * MINUTE;

/** The oldest session includes its boot if the kernel's banner is among this many first buckets. */
const BANNER_WITHIN_BUCKETS = 5;

/** @param buckets oldest first */
export function bootSessionsIn(buckets: readonly Bucket[]): readonly BootSession[] {
  const sessions = [...groupBy(buckets, ({ boot }) => boot).values()];
  return sessions.map((all, index) => {
    const includesBootStart = index > 0 || all.slice(0, BANNER_WITHIN_BUCKETS).some(isKernelsFirstLine);
    const bootEnd = endOfBoot(all, includesBootStart);
    const isShutDown = endsInShutdown(all);
    const isFollowedByBoot = index < sessions.length - 1;
    const shutdownStart = isFollowedByBoot || isShutDown ? startOfShutdown(all, isShutDown) : all.length;
    return {
      bootedAt: includesBootStart ? all[0].first : undefined,
      all,
      boot: all.slice(0, Math.min(bootEnd, shutdownStart)),
      work: all.slice(bootEnd, shutdownStart),
      shutdown: all.slice(shutdownStart),
      isShutDown,
    };
  });
}

export function isKernelsFirstLine({ template }: Bucket): boolean {
  return template.family === 'kernel' && template.text.startsWith('Linux version ');
}

function systemdSays(pattern: RegExp, { template }: Bucket): boolean {
  return template.family === 'systemd' && pattern.test(template.text);
}

/** The index of the first bucket after the boot. A read can also begin in the middle of one. */
function endOfBoot(all: readonly [Bucket, ...Bucket[]], includesBootStart: boolean): number {
  const start = all[0].first;
  const finished = all.find((bucket) => systemdSays(BOOT_ENDS, bucket) && bucket.first - start < MAX_BOOT_SECONDS);
  if (finished === undefined && !includesBootStart) return 0;
  const end = finished === undefined ? start + DEFAULT_BOOT_SECONDS : finished.first + BOOT_GRACE_SECONDS;
  const firstAfter = all.findIndex(({ first, place }) => first > end && place > (finished?.place ?? Number.NEGATIVE_INFINITY));
  return firstAfter < 0 ? all.length : firstAfter;
}

function endsInShutdown(all: readonly Bucket[]): boolean {
  const ending = all.findLast((bucket) => systemdSays(SHUTDOWN_ENDS, bucket));
  if (ending === undefined) return false;
  // A mere restart of journald logs "Journal stopped" too, so it was no shutdown if the journal starts again or goes on.
  const later = all.filter(({ place }) => place > ending.lastPlace);
  return later.every((bucket) => bucket.first - ending.last < 5 * MINUTE && !systemdSays(/^Journal started/, bucket));
}

/**
 * Returns the index of the shutdown's first bucket, or the length of the list if there is none. A shutdown whose start
 * wasn't logged is taken to be the last minute.
 */
function startOfShutdown(all: readonly Bucket[], isShutDown: boolean): number {
  const end = all.at(-1)?.last ?? 0;
  const announcedAt = all.findIndex(
    (bucket) => end - bucket.first < MAX_SHUTDOWN_SECONDS && systemdSays(SHUTDOWN_BEGINS, bucket),
  );
  if (announcedAt >= 0) return announcedAt;
  return isShutDown ? all.findIndex(({ first }) => end - first < MINUTE) : all.length;
}
