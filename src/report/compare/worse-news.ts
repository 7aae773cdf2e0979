/**
 * Finds the bad news that an open alarm would swallow, because neither its severity nor its cause is new:
 *
 *     Monday     local-lvm is at 96%, which is critical    announced
 *     Tuesday    it is full                                announced as worse
 *     Wednesday  VM 100 pauses, because it is full         announced as new
 *     Thursday   it is at 97%                              no message
 *     Friday     it is full again                          no message
 *
 * Tuesday's report saves a key, such as `PVE-S03 pve1/local-lvm stops all writes`, in `SavedRun.announcedKeys`. The key stays
 * for as long as the alarm is critical.
 */

import { CHECK } from '../../findings/check-ids.ts';
import { type CurrentFinding, objectKey, type SavedFinding } from '../../findings/health-run.ts';
import { SPACE_CHECKS } from '../../findings/space-checks.ts';
import type { CarriedFinding, SavedRun } from '../runs.ts';
import { wasNeverAnnounced } from './announced.ts';
import type { PairedRuns } from './paired-runs.ts';
import { visibilityOf } from './run-visibility.ts';

/** The checks that find a guest paused, hung or down. Others, such as "VM can't start", only predict that. */
const GUEST_DOWN_CHECKS: ReadonlySet<string> = new Set([
  CHECK.vmHalted,
  CHECK.guestDownDespiteStart,
  CHECK.qemuNotResponding,
  CHECK.guestOsNotResponding,
]);

/** Which writes fail on something that is full, the worst first. With `some`, those of root or to reserved disks still work. */
const EXTENTS = ['all', 'some'] as const;
type Extent = (typeof EXTENTS)[number];

/** Returns undefined unless the finding is an alarm about something that is full. */
function extentOf({ check, severity, stopsWrites }: CurrentFinding): Extent | undefined {
  if (!SPACE_CHECKS.has(check) || severity === 'info') return undefined;
  return EXTENTS.find((extent) => extent === stopsWrites);
}

/** Returns undefined if the reader hasn't been told that the finding's object is full. */
function announcedExtentOf(old: SavedFinding | undefined, before: SavedRun | undefined): Extent | undefined {
  return old && EXTENTS.find((extent) => before?.announcedKeys?.includes(keyOf(old, extent)));
}

function keyOf(finding: SavedFinding, extent: Extent): string {
  return `${objectKey(finding)} stops ${extent} writes`;
}

/** Whether an open alarm's object is full today, and the reader doesn't know that yet. */
export function hasBecomeFull(finding: CurrentFinding, old: CarriedFinding, { before, isSameRelease }: PairedRuns): boolean {
  const extent = extentOf(finding);
  if (extent === undefined) return false;
  const announcedExtent = announcedExtentOf(old, before);
  if (announcedExtent !== undefined) return announcedExtent === 'some' && extent === 'all';
  // Releases up to 0.15.0 saved no such keys. If the alarm had today's title, such as "Storage full", it was full already.
  if (old.title === finding.title) return false;
  // Another release may have had no title for that state. So after an upgrade, it is news only if all writes fail.
  return isSameRelease || extent === 'all';
}

/**
 * Whether something that was announced as full, and was only nearly full in the last run, is full again.
 *
 * Limit: if its acceptance expires or is removed on that very day, that isn't announced either.
 */
export function isFullAgain(finding: CurrentFinding, old: CarriedFinding, { before }: PairedRuns): boolean {
  return extentOf(finding) !== undefined && announcedExtentOf(old, before) !== undefined && old.title !== finding.title;
}

/**
 * Returns the key to save for a finding whose object is full, or was announced as full while the alarm was critical.
 *
 * @param old the same finding in the earlier run
 */
export function keyIfKnownFull(
  finding: CurrentFinding,
  old: SavedFinding | undefined,
  before: SavedRun | undefined,
): string | undefined {
  const earlierExtent = finding.severity === 'critical' ? announcedExtentOf(old, before) : undefined;
  const worstExtent = EXTENTS.find((extent) => extent === extentOf(finding) || extent === earlierExtent);
  return worstExtent && keyOf(finding, worstExtent);
}

/**
 * Whether a report has seen a disk back in its pool, and keeps the disk's alarm open only to wait for a resilver or a scrub.
 *
 * Limit: a cache disk or a spare that fails again leaves its pool ONLINE, and its warning isn't repeated.
 */
export function wasSeenBackInPool(old: CarriedFinding, before: SavedRun): boolean {
  if (old.check !== CHECK.zfsPoolUnhealthy) return false;
  // While a pool is suspended, the disk `sdb3` has the fault `SUSPENDED sdb3`.
  const diskOf = ({ fault }: SavedFinding): string | undefined => fault?.split(' ').at(-1);
  const wasOut = before.findings.some((other) => objectKey(other) === objectKey(old) && diskOf(other) === diskOf(old));
  if (wasOut) return false;
  const wasPoolRead = visibilityOf(before).wouldFind(old, old.node);
  return wasPoolRead || before.announcedKeys?.includes(backInPoolKey(old)) === true;
}

/** The key by which later reports know that the disk was back, even if they can't read its pool. */
export function backInPoolKey(old: CarriedFinding): string {
  return `${objectKey(old)} ${old.fault} was back`;
}

/** Whether an alarm that the reader knows has worse news at the same severity. Nothing holds that news back. */
export function hasWorseNews(finding: CurrentFinding, old: CarriedFinding | undefined, runs: PairedRuns): boolean {
  if (old === undefined || wasNeverAnnounced(old) || old.severity !== finding.severity) return false;
  return hasBecomeFull(finding, old, runs) || wasSeenBackInPool(old, runs.before);
}

/**
 * Whether a finding needs a message although its cause was announced. "The pool is nearly full" says neither that a VM has
 * paused, nor that a storage on that pool is full.
 */
export function goesBeyondCause(finding: CurrentFinding, cause: CarriedFinding, { before }: PairedRuns): boolean {
  if (GUEST_DOWN_CHECKS.has(finding.check)) return true;
  return extentOf(finding) !== undefined && announcedExtentOf(cause, before) === undefined;
}
