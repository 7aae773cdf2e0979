/** Judges how far a snapshot's stored verification result can be trusted. A sync copies that result along with the snapshot. */

import { isScheduled, type VerifyJob } from '../../pbs/jobs/job.ts';
import type { Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import type { Verification } from '../../pbs/snapshots/verification.ts';
import { areKnownToDiffer } from '../../util/known-to-differ.ts';
import { DAY } from '../../util/time/durations.ts';
import { DEFAULT_ALLOWED_AGE_S, longestPause } from '../../util/time/schedule.ts';
import type { RouteEnd, ServerPlace } from './copy-routes.ts';

/**
 * - `doubtful`: it passed, but may need a chunk that has been found bad since
 * - `elsewhere`: another copy passed, and nobody has verified this one
 * - `failed-elsewhere`: likewise, but the other copy failed
 * - `unclear`: it passed, but it isn't known whether this copy or another was read
 * - `outdated`: older than its verify job allows
 * - `not-yet`: a scheduled job covers it, and hasn't run since it was made
 */
export type Verified =
  'ok' | 'failed' | 'failed-elsewhere' | 'doubtful' | 'outdated' | 'elsewhere' | 'unclear' | 'not-yet' | 'never';

/** Where a snapshot lies. */
export interface Location {
  readonly datastore: string;
  /** The server's host name, if that is known. */
  readonly node: string | undefined;
  /** The host names of the other configured servers, as far as they are known. */
  readonly otherNodes: readonly string[];
  /** True if a known sync job has brought it here. */
  readonly isSynced: boolean;
  /** True if it was synced from another server, and may have come from a datastore and a host with the same names as here. */
  readonly hasSameNamedSource: boolean;
}

/**
 * Describes where a group of snapshots lies, so that its own verifications can be told from those that a sync brought along.
 *
 * @param source the place that the group was synced from, if one is known
 * @param hostNames by configured server; undefined if one's name isn't known
 */
export function locationOf(
  { server, datastore }: ServerPlace,
  source: RouteEnd | undefined,
  hostNames: ReadonlyMap<string, string | undefined>,
): Location {
  const node = hostNames.get(server);
  const otherNodes = [...hostNames].flatMap(([name, host]) => (name === server ? [] : (host ?? [])));
  const sourceNode = source?.server === undefined ? undefined : hostNames.get(source.server);
  const isFromSameNamedDatastore = source?.datastore === datastore && source.server !== server;
  // The source may hold a copy too, from a third server that has this one's name.
  const mayShareHostName = !areKnownToDiffer(node, sourceNode) || otherNodes.some((other) => other === node);
  const hasSameNamedSource = isFromSameNamedDatastore && mayShareHostName;
  return { datastore, node, otherNodes, isSynced: source !== undefined, hasSameNamedSource };
}

/**
 * Whether a verification read this very copy; undefined if that isn't known. Only the datastore and the host that its result
 * names tell which copy was read. For a copy in the datastore `main` of the host `far`:
 *
 *     the result names   verified here
 *     second on far      no
 *     main on pbs        no if the copy was synced or `pbs` is another server; else unknown, as `far` may have been renamed
 *     main on far        yes, or unknown if it was synced from another server's `main`, and a second host may be called `far`
 *
 * If the server's own host name isn't known, a result that names `main` is unknown.
 */
export function isVerifiedAt(location: Location, { datastore, node }: Verification): boolean | undefined {
  if (areKnownToDiffer(datastore, location.datastore)) return false;
  if (datastore === undefined || node === undefined || location.node === undefined) return undefined;
  if (node === location.node) return location.hasSameNamedSource ? undefined : true;
  return location.isSynced || location.otherNodes.includes(node) ? false : undefined;
}

interface GroupFacts {
  readonly location: Location;
  /** The verify jobs that cover the group. */
  readonly verifyJobs: readonly VerifyJob[];
  /** Whether any verify, prune or sync job of the server has run. */
  readonly usesJobs: boolean;
  readonly doubtfulSnapshots: ReadonlySet<Snapshot>;
}

export function judgeVerification(
  snapshot: Snapshot,
  { location, verifyJobs: jobs, usesJobs, doubtfulSnapshots }: GroupFacts,
  now: number,
): Verified {
  const { time, verification } = snapshot;
  if (verification === undefined)
    return jobs.some((job) => isScheduled(job) && isStillToRun(job, time, now)) ? 'not-yet' : 'never';
  if (verification.state !== 'ok') return verification.state;
  const isVerifiedHere = isVerifiedAt(location, verification);
  // The result names an unknown host, and the server has jobs, but none that verifies this group. A push from a server that isn't
  // configured is then likelier than a change of name.
  const seemsPushed = usesJobs && jobs.length === 0 && areKnownToDiffer(verification.node, location.node);
  if (isVerifiedHere === false || seemsPushed) return 'elsewhere';
  if (doubtfulSnapshots.has(snapshot)) return 'doubtful';
  if (isVerifiedHere === undefined) return 'unclear';
  return jobs.some((job) => now - (verification.time ?? now) > allowedAge(job)) ? 'outdated' : 'ok';
}

/** Whether the job has yet to reach a backup from this time, and can be expected to. */
function isStillToRun({ last, nextRun = Number.POSITIVE_INFINITY }: VerifyJob, time: number, now: number): boolean {
  const lastRunAt = last?.start ?? now - DEFAULT_ALLOWED_AGE_S;
  // Half a day is allowed, because a backup that started shortly before the job's last run may not have been finished by
  // then.
  const isNewerThanLastRun = time > lastRunAt - DAY / 2;
  const isOnSchedule = nextRun > now - DAY;
  return isNewerThanLastRun && isOnSchedule;
}

/** How old a verification can be, in seconds. The job counts whole days, and verifies again only at its next run. */
function allowedAge({ outdatedAfter = Number.POSITIVE_INFINITY, schedule = '' }: VerifyJob): number {
  return (outdatedAfter + 1) * DAY + (longestPause(schedule) ?? 0);
}
