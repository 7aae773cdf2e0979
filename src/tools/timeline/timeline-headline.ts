import { sentences } from '../../answer/summary.ts';
import { counted, formatDuration, inSentence } from '../../answer/units.ts';
import { type Gaps, visiblePrefix } from '../../api/reading.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { groupText } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import { type Incident, leadOf, worstIncident } from '../../models/incidents/incidents.ts';
import { type Grade, isStriking, type TimelineEvent } from '../../models/incidents/timeline.ts';
import { minuteOf } from '../../models/metrics/observation-text.ts';
import { fencingStory } from '../../pve/ha/fencings.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import type { Sentence } from '../common/two-lines.ts';
import { type Repeats, timesText } from '../tasks/repeats.ts';
import { incidentTitle, OUTAGE_VERBS } from './incident-words.ts';

const QUOTE_CHARS = 160;
const MAX_GUESTS = 6;
const BOOTED = {
  clean: 'had a clean shutdown, and booted',
  abrupt: 'went down without a shutdown, and booted',
  unknown: 'booted',
} as const;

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

type At = (time: number) => string;

/**
 * The first two lines, and the page's shorter title.
 *
 * @param events in time order
 */
export function timelineLines(events: readonly TimelineEvent[], period: Period, context: Context) {
  const { incidents, otherTrouble, ofEnds = [] } = context;
  const at: At = (time) => minuteOf(time).slice(period.to - period.from > DAY ? 0 : 11);
  const fenced = incidents.filter((one) => one.events.some(({ fencing }) => fencing !== undefined));
  const worst = fenced.toSorted((a, b) => b.from - a.from)[0] ?? worstIncident(incidents);
  const besides = [...outageSentences(events, worst?.lead), bootSentence(events, worst, at), restartSentence(context)];
  const counts = countsText(events, period, context);
  if (worst !== undefined)
    return {
      title: sentences([incidentTitle(worst), incidents.length > 1 && `${incidents.length} incidents in all`]),
      headline: sentences([...storyOf(worst, at), unreadSentence(context)]),
      subline: sentences([...ofEnds, ...besides, counts]),
    };
  const [first, ...others] = [unusualSentence(events, at), ...besides].filter(Boolean);
  const nothing = first === undefined ? 'Nothing' : 'Nothing else';
  const verdict =
    otherTrouble === undefined
      ? [quietSentence(nothing, context)]
      : [`${nothing} stands out about this guest, but ${otherTroubleText(otherTrouble)}`, unreadSentence(context)];
  const headline = sentences([first, ...verdict]);
  const quote = otherTrouble && `Above all, ${shortenError(groupText(otherTrouble.lines[0]), QUOTE_CHARS)}`;
  return { title: headline, headline, subline: sentences([quote, ...others, counts]) };
}

function storyOf(incident: Incident, at: At): readonly Sentence[] {
  const { boot, events } = incident;
  const fencing = events.find((event) => event.fencing !== undefined)?.fencing;
  if (fencing !== undefined) return fencingStory(fencing, `at ${at(fencing.time)}`).map(capitalise);
  const lead = leadOf([incident]) ?? incident.lead;
  const { time, lines, reason, what, outage } = lead;
  if (boot?.after !== undefined)
    return [
      `Node ${boot.node} ${BOOTED[boot.after]} at ${at(boot.time)}`,
      lines && `It had logged ${quoteOf(lines)}`,
      boot.wasQuiet && 'It logged nothing unusual just before it went down',
    ];
  const title = incidentTitle({ ...incident, lead });
  if (lines !== undefined) return [`${title}${lines.isOld ? ' again' : ''} at ${at(time)}: ${quoteOf(lines)}`];
  if (reason === undefined) return [`At ${at(time)}, ${shortenError(what, QUOTE_CHARS)}`];
  // The reason for a hang says since when, if that is known.
  return [`${title}${outage === 'hung' ? '' : ` at ${at(time)}`}: ${shortenError(reason, QUOTE_CHARS)}`];
}

