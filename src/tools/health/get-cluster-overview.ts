import type { Answer } from '../../answer/answer.ts';
import { outageSteps } from '../../answer/headline-gaps.ts';
import { shortenedTo } from '../../answer/render.ts';
import { MAX_CELL_CHARS } from '../../answer/render-text.ts';
import { extra, int, list, number, percent, record, table, text } from '../../answer/spec.ts';
import { counted } from '../../answer/units.ts';
import { isExpectedGap } from '../../api/expected-gaps.ts';
import { type Gaps, mergeGaps, visiblePrefix } from '../../api/reading.ts';
import { acceptedNotes } from '../../findings/accept-text.ts';
import type { Problem } from '../../findings/causes.ts';
import { type FindingGroup, groupsOf, problemGroups } from '../../findings/groups.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { type CheckGap, isUnexpectedGap } from '../../health/engine/missing-data.ts';
import { readHealthBase } from '../../health/engine/read-facts.ts';
import { isReportedElsewhere, uncheckedRows, withFallbackReason } from '../../health/run/check-gaps.ts';
import { type Examination, examine } from '../../health/run/examine.ts';
import { corosyncTable, readCorosyncAddresses } from '../../health/run/read-corosync-addresses.ts';
import type { Call } from '../../pve/api/call.ts';
import { runningText } from '../../pve/inventory/guest-state.ts';
import { inMaintenance, maintenanceText } from '../../pve/inventory/node-state.ts';
import { type ClusterStatus, isolatedNode } from '../../pve/inventory/read-cluster-status.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import type { Words } from '../../util/words/phrase.ts';
import { onlyWith, phrase, suggestCall, textFor } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { detailsCallFor, optionalSteps, worstCause } from '../common/details-call.ts';
import { firstLines } from '../common/first-lines.ts';
import { noGuestsVisible } from '../common/guest-text.ts';
import { lateSteps } from './continuation.ts';
import { alarmCountsColumns, countsRecord } from './counts-record.ts';
import { CELL_LIMITS, dataRows, findingColumns, type RowContext, rowContext, textRows } from './finding-rows.ts';
import { describeFindingCounts, fewChecksRun, summarise, worstPriority } from './headline.ts';
import { ageNote, healthGapFields, healthGaps, journalGapRows, journalGaps } from './health-gaps.ts';
import { DEPRECATED_OVERVIEW, deprecatedSections, guestTotals, readNextVmid } from './overview-deprecated-keys.ts';
import { clusterSummary, guestSummary, MAX_NODES, nodeRows } from './overview-sections.ts';
import { verdictColumns, verdictRecord } from './verdict-record.ts';
import { checkGapRows, viewSections, viewTables } from './view-tables.ts';

/** Maximum length of the text. The least urgent findings are left out to keep it. */
const MAX_CHARS = 3_499;
/** Findings are shortened rather than left out until this many fit. */
const TOP_ROWS = 8;
/** This many are shown even if the lines about what couldn't be read have used up the room. */
const MIN_ROWS = 3;
/** More than this many never fit. */
const MAX_ROWS = 24;

const JOURNAL_STEP = suggestCall('get_incident_timeline', 'since=24h reads the journal, if something still seems wrong.');

const output = {
  verdict: record(verdictColumns),
  counts: record(alarmCountsColumns),
  findings: table({ ...findingColumns, id: extra(text()) }),
  incomplete_checks: table({ checks: extra(text()), nodes: extra(list()), run: extra(text()), why: extra(text()) }),
  nodes: table({
    node: text(),
    status: text(),
    cpu: percent(),
    mem: percent(),
    root: percent('root file system usage'),
    running: int('guests'),
    if_node_fails: text('effect of a failure or reboot, based on votes, HA and memory; includes paused guests'),
    ...DEPRECATED_OVERVIEW.nodes,
  }),
  guests: record({
    off: list(),
    locked: list(),
    suspended: list(),
    busy: list('running tasks'),
    ...DEPRECATED_OVERVIEW.guests,
  }),
  cluster: record({
    quorum: text(),
    qdevice: text('external tie-breaker'),
    cpu: percent('usage across all CPUs'),
    mem: percent(),
    mem_allocated: percent('share of memory assigned to running or paused guests'),
    storage_used: percent('available storages, counting each file system once'),
    cpus: extra(int('total for online nodes')),
    vcpus: extra(number('assigned to running or paused guests')),
    guests: extra(int()),
    running: extra(int()),
    templates: extra(int()),
    ...DEPRECATED_OVERVIEW.cluster,
  }),
  corosync: corosyncTable,
  ...viewTables,
  ...DEPRECATED_OVERVIEW.sections,
};
type Overview = Answer<typeof output>;

