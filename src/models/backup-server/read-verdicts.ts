import { type Reading, withGaps } from '../../api/reading.ts';
import { onServer } from '../../pbs/api/call.ts';
import { readSnapshotsOf, type Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { createCopyFinder, knownGroupsOf } from './copies.ts';
import { createGroupJudge, type GroupVerdict } from './group-verdict.ts';
import type { ServerGroup, Survey } from './read-survey.ts';

export interface Verdicts {
  readonly verdicts: readonly GroupVerdict[];
  /** The snapshots that were read, newest first. */
  readonly snapshots: ReadonlyMap<ServerGroup, readonly Snapshot[]>;
}

/**
 * Judges groups (each holds one guest's snapshots on a backup server).
 *
 * @param survey the jobs and groups of all servers
 * @param groupsToRead those whose snapshots are read first; the others are judged without theirs
 */
export async function readVerdicts(
  survey: Survey,
  groups: readonly ServerGroup[],
  groupsToRead: readonly ServerGroup[],
): Promise<Reading<Verdicts>> {
  const byServer = groupBy(new Set(groupsToRead), ({ server }) => server);
  const readings = await Promise.all(
    [...survey.servers.values()].map(({ call, server, groups: serverGroups }) =>
      onServer(call, () => readSnapshotsOf(call, byServer.get(server) ?? [], serverGroups)),
    ),
  );
  const snapshots = new Map(readings.flatMap(({ data }) => [...(data ?? [])]));
  const judge = createGroupJudge(survey, createCopyFinder(knownGroupsOf(survey), snapshots));
  return withGaps({ verdicts: groups.map((group) => judge(group, snapshots.get(group))), snapshots }, ...readings);
}