/** Its row says how often it came, and with what. */
function quoteOf(lines: LineGroup): string {
  return lines.example === undefined ? groupText(lines) : `"${shortenError(lines.example, QUOTE_CHARS)}"`;
}

/** Only a period that was read in full gets an all-clear. */
function quietSentence(nothing: string, { gaps, hasJournal, lacksHistory }: Context): string {
  if (!hasJournal) return `Can't tell what happened without the journal, which wasn't read. ${nothing} stands out in the rest`;
  if (gaps.coverage !== 'complete' || gaps.problems.length > 0)
    return `${nothing} stands out, but the period was not read in full`;
  if (lacksHistory) return `${nothing} stands out in the journal or the tasks, but the history is empty`;
  return `${nothing} stands out in the journal, the tasks or the history`;
}

function unreadSentence({ gaps, hasJournal }: Context): Sentence {
  if (!hasJournal) return "The journal wasn't read";
  return gaps.why !== undefined && 'The period was not read in full';
}

function countsText(events: readonly TimelineEvent[], { from, to }: Period, { gaps, incidents }: Context): string {
  const all = counted(events.length, `${visiblePrefix(gaps)}event`);
  const span = `${all} from ${minuteOf(from)} to ${minuteOf(to)} (${formatDuration(to - from)})`;
  const count = (grade: Grade): string => counted(events.filter((event) => event.grade === grade).length, grade);
  const { length } = incidents.filter(({ grade }) => grade !== 'info');
  if (events.length === 0) return span;
  return `${span}: ${count('error')}, ${count('warning')}${length > 1 ? `, in ${length} incidents` : ''}`;
}

function otherTroubleText({ node, lines }: OtherTrouble): string {
  const amount = counted(lines.length, 'other error or warning', 'other errors or warnings');
  return `${amount} on ${node} may concern it`;
}

function unusualSentence(events: readonly TimelineEvent[], at: At): Sentence {
  const unusual = events.find((event) => event.place === 0 && isStriking(event));
  return unusual && `${unusual.node} logged unusual lines at ${at(unusual.time)}: ${shortenError(unusual.what, QUOTE_CHARS)}`;
}

function outageSentences(events: readonly TimelineEvent[], lead: TimelineEvent | undefined): readonly Sentence[] {
  return (['hung', 'down'] as const).map((outage) => {
    const same = events.filter((event) => event.outage === outage && event !== lead);
    const vmids = unique(same.flatMap(({ vmid }) => vmid ?? []));
    const guests = `${vmids.length === 1 ? 'Guest' : 'Guests'} ${inSentence(vmids, 'and', MAX_GUESTS)}`;
    return vmids.length > 0 && `${guests} ${OUTAGE_VERBS[outage]}${outage === 'down' ? ' without a task' : ''}`;
  });
}

function restartSentence({ restarts = [] }: Context): Sentence {
  const [most, ...others] = restarts;
  const more = others.length === 0 ? '' : ` (and ${counted(others.length, 'other guest')} often)`;
  return most && `Guest ${most[0].id} was started ${timesText(most)}${more}`;
}

/** Names the last abrupt boot, or else the last one, unless the first line has a boot. */
function bootSentence(events: readonly TimelineEvent[], worst: Incident | undefined, at: At): Sentence {
  const boots = events.filter(({ after }) => after !== undefined);
  const isTold = worst?.boot !== undefined && worst.events.every(({ fencing }) => fencing === undefined);
  if (isTold) return boots.length > 1 && `${boots.length} boots in all`;
  const boot = boots.findLast(({ after }) => after === 'abrupt') ?? boots.at(-1);
  if (boot?.after === undefined) return undefined;
  const cause = boot.name === undefined ? '' : `, which followed ${boot.name}`;
  return `Node ${boot.node} ${BOOTED[boot.after]} at ${at(boot.time)}${cause}${boots.length === 1 ? '' : ` (${boots.length} boots in all)`}`;
}
