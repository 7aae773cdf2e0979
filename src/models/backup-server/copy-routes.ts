/** Where sync jobs copy backups to, across all configured servers. */

import { type Identity, serversMatching } from '../../pbs/api/read-identity.ts';
import { descend, levelsBelow, type Place } from '../../pbs/datastores/place.ts';
import type { SyncEnd, SyncJob } from '../../pbs/jobs/job.ts';
import type { Remote } from '../../pbs/jobs/read-jobs.ts';

export interface ServerPlace extends Place {
  /** The server's name in the settings. */
  readonly server: string;
}

export interface RouteEnd extends SyncEnd {
  /** The configured server that this end is on; undefined if it is on another, whose backups can't be read. */
  readonly server: string | undefined;
}

/** A sync job, with its source and target matched to the configured servers. */
export interface CopyRoute {
  readonly job: SyncJob;
  /** The server that runs the job. */
  readonly server: string;
  readonly source: RouteEnd;
  readonly target: RouteEnd;
}

export interface SyncSetup extends Identity {
  /** Undefined if the server didn't respond. */
  readonly datastores: readonly string[] | undefined;
  readonly syncJobs: readonly SyncJob[];
  readonly remotes: readonly Remote[];
}

export function copyRoutes(servers: readonly SyncSetup[]): readonly CopyRoute[] {
  return servers.flatMap(({ server, syncJobs, remotes }) => {
    const resolveServer = (end: SyncEnd, otherEnd: SyncEnd): RouteEnd => {
      if (end.remote === undefined) return { ...end, server };
      const remote = remotes.find(({ name }) => name === end.remote);
      const matching = remote === undefined ? [] : serversMatching(remote, servers);
      const candidates = matching.filter((candidate) => {
        const mayHaveDatastore = candidate.datastores === undefined || candidate.datastores.includes(end.datastore);
        // No job copies a namespace onto itself, so in that case another server has the same certificate.
        const wouldCopyOntoItself = candidate.server === server && isSamePlace(end, otherEnd);
        return mayHaveDatastore && !wouldCopyOntoItself;
      });
      return { ...end, server: candidates.length === 1 ? candidates[0]?.server : undefined };
    };
    return syncJobs.map((job) => ({
      job,
      server,
      source: resolveServer(job.source, job.target),
      target: resolveServer(job.target, job.source),
    }));
  });
}

/** Where the route copies a place's backups to; undefined if the place is outside its source. Filters aren't considered. */
export function syncTargetOf({ job, source, target }: CopyRoute, place: ServerPlace): RouteEnd | undefined {
  return translatePlace(source, target, job.maxDepth, place);
}

/** Where the route copies a place's backups from; undefined if the place is outside its target. */
export function syncSourceOf({ job, source, target }: CopyRoute, place: ServerPlace): RouteEnd | undefined {
  return translatePlace(target, source, job.maxDepth, place);
}

/** Moves a place from below `from` to below `to`: from `a` to `b`, the namespace `a/x` becomes `b/x`. */
function translatePlace(from: RouteEnd, to: RouteEnd, maxDepth: number | undefined, place: ServerPlace): RouteEnd | undefined {
  const levels = from.server === place.server ? levelsBelow({ ...from, maxDepth }, place) : undefined;
  return levels && { ...to, ...descend(to, levels) };
}

function isSamePlace(a: Place, b: Place): boolean {
  return a.datastore === b.datastore && a.namespace === b.namespace;
}
