import { z } from 'zod';
import type { SortKey } from '../../answer/spec.ts';
import { sentences } from '../../answer/summary.ts';
import { counted } from '../../answer/units.ts';
import { createCallerCache } from '../../api/caller-cache.ts';
import { gather, mergeGaps, NOT_ASKED, unreadGaps } from '../../api/reading.ts';
import { AREAS, type Area } from '../../findings/check.ts';
import { SEVERITIES, type Severity } from '../../findings/severity.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { GROUP_PAGES } from '../../health/backups/server-facts.ts';
import { requestsPerGuest } from '../../health/engine/budget.ts';
import type { Check } from '../../health/engine/define-check.ts';
import { readHealthBase } from '../../health/engine/read-facts.ts';
import { guestsToScan } from '../../health/engine/read-guests.ts';
import { type Examination, examine } from '../../health/run/examine.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { readCorosyncAddresses } from '../../health/run/read-corosync-addresses.ts';
import { readOngoingErrors } from '../../health/run/read-ongoing-errors.ts';
import {
  type CheckSelection,
  chosenChecks,
  comparingIds,
  howToCompare,
  isPerGuestCheck,
  namesChecks,
  selectChecks,
} from '../../health/run/select-checks.ts';
import type { Call } from '../../pve/api/call.ts';
import { readInventoryAbout } from '../../pve/inventory/out-of-cluster.ts';
import { requireNode, resolveGuest } from '../../pve/inventory/resolve.ts';
import { readGuestExcerpt } from '../../pve/tasks/read-guest-tasks.ts';
import type { Tool } from '../../toolkit/define-tool.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { OPTIONAL_STEPS } from '../common/details-call.ts';
import { node, vmid } from '../common/params.ts';
import { checkServers } from './check-servers.ts';
import { examineGuest } from './examine-guest.ts';
import { rowContext } from './finding-rows.ts';
import { type HealthAnswer, healthAnswer, healthOutput } from './health-answer.ts';
import { ageNote, journalGaps, unseenJournal, whyNoJournal } from './health-gaps.ts';
import { checksFrom, lateSteps, pageAfterGuests } from './read-on.ts';
import { datastoreSection } from './server-tables.ts';
import { unseenRows } from './view-tables.ts';

/** The last answer, so that later pages can be served from it. A deep check can take thousands of requests. */
const lastAnswers = createCallerCache<{ readonly id: string; readonly answer: HealthAnswer }>();
/** How long later pages are served from it, in seconds. */
const PAGES_KEPT_S = 600;

const checkCluster = defineTool({
  name: 'check_health',
  title: 'Health check',
  toolset: 'cluster',
  description:
    'Anything wrong or worth worrying about? Full diagnostics and best-practice checks: problems and misconfigurations, most severe first. area= limits the scope, check= adds advice; above 60 guests, deep=true checks them all in detail.',
  searchHint:
    'health problems issues errors warnings diagnose diagnostics audit best practice misconfigured broken worry alerts recommendations',
  params: {
    area: z.array(z.enum(AREAS)).max(AREAS.length).optional(),
    check: z.array(z.string().min(1).max(12)).max(healthChecks.length).describe('Checks to run, such as G20').optional(),
    severity: z.enum(SEVERITIES).describe('Minimum severity').optional(),
    node: node.optional(),
    vmid: vmid.optional(),
    deep: z.boolean().optional(),
    ignored: z.boolean().describe('Also show accepted findings').optional(),
  },
  paged: true,
  ifGuestElsewhere: 'follow the guest',
  output: healthOutput,
  async run(args, call, page) {
    const segment = segmentAt(page.after);
    const id = JSON.stringify([args, segment.from, page.asked]);
    const cached = segment.end === undefined ? undefined : lastAnswers.get(call);
    if (cached?.id === id && call.now() / 1000 - page.asked < PAGES_KEPT_S) return asLaterPage(cached.answer);
    const answer = await runHealthCheck(args, call, segment, page.fields !== undefined);
    lastAnswers.set(call, { id, answer });
    return segment.end === undefined ? answer : asLaterPage(answer);
  },
});

