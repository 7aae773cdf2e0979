/**
 * The backup servers' tables for the page and the report. They are filled from what the health check has read, because a
 * separate call would list every snapshot again.
 */

import { type Columns, extra, table, text } from '../../answer/spec.ts';
import { findingName } from '../../health/backup-server/check.ts';
import { jobName } from '../../health/backup-server/jobs.ts';
import type { ServerReport } from '../../models/backup-server/read-reports.ts';
import { serverJobTitle } from '../../pbs/jobs/job.ts';
import { groupName, groupText } from '../../pbs/snapshots/read-groups.ts';
import { datastoreRows, datastoresTable, hostRows, hostsTable, jobRows, jobsTable } from '../backup-server/briefing-tables.ts';
import { groupsTable } from '../backup-server/snapshot-tables.ts';

/** Copies a table's declaration with every column marked `extra`, which keeps it out of the text. */
function viewOnlyTable({ columns }: { readonly columns: Columns }, addedColumns: Columns = {}) {
  return table(
    Object.fromEntries(Object.entries({ ...columns, ...addedColumns }).map(([name, column]) => [name, extra(column)])),
  );
}

export const datastoreTables = { datastores: viewOnlyTable(datastoresTable) };

const findingOn = text('its name in findings');

/** Only for backup servers without a cluster. */
export const serverTables = {
  server_jobs: viewOnlyTable(jobsTable, { name: text(), finding_on: findingOn }),
  server_hosts: viewOnlyTable(hostsTable),
  server_groups: viewOnlyTable(groupsTable, { finding_on: findingOn }),
};

/** @param now in seconds since the epoch */
export function datastoreSection(reports: readonly ServerReport[] | undefined, now: number) {
  return { datastores: reports && collectRows(reports, (report) => datastoreRows(report, now)) };
}

/** Without a cluster, the page shows more than the datastores. */
export function serverSections(reports: readonly ServerReport[], now: number) {
  return {
    ...datastoreSection(reports, now),
    server_jobs: collectRows(reports, namedJobRows),
    server_hosts: collectRows(reports, hostRows),
    server_groups: collectRows(reports, groupRows),
  };
}

function collectRows<R>(reports: readonly ServerReport[], toRows: (report: ServerReport) => readonly R[]) {
  return reports.flatMap((report) => toRows(report).map((row) => ({ ...row, server: report.survey.server })));
}

function namedJobRows(report: ServerReport) {
  const jobs = report.jobs.map(({ job }) => job);
  return jobRows(report).map((row) => {
    const job = jobs.find(({ kind, id }) => kind === row.kind && id === row.job);
    return { ...row, name: job && serverJobTitle(job), finding_on: job && findingName(report.survey.server, jobName(job)) };
  });
}

function groupRows({ groups, survey }: ServerReport) {
  return groups.map(({ group, name, state, newestUsable, verified }) => ({
    datastore: group.datastore,
    namespace: group.namespace,
    group: groupName(group),
    name,
    state,
    last_usable: newestUsable?.time,
    usable_verified: newestUsable && verified.get(newestUsable),
    snapshots: group.count,
    size: newestUsable?.size,
    finding_on: findingName(survey.server, groupText(group)),
  }));
}
