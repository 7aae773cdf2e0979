/**
 * Lists the values that a backup server's checks need before they can pass an object, so that a report doesn't take missing
 * data for a repair. A value that is undefined, false or `unknown` counts as missing.
 */

import { shareOf } from '../../answer/units.ts';
import type { ObjectValues } from '../../findings/fact-values.ts';
import type { JobVerdict, ServerReport } from '../../models/backup-server/read-reports.ts';
import { usableSizeOf } from '../../pbs/host/read-host.ts';
import { foundNoDisk } from '../../pbs/jobs/job.ts';
import { groupText } from '../../pbs/snapshots/read-groups.ts';
import { mayBeCopy } from './backups.ts';
import { findingName } from './check.ts';
import { allJobs, jobName, listUnreadCollections } from './jobs.ts';

export function hostValues({ survey: { server }, host }: ServerReport): readonly ObjectValues[] {
  const { status, certificateExpires, zfsPools, services } = host ?? {};
  return [
    { name: server, space: status && shareOf(status.root.used, usableSizeOf(status.root)), age: certificateExpires },
    ...(zfsPools ?? []).map(({ name, health }) => ({ name: findingName(server, `pool ${name}`), state: health })),
    ...(services ?? []).map(({ name, state }) => ({ name: findingName(server, `service ${name}`), state })),
  ];
}

export function datastoreValues({ survey, datastores }: ServerReport): readonly ObjectValues[] {
  return datastores.map(({ datastore, state, namespaces, space, garbageCollection }) => ({
    name: findingName(survey.server, datastore),
    state: state === 'unplugged' ? undefined : state,
    health: namespaces !== undefined,
    // A pause in its growth doesn't resolve the alarm that it is filling up.
    space: space !== undefined && !space.isStillFilling,
    result: garbageCollection?.job,
  }));
}

export function jobValues(report: ServerReport): readonly ObjectValues[] {
  const { server } = report.survey;
  return [
    ...listUnreadCollections(report).map((job) => ({ name: findingName(server, jobName(job)), state: undefined })),
    ...allJobs(report).map((verdict) => ({
      name: findingName(server, jobName(verdict.job)),
      state: verdict.state,
      // Without its disk, nothing shows whether it could start.
      health: verdict.absence === undefined,
      result: hasResult(verdict),
    })),
  ];
}

/**
 * Whether a job's last run shows how it is doing. The server forgets a result when it starts the next run, and keeps an old one
 * while the job can't start. For a removable disk that is away, the last run that found it counts.
 */
function hasResult({ job: { last }, state, absence }: JobVerdict): boolean {
  if (last === undefined || state === 'running' || foundNoDisk(last)) return false;
  return state !== 'cannot-start' || absence !== undefined;
}

export function groupValues({ survey, groups }: ServerReport): readonly ObjectValues[] {
  return groups.map((verdict) => {
    const { group, state, snapshots, writing } = verdict;
    // An out-of-date synced copy loses its finding once it may have an original (`mayBeCopy`). That is no repair, so its age
    // is given as missing.
    const isStaleCopy = ['stale', 'dormant', 'unknown'].includes(state) && mayBeCopy(verdict, survey);
    const hasLastBackupEnded = writing === undefined;
    return {
      name: findingName(survey.server, groupText(group)),
      state: [state, snapshots],
      result: hasLastBackupEnded,
      age: isStaleCopy ? false : group.lastFinished,
    };
  });
}