export const checkHealth: Tool = { ...checkCluster, withoutCluster: checkServers };

/** Leaves out what only the first page shows. */
function asLaterPage({ sections, inText, ...answer }: HealthAnswer): HealthAnswer {
  const dropped = { incomplete_checks: undefined, log_excerpt: undefined, ongoing_errors: undefined, corosync: undefined };
  return { ...answer, sections: { ...sections, ...dropped }, inText: { ...inText, ...dropped }, notes: [], next: [] };
}

/** Sentinel for `Segment.end`: the vmid range has no upper limit. */
const OPEN_END = 0;

/** A range of guests by vmid, from `from` (exclusive) to `end` (inclusive). The findings for one range may span several pages. */
interface Segment {
  readonly from: number;
  /** The last vmid in the range, or `OPEN_END`. Undefined on the range's first page, where the end isn't known yet. */
  readonly end: number | undefined;
}

/** A cursor with an `end` continues the previous page's range of guests; any other starts a new range. */
function segmentAt(after: SortKey | undefined): Segment {
  const [from, end] = after ?? [];
  return { from: typeof from === 'number' ? from : 0, end: typeof end === 'number' ? end : undefined };
}

interface Args extends CheckSelection {
  readonly severity?: Severity | undefined;
  readonly deep?: boolean | undefined;
  readonly ignored?: boolean | undefined;
}

async function runHealthCheck(args: Args, call: Call, { from, end }: Segment, picksColumns: boolean): Promise<HealthAnswer> {
  const checks = selectChecks(args);
  if (args.node !== undefined) await readInventoryAbout(call, args.node);
  const base = await readHealthBase(call);
  if (args.node !== undefined) requireNode(base.inventory, args.node);
  const target = args.vmid === undefined ? undefined : (await resolveGuest(call, { vmid: args.vmid })).guest;
  const host = args.node ?? target?.node;
  const guests = guestsToScan({ base, node: host, vmid: args.vmid });
  // If the findings don't fit on one page, the next page must cover the same guests so that it can show the rest.
  const upTo = end === undefined || end === OPEN_END || end >= (guests.at(-1)?.vmid ?? 0) ? undefined : end;
  const request = {
    checks: checksFrom(from, checks),
    node: target === undefined ? args.node : undefined,
    vmid: args.vmid,
    host,
    after: from,
    upTo,
    deep: args.deep === true || args.vmid !== undefined || namesChecks(args),
    isAboutAll: [args.area, args.check, host].every((limit) => limit === undefined) && from === 0,
  };
  const wanted = namesChecks(args) || args.area !== undefined ? chosenChecks(args) : undefined;
  const examination = await (target === undefined
    ? examine(call, base, request)
    : examineGuest(call, base, { ...request, guest: target, wanted }));
  const { verdict, scan } = examination;
  const lastGuest = checks.some(isPerGuestCheck) ? (scan?.stoppedAfter ?? upTo) : undefined;
  const moreGuests = `time ran out after guest ${lastGuest}: ${scan?.read ?? 0} of ${guests.length} guests on this page`;
  const following = lastGuest === undefined ? pageAfterGuests(examination, from) : { from: lastGuest, why: moreGuests };
  // A report has no later pages.
  const nextPage = call.backlog === undefined ? following : undefined;
  const isCutShort = verdict.checkGaps.some(({ skipped, isLate }) => skipped === 'budget' && !isLate);
  const ongoingErrors = await readOngoingErrors(call, examination, args.vmid);
  const noJournal = whyNoJournal(examination);
  const missesJournal = noJournal !== undefined && namesChecks(args) && checks.some(({ needs }) => needs.includes('journal'));
  const answer = healthAnswer(examination, {
    ...args,
    context: rowContext(base.inventory.guests, call.missing, call.session.name),
    picksColumns,
    ongoingErrors,
    gaps: missesJournal ? NOT_ASKED : journalGaps(call, examination),
    isPart: following !== undefined || from > 0,
    keyPrefix: [from, end ?? nextPage?.from ?? OPEN_END],
    unfinished: nextPage && { after: [nextPage.from], why: nextPage.why },
    inView: {
      ...datastoreSection(examination.facts.serverDatastores.data, call.now() / 1000),
      unseen: [...unseenRows(verdict), ...unseenJournal(examination)],
    },
    notes: [...scopeNotes(args, checks, from), ...ageNote(examination.remembered), ...unknownCheckNotes(verdict)],
    next: [
      ...lateSteps(examination, checks, host, nextPage),
      ...(isCutShort ? [deepAdvice(checks, guests.length)] : []),
      ...(ongoingErrors === undefined ? [] : [timelineStep(args)]),
      ...areaSteps(args, examination),
    ],
    now: call.now(),
  });
  const hasExcerpt = target !== undefined && !namesChecks(args) && args.area === undefined;
  const { data, ...gaps } = await gather({
    log_excerpt: hasExcerpt ? readGuestExcerpt(call, target, base.inventory) : NOT_ASKED,
    corosync: verdict.findings.some(({ check }) => check.id === 'PVE-Q01')
      ? readCorosyncAddresses(call, base.inventory)
      : NOT_ASKED,
  });
  const sections = { ...answer.sections, ...data };
  const lacksCeph = args.area?.join() === 'ceph' && examination.facts.ceph.data === 'absent';
  const said = mergeGaps(answer.gaps, gaps);
  return {
    ...answer,
    sections,
    subline: sentences([lacksCeph && "Ceph isn't set up on the nodes that were asked", answer.subline]),
    gapsInHeadline: said,
    gaps: mergeGaps(said, unreadGaps(missesJournal, `the journal wasn't read, as ${noJournal}`)),
  };
}

