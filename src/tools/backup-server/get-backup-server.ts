import { inSentence } from '../../answer/units.ts';
import { type Gaps, gapFrom, mergeGaps, NO_GAPS, withGaps } from '../../api/reading.ts';
import { problemsIn } from '../../findings/causes.ts';
import { groupsOf } from '../../findings/groups.ts';
import type { ClaimsOn } from '../../models/backup-server/claims.ts';
import { withLosses } from '../../models/backup-server/lost-backups.ts';
import { readReports, type ServerReport } from '../../models/backup-server/read-reports.ts';
import { readClaims } from '../../models/backups/servers/read-claims.ts';
import { backupServersOf } from '../../pbs/api/call.ts';
import { pbs } from '../../pbs/api/product.ts';
import { defineToolFor, type Tool } from '../../toolkit/define-tool.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { BY_ID, findingRows, findingsTable, IN_WORDS, judgeReports } from './briefing-findings.ts';
import { briefingLines } from './briefing-headline.ts';
import {
  datastoreRows,
  datastoresTable,
  hostRows,
  hostsTable,
  jobRows,
  jobsTable,
  namespaceRows,
  namespacesTable,
} from './briefing-tables.ts';
import { withoutInText } from './narrow-table.ts';
import { chosenServers, datastore, noRightsNotes, readFailureNotes, requireSelected, selectionOf, server } from './selection.ts';
import { sharedChunkNotes } from './shared-chunks.ts';

/** On a backup server, those requests can change its state or wake its disks. */
const NEVER_READ: Gaps = { ...NO_GAPS, limits: [{ what: "the server's updates and SMART data" }] };

const detailedOutput = {
  findings: findingsTable,
  datastores: datastoresTable,
  namespaces: namespacesTable,
  jobs: jobsTable,
  hosts: hostsTable,
};

/** Without `datastore=`, the text leaves out what only a question about one datastore needs. */
const output = {
  ...detailedOutput,
  datastores: withoutInText(datastoresTable, ['total', 'snapshots', 'backup_data', 'gc_next', 'gc_freed', 'largest']),
  jobs: withoutInText(jobsTable, ['next_run']),
};

export const getBackupServer: Tool = defineToolFor(pbs, {
  name: 'get_backup_server',
  title: 'Backup server briefing',
  toolset: 'pbs',
  description:
    'Proxmox Backup Server (PBS): what is wrong and why? Datastore space, forecast and deduplication; garbage collection, verify, prune, sync and tape jobs; the host.',
  searchHint: 'pbs health status gc dedup full offsite',
  params: { server, datastore },
  output,
  async run(args, context) {
    const chosen = chosenServers(context, args.server);
    const selection = selectionOf(args);
    const read = withLosses(await readReports(backupServersOf(context), selection));
    const { survey, reports } = read;
    requireSelected(survey, selection);
    const { now } = survey;
    const several = survey.identities.length > 1;
    const rows = <R>(of: (report: ServerReport) => readonly R[]) =>
      reports.flatMap((report) => of(report).map((row) => ({ server: several ? report.survey.server : undefined, ...row })));
    // Only a cluster can tell a guest whose backups have stopped from one that is gone.
    const hasStopped = reports.some(({ groups }) => groups.some(({ state }) => state === 'stale' || state === 'dormant'));
    const claims = hasStopped ? await readClaims(context, survey.identities) : withGaps<ClaimsOn>(() => []);
    const judgement = await judgeReports(read, chosen[0].session.health, now, claims.data);
    const found = problemsIn(judgement.findings);
    const failures = judgement.failed.map(({ error }) => gapFrom(error, {}));
    const said = mergeGaps(...Object.values(read.gaps));
    const isShortOfSpace = judgement.findings.some(({ check }) => check.id === 'PBS-D03' || check.id === 'PBS-D04');
    return {
      output: selection.datastore === undefined ? undefined : detailedOutput,
      ...briefingLines(read, found, judgement.accepted.length),
      sections: {
        findings: findingRows(found, several, BY_ID),
        datastores: rows((report) => datastoreRows(report, now)),
        namespaces: selection.datastore === undefined ? undefined : rows(namespaceRows),
        jobs: rows(jobRows),
        hosts: rows(hostRows),
      },
      inText: { findings: findingRows(found, several, IN_WORDS) },
      gaps: mergeGaps(said, claims, ...failures, NEVER_READ),
      gapsInHeadline: said,
      essentialGaps: { ...NO_GAPS, why: said.why },
      reportsUnreachable: true,
      notes: [
        ...(await readFailureNotes(chosen)),
        ...noRightsNotes(survey),
        ...sharedChunkNotes(reports.flatMap(({ groups }) => groups)),
        ...s3Notes(reports),
        ...(isShortOfSpace
          ? ['Pruning frees no space. Garbage collection does, by default for data that has been unused for 24 h 5 min.']
          : []),
      ],
      next: [
        ...groupBy(
          groupsOf(found).flatMap(({ members }) => members.flatMap(({ finding }) => finding.next ?? [])),
          String,
        ).values(),
      ]
        .slice(0, 2)
        .map(([step]) => step),
    };
  },
});

function s3Notes(reports: readonly ServerReport[]): readonly string[] {
  const names = reports.flatMap(({ datastores }) => datastores.filter(({ isS3 }) => isS3).map(({ datastore: name }) => name));
  if (names.length === 0) return [];
  return [`The state and space of ${inSentence(names)} are those of the local cache; the S3 bucket itself is not asked.`];
}