export const getClusterOverview = defineTool({
  name: 'get_cluster_overview',
  title: 'Cluster overview',
  toolset: 'cluster',
  description:
    'How is my cluster or homelab doing? Is everything OK? A short briefing: what is broken and why, quorum, which guests have no backup, what is full or soon will be, what is off, locked or paused, and what stops if a node fails. Start here.',
  searchHint: 'overview summary dashboard briefing morning homelab datacenter cluster status quorum ok',
  params: {},
  output,
  async run(_args, call) {
    const reads = await examineCluster(call);
    const { verdict, inventory } = reads.examination;
    const problems = problemGroups(verdict.findings, 'warning');
    const context = rowContext(inventory.guests, call.missing, call.session.name);
    const overview = buildOverview(call, reads, problems, context);
    const forms = () => shorterForms(overview, problems, context);
    const [longest] = forms();
    return shortenedTo(MAX_CHARS, output, { ...overview, ...longest, shorter: forms }, call.now());
  },
});

type Reads = Awaited<ReturnType<typeof examineCluster>>;
type Problems = readonly FindingGroup<Problem>[];

async function examineCluster(call: Call) {
  const base = await readHealthBase(call);
  const [examination, nextVmid, corosync] = await Promise.all([
    examine(call, base, { checks: healthChecks, isAboutAll: true, isOverview: true }),
    readNextVmid(call),
    readCorosyncAddresses(call, base.inventory),
  ]);
  return { examination, nextVmid, corosync };
}

/** Builds the whole answer, except for the text's table of findings, which `shorterForms` adds. */
function buildOverview(
  call: Call,
  { examination, nextVmid, corosync }: Reads,
  problems: Problems,
  context: RowContext,
): Overview {
  const { inventory, verdict } = examination;
  const guests = guestSummary(examination, call.now() / 1000);
  const totals = guestTotals(examination);
  const cluster = clusterSummary(examination);
  const summary = summarise(examination, problems, { context });
  return {
    ...firstLines(
      [summary.lead],
      describeFindingCounts(problems, verdict),
      fewChecksRun(verdict),
      ...describeFigures(examination),
    ),
    priority: worstPriority(problems),
    sections: {
      verdict: verdictRecord(examination, summary, 'warning'),
      counts: countsRecord(verdict, 'warning'),
      findings: nonEmpty(dataRows(groupsOf(verdict.findings, 'warning'), context)),
      nodes: nodeRows(examination),
      guests: totals && { ...guests, ...totals },
      cluster: cluster && { ...cluster, next_vmid: nextVmid.data },
      corosync: corosync.data,
      ...deprecatedSections(examination),
    },
    inText: { guests },
    inView: {
      ...viewSections(problems, verdict.accepted, context),
      unseen: [...checkGapRows(verdict), ...journalGapRows(examination)],
      incomplete_checks: uncheckedRows(verdict.checkGaps.filter((gap) => gap.preventsCheck || !isReportedElsewhere(gap))),
    },
    ...healthGapFields(mergeGaps(selectOverviewGaps(examination), journalGaps(call, examination), nextVmid, corosync)),
    next: suggestNextCalls(examination, problems),
    notes: [
      ...nodeLimitNotes(call, inventory.nodes.length),
      ...ageNote(examination.reused),
      ...acceptedNotes([], examination.acceptedFileError, verdict.entries.skipped),
    ],
  };
}

function suggestNextCalls(examination: Examination, problems: Problems): readonly Words[] {
  const skippedJournal = examination.facts.journal.factGaps.some(isLeftToCheckHealth);
  const cause = worstCause(problems);
  const detailsCall = cause && detailsCallFor(cause);
  return [
    ...outageSteps(examination.outages),
    ...(detailsCall === undefined ? [] : [detailsCall]),
    ...lateSteps(examination, healthChecks),
    ...optionalSteps(examination.verdict.findings),
    ...(problems.length === 0 && skippedJournal ? [JOURNAL_STEP] : []),
  ];
}

function isLeftToCheckHealth({ skipped }: Pick<CheckGap, 'skipped'>): boolean {
  return skipped === 'spared';
}

function nodeLimitNotes(call: Call, nodeCount: number): readonly string[] {
  if (nodeCount <= MAX_NODES) return [];
  const note = phrase`${MAX_NODES} of ${nodeCount} nodes shown${onlyWith('list_nodes', '; list_nodes shows them all')}.`;
  return [textFor(call.missing, note)];
}

/** Returns how far rows can be dropped at this cell length before the next shorter length is tried. */
function minRowsAt(cellChars: number, rowCount: number): number {
  if (cellChars === CELL_LIMITS.at(-1)) return Math.min(MIN_ROWS, rowCount);
  // Long cells are worth their room only if they push no row out.
  if (cellChars > MAX_CELL_CHARS) return rowCount;
  return Math.min(TOP_ROWS, rowCount);
}