function timelineStep({ node, vmid }: Args): Words {
  const subject = vmid === undefined ? node && `node=${node} ` : `vmid=${vmid} `;
  return suggestCall(
    'get_incident_timeline',
    `${subject ?? ''}since=24h shows unusual journal lines, tasks and peaks of the last day.`,
  );
}

function areaSteps({ area = [] }: Args, { facts, inventory }: Examination): readonly Words[] {
  const isAbsent = (name: Area): boolean =>
    (name === 'ceph' && facts.ceph.data === 'absent') || (name === 'cluster' && inventory.nodes.length === 1);
  const presentAreas = area.filter((name) => !isAbsent(name));
  return presentAreas.flatMap((name) => OPTIONAL_STEPS[name] ?? []);
}

function deepAdvice(checks: readonly Check[], guestCount: number): Words {
  const cost = counted(requestsPerGuest(checks), 'request');
  return suggestCall('check_health', `deep=true runs every check on all ${guestCount} guests (up to ${cost} each)`);
}

function scopeNotes({ node, vmid }: Args, checks: readonly Check[], from: number): readonly string[] {
  const scope = vmid === undefined ? node : `guest ${vmid} and what it depends on`;
  const comparingCheckIds = comparingIds(checks);
  const comparisonAdvice =
    comparingCheckIds === '' || from >= GROUP_PAGES
      ? ''
      : ` ${comparingCheckIds} compare all guests at once, which didn't fit on the first page. To run them: ${howToCompare(checks)}.`;
  return [
    ...(scope === undefined ? [] : [`This covers only ${scope}, not the cluster as a whole.`]),
    ...(from > 0 ? [`The first page covers the cluster and its nodes.${comparisonAdvice}`] : []),
  ];
}

function unknownCheckNotes({ entries }: HealthVerdict): readonly string[] {
  const ids = new Set(entries.inForce.map(({ entry }) => entry.id));
  const unknownIds = [...ids].filter((id) => !healthChecks.some((check) => check.id === id));
  return unknownIds.length === 0 ? [] : [`Findings of ${unknownIds.join(', ')} are accepted, but there is no such check.`];
}
