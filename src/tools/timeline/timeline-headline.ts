import { counted, formatDuration, inSentence, shortList } from '../../answer/units.ts';
import { type Gaps, visiblePrefix } from '../../api/reading.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { groupText } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import { type Incident, leadOf } from '../../models/incidents/incidents.ts';
import { type Grade, isStriking, type TimelineEvent } from '../../models/incidents/timeline.ts';
import { minuteOf } from '../../models/metrics/observation-text.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { type Repeats, timesText } from '../tasks/repeats.ts';

const LEAD_CHARS = 180;
const MAX_PLACES = 3;
const MAX_GUESTS = 6;
const PARTLY_READ = 'the period was not read in full';
const BOOTED = { clean: 'after a clean shutdown', abrupt: 'without a shutdown' } as const;

/** The unusual errors and warnings of a guest's node that the guest's timeline leaves out. */
export interface OtherTrouble {
  readonly node: string;
  /** Most telling first. */
  readonly lines: readonly [LineGroup, ...LineGroup[]];
}

interface Context {
  /** Most telling first. */
  readonly incidents: readonly Incident[];
  readonly gaps: Gaps;
  /** False if no node's journal was read. */
  readonly hasJournal: boolean;
  /** True if no history that was read holds a measurement. */
  readonly lacksHistory?: boolean;
  readonly otherTrouble?: OtherTrouble | undefined;
  /** The starts of the guests that were started unusually often. */
  readonly restarts?: readonly Repeats[];
  /** What the abrupt ends have in common. */
  readonly ofEnds?: readonly string[];
}

/** @param events in time order */
export function timelineHeadline(events: readonly TimelineEvent[], { from, to }: Period, context: Context): string {
  const span = `${minuteOf(from)} to ${minuteOf(to)} (${formatDuration(to - from)})`;
  if (events.length === 0) return emptyHeadline(span, context);
  const count = (grade: Grade): string => counted(events.filter((event) => event.grade === grade).length, grade);
  const at = (time: number): string => minuteOf(time).slice(to - from > DAY ? 0 : 11);
  const lead = leadClause(events, context.incidents, at);
  const { length } = context.incidents.filter(({ grade }) => grade !== 'info');
  const fencing = events.findLast((event) => event.fencing !== undefined);
  const among = length > 1 ? `, in ${length} incidents` : '';
  return [
    `${counted(events.length, `${visiblePrefix(context.gaps)}event`)} from ${span}: ${count('error')}, ${count('warning')}${among}`,
    ...failedClause(context.gaps),
    ...(context.hasJournal ? [] : ["the journal wasn't read"]),
    ...(fencing === undefined ? [] : [fencing.what]),
    ...(lead.length > 0 || fencing !== undefined ? lead : doubtsOf(context)),
    ...bootClause(events, context.incidents, at),
    ...(context.ofEnds ?? []),
    ...outageClauses(events, context.incidents),
    ...restartClause(context),
  ].join('; ');
}

function emptyHeadline(span: string, { gaps, hasJournal, lacksHistory, otherTrouble }: Context): string {
  const isWhole = hasJournal && gaps.coverage === 'complete' && gaps.problems.length === 0;
  const clauses = otherTrouble === undefined ? [] : [otherTroubleText(otherTrouble)];
  if (!isWhole) {
    const unread = `Can't tell what happened from ${span}: nothing in what was read, but ${unreadText(gaps, hasJournal)}`;
    return [unread, ...clauses].join('; ');
  }
  const sources = lacksHistory ? 'the journal or the tasks, but the history is empty' : 'the journal, the tasks or the history';
  return `0 events from ${span}: ${clauses[0] ?? `nothing stands out in ${sources}`}`;
}

/** What keeps a timeline without trouble from being an all-clear. */
function doubtsOf({ gaps, hasJournal, otherTrouble }: Context): readonly string[] {
  return [
    ...(hasJournal && gaps.why !== undefined ? [PARTLY_READ] : []),
    ...(otherTrouble === undefined ? [] : [otherTroubleText(otherTrouble)]),
  ];
}

function otherTroubleText({ node, lines }: OtherTrouble): string {
  const amount = counted(lines.length, 'other error or warning', 'other errors or warnings');
  const quote = shortenError(groupText(lines[0]), LEAD_CHARS);
  return `${amount} in the journal of ${node} may concern this guest${lines.length === 1 ? '' : ', above all'}: ${quote}`;
}

function failedClause({ problems }: Gaps): readonly string[] {
  const places = new Set(problems.map(({ where }) => where.node ?? "the cluster's data"));
  return places.size === 0 ? [] : [`${inSentence([...places], 'and', MAX_PLACES)} couldn't be read in full`];
}

function unreadText({ hidden }: Gaps, hasJournal: boolean): string {
  if (hidden.length > 0) return `this token can't see ${inSentence([...new Set(hidden.map(({ what }) => what))])}`;
  return hasJournal ? PARTLY_READ : "the journal wasn't read";
}

function leadClause(
  events: readonly TimelineEvent[],
  incidents: readonly Incident[],
  at: (time: number) => string,
): readonly string[] {
  const lead = leadOf(incidents) ?? events.find((event) => event.place === 0 && isStriking(event));
  // The last fencing has a clause of its own.
  if (lead === undefined || lead.fencing !== undefined) return [];
  const { time, grade, node, source, what } = lead;
  const isFirst = events.find((event) => event.grade === grade) === lead;
  const label = grade === 'info' ? 'unusual lines' : `${isFirst ? 'first' : 'most telling'} ${grade}`;
  const isNodeClear = node === undefined || source === 'metrics' || events.every((event) => event.node === node);
  return [`${label} at ${at(time)}${isNodeClear ? '' : ` on ${node}`}: ${shortenError(what, LEAD_CHARS)}`];
}

/** The lead has a clause of its own. */
function outageClauses(events: readonly TimelineEvent[], incidents: readonly Incident[]): readonly string[] {
  const lead = leadOf(incidents);
  const outages = events.filter((event) => event.outage !== undefined && event !== lead);
  return [...groupBy(outages, ({ outage }) => outage)].map(([outage, same]) => {
    const vmids = unique(same.flatMap(({ vmid }) => vmid ?? []));
    const guests = `${vmids.length === 1 ? 'guest' : 'guests'} ${shortList(vmids, MAX_GUESTS)}`;
    return `${guests} ${outage === 'down' ? 'went down without a task' : 'stopped responding'}`;
  });
}

function restartClause({ restarts = [] }: Context): readonly string[] {
  const [most, ...others] = restarts;
  if (most === undefined) return [];
  const more = others.length === 0 ? '' : ` (and ${counted(others.length, 'other guest')} often)`;
  return [`guest ${most[0].id} was started ${timesText(most)}${more}`];
}

/** Names the abrupt boot that the lead belongs to, or else the first abrupt one, or else the last boot. */
function bootClause(
  events: readonly TimelineEvent[],
  incidents: readonly Incident[],
  at: (time: number) => string,
): readonly string[] {
  const boots = events.filter(({ after }) => after !== undefined);
  const boot = incidents.find((one) => one.boot?.after === 'abrupt')?.boot ?? boots.at(-1);
  if (boot?.after === undefined) return [];
  const how = boot.after === 'unknown' ? '' : ` ${BOOTED[boot.after]}`;
  const quiet = boot.wasQuiet ? ', and logged nothing unusual just before it went down' : '';
  const others = boots.length === 1 ? '' : ` (${counted(boots.length, 'boot')} in all)`;
  return [`${boot.node} booted at ${at(boot.time)}${how}${quiet}${others}`];
}