/** Yields ever shorter forms of the text's findings, with fewer rows and shorter cells. The structured data keeps them all. */
function* shorterForms(overview: Overview, problems: Problems, context: RowContext) {
  for (const cellChars of CELL_LIMITS) {
    const rows = textRows(problems.slice(0, MAX_ROWS), context, cellChars);
    const minRows = minRowsAt(cellChars, rows.length);
    for (let count = rows.length; count >= minRows; count -= 1) {
      const omitted = problems.length - count;
      const note = omitted > 0 ? [`check_health lists ${counted(omitted, 'more finding')}.`] : [];
      yield {
        sections: overview.sections,
        inText: { ...overview.inText, findings: nonEmpty(rows.slice(0, count)) },
        notes: [...note, ...(overview.notes ?? [])],
      };
    }
  }
}

/**
 * Returns the gaps that the overview reports. It leaves to check_health the privileges that the recommended token lacks
 * anyway and, while an outage needs the room, the lesser gaps.
 */
function selectOverviewGaps(examination: Examination): Gaps {
  const { verdict, outages } = examination;
  const staysDuringOutage = (gap: CheckGap): boolean =>
    isLeftToCheckHealth(gap) || (isUnexpectedGap(gap) && isReportedElsewhere(gap));
  // A lag only means that some data is a little old.
  const hasOutage = outages.some(({ isLag }) => !isLag);
  const checkGaps = hasOutage ? verdict.checkGaps.filter(staysDuringOutage) : verdict.checkGaps;
  const gaps = healthGaps({ ...examination, verdict: { ...verdict, checkGaps } });
  const hidden = gaps.hidden.filter((needs) => !isExpectedGap({ needs }));
  // Whether the answer is complete depends on all gaps, including those dropped above.
  const { coverage } = healthGaps(examination);
  return withFallbackReason('check_health says why some data was not checked', { ...gaps, hidden, coverage });
}

function describeNodes({ inventory, facts }: Examination): string {
  const status = facts.membership.data;
  const total = inventory.nodes.length;
  const online = inventory.nodes.filter((n) => n.status === 'online').length;
  const release = facts.release.data;
  const version = release === undefined ? '' : ` (Proxmox VE ${release.text})`;
  if (status?.clustered === false) return `Standalone node ${inventory.nodes[0]?.node ?? ''}${version}`;
  if (status?.lacksCorosync) return `Cluster member ${isolatedNode(status) ?? ''}${version}: NOT QUORATE`;
  const name = status?.name === undefined ? '' : ` ${status.name}`;
  const maintenanceNodes = inMaintenance(inventory.nodes);
  const maintenanceRemark = maintenanceNodes.length === 0 ? '' : ` (${maintenanceText(maintenanceNodes)})`;
  return `Cluster${name}${version}: ${quorumPrefix(status)}${online} of ${total} nodes online${maintenanceRemark}`;
}

function describeGuests({ base, inventory }: Examination): string {
  const noGuestsSentence = noGuestsVisible(inventory, base.guests);
  if (noGuestsSentence !== undefined) return noGuestsSentence;
  const nonTemplates = inventory.guests.filter((g) => !g.template);
  const templates = inventory.guests.length - nonTemplates.length;
  const where = inventory.nodes.some(({ status }) => status === 'unknown') ? ' on this node' : '';
  const guests = `${counted(nonTemplates.length, `${visiblePrefix(base.guests)}guest`)} (${runningText(nonTemplates)}${where})`;
  return templates === 0 ? guests : `${guests} and ${counted(templates, 'template')}`;
}

function describeFigures(examination: Examination): readonly (string | false)[] {
  const { facts } = examination;
  const { data: endedTasks, factGaps: taskGaps } = facts.ended;
  const failedTasks = endedTasks?.filter((task) => task.state === 'failed').length;
  const hasClusterWideGap = taskGaps.some(({ nodes }) => nodes === undefined);
  const isLowerBound = failedTasks !== 0 && hasClusterWideGap;
  const ceph = facts.ceph.data === 'absent' ? undefined : facts.ceph.data?.status.health;
  return [
    describeNodes(examination),
    describeGuests(examination),
    ceph !== undefined && `Ceph reports ${ceph}`,
    failedTasks !== undefined && `${isLowerBound ? 'At least ' : ''}${counted(failedTasks, 'failed task')} in the last 24 h`,
  ];
}

function quorumPrefix(status: ClusterStatus | undefined): string {
  if (status?.quorate === undefined) return '';
  return status.quorate ? 'quorate, ' : 'NOT QUORATE, ';
}
