/** Says which of a backup server's jobs are disabled, unscheduled or removed, so that this resolves no finding. */

import { CHECK } from '../../findings/check-ids.ts';
import type { FindingPattern } from '../../findings/fact-values.ts';
import type { ServerReport } from '../../models/backup-server/read-reports.ts';
import { isScheduled, type Job, startsByItself } from '../../pbs/jobs/job.ts';
import { outcomeOf } from '../../pbs/tasks/read-tasks.ts';
import { findingName } from '../backup-server/check.ts';
import { allJobs, describeCopy, jobName, listUnreadCollections } from '../backup-server/jobs.ts';
import { onlyOnFor, type Protection } from '../engine/protection.ts';

/** The job has a schedule. */
const SCHEDULED_JOB = defineJobProtection(isScheduled);

/** The job starts by itself, or has been run by hand. Otherwise its failure only fades, because it no longer runs. */
const RUNNING_JOB = defineJobProtection((job) => startsByItself(job) || ['ok', 'running'].includes(outcomeOf(job.last?.status)));

/** The sync job copies the group on a schedule, or has been run by hand until its copy was current. */
const SYNC_OF_GROUP: Protection = {
  reportedBy: [CHECK.syncLeavesOutGuests],
  findExtent: ({ serverJobs: { data: reports } }) => reports && onlyOnFor(reports.flatMap(listCopiedGroups)),
};

export const PROTECTIONS_BY_SERVER_CHECK: Readonly<Record<string, readonly Protection[]>> = {
  [CHECK.pbsJobFailed]: [RUNNING_JOB],
  [CHECK.pbsJobCannotStart]: [SCHEDULED_JOB],
  [CHECK.verifyJobHidesFailure]: [RUNNING_JOB],
  [CHECK.syncedCopyBehind]: [SYNC_OF_GROUP],
};

function defineJobProtection(isOn: (job: Job) => boolean): Protection {
  function listJobsThatAreOn(report: ServerReport): readonly FindingPattern[] {
    const jobs = allJobs(report).map(({ job }) => job);
    // A garbage collection can't be removed, so one that is missing wasn't read.
    const names = [...jobs.filter(isOn), ...listUnreadCollections(report)].map(jobName);
    return names.map((name) => ({ name: findingName(report.survey.server, name) }));
  }
  return {
    reportedBy: [CHECK.backupsNeverVerified, CHECK.noGarbageCollection],
    findExtent: ({ serverJobs: { data: reports } }) => reports && onlyOnFor(reports.flatMap(listJobsThatAreOn)),
  };
}

function listCopiedGroups({ groups, survey }: ServerReport): readonly FindingPattern[] {
  return groups.flatMap(({ group, copies }) => {
    const upheld = copies.synced.filter(
      ({ state, isFiltered, route }) => state === 'current' || (isScheduled(route.job) && !isFiltered),
    );
    const described = upheld.map((copy) => describeCopy(group, copy, survey.server));
    return described.map(({ on, name }) => ({ name: findingName(survey.server, on), fault: name }));
  });
}
