/**
 * Chooses which events the text of a timeline shows; the structured data has them all. An incident is a group of events with
 * one cause, and its lead is the most significant of them. Every incident gets a row before any gets a second.
 */

import { shortenedTo } from '../../answer/render.ts';
import { counted, shortList } from '../../answer/units.ts';
import { REPORT_SECONDS } from '../../logs/fold-lines.ts';
import { interleave, SAME_INCIDENT_S } from '../../logs/incidents.ts';
import { foldNodes } from '../../models/incidents/echoes.ts';
import { type Incident, incidentByEvent } from '../../models/incidents/incidents.ts';
import { isStriking, type TimelineEvent } from '../../models/incidents/timeline.ts';
import { minuteOf } from '../../models/metrics/observation-text.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { devicesIn, eventKindName, guestsIn, incidentText } from './incident-words.ts';
import { output, pagedEvents, type Timeline } from './timeline-tables.ts';

/** Keeps the text under 4,000 characters, including the line about redactions that is added later. */
const TARGET_CHARS = 3_850;
/** The text can grow to this length if its incidents and their errors need more rows. */
const MAX_CHARS = 9_000;
/** More rows never fit. */
const MAX_ROWS = 70;
/** This many are shown even if the lines about what couldn't be read have used up the room. */
const MIN_ROWS = 5;
/** This many of the latest incidents, and as many of the latest boots, go ahead of more severe incidents. */
const RECENT_INCIDENT_ROWS = 5;
const MAX_NAMES = 6;
/** Matches lines in which Ceph's monitors or the scheduler sum up earlier lines, such as `overall HEALTH_WARN`. */
const SUMMARY_LINE = /\b(?:Health detail:|overall) HEALTH_|\bjob (?:finished with )?errors$/;

interface Brief extends Pick<Timeline, 'inText' | 'notes'> {
  readonly shown: readonly TimelineEvent[];
}

/**
 * Returns the rows that fit in the text, with a note about those left out.
 *
 * @param incidents most significant first
 */
export function shortenTimeline(
  answer: Timeline,
  events: readonly TimelineEvent[],
  incidents: readonly Incident[],
  nowMs: number,
): Brief {
  const order = prioritiseEvents(events, incidents).slice(0, MAX_ROWS);

  function withRows(count: number): Brief {
    const keptEvents = new Set(order.slice(0, count));
    const shown = events.filter((event) => keptEvents.has(event));
    const incidentByMainEvent = new Map(incidents.map((incident) => [mainEventOf(incident), incident]));
    const rows = foldNodes(shown.map((event) => toRow(event, incidentByMainEvent.get(event), keptEvents)));
    const leftOut = leftOutNote(
      events.filter((event) => !keptEvents.has(event)),
      incidents.filter((incident) => !keptEvents.has(mainEventOf(incident))),
    );
    return { shown, inText: { events: pagedEvents(rows) }, notes: [...leftOut, ...(answer.notes ?? [])] };
  }

  function countRowsThatFit(maxChars: number, maxRows: number, minRows: number): number {
    // Each form has one row fewer than the one before.
    const shorterForms = order
      .slice(minRows, maxRows)
      .map((_, index) => ({ sections: answer.sections, ...withRows(maxRows - index - 1) }));
    const { inText } = shortenedTo(maxChars, output, { ...answer, ...withRows(maxRows), shorter: () => shorterForms }, nowMs);
    const droppedRows = shorterForms.findIndex((form) => form.inText === inText) + 1;
    return maxRows - droppedRows;
  }

  const rowsWithinTarget = countRowsThatFit(TARGET_CHARS, order.length, MIN_ROWS);
  const essentialEvents = new Set([...incidents.map(mainEventOf), ...findErrorsNeedingRows(incidents)]);
  const essentialRows = Math.min(essentialEvents.size, order.length);
  if (rowsWithinTarget >= essentialRows) return withRows(rowsWithinTarget);
  return withRows(countRowsThatFit(MAX_CHARS, essentialRows, rowsWithinTarget));
}

function mainEventOf({ boot, lead }: Incident): TimelineEvent {
  return boot ?? lead;
}

function otherEventsOf(incident: Incident): readonly TimelineEvent[] {
  return incident.events.filter((event) => event !== mainEventOf(incident));
}

/**
 * Returns the errors that no other row covers: an error may share nothing but its time with its incident's lead. Incidents
 * with a boot or a fencing are skipped, because the loss of a node explains the errors around it.
 */
function findErrorsNeedingRows(incidents: readonly Incident[]): readonly TimelineEvent[] {
  const rows = incidents.map(({ lead }) => lead);
  const unexplained = incidents.filter(({ lead, boot }) => boot === undefined && lead.fencing === undefined);
  const errors = unexplained.map(({ events }) =>
    events.filter(({ grade }) => grade === 'error').map((event) => ({ event, events })),
  );
  for (const { event, events } of interleave(errors)) {
    if (rows.length >= MAX_ROWS) break;
    const nearbyRows = rows.filter((row) => Math.abs(row.time - event.time) <= SAME_INCIDENT_S || events.includes(row));
    if (!nearbyRows.some((row) => coversEvent(row, event))) rows.push(event);
  }
  return rows.slice(incidents.length);
}

/** Whether a row makes the event's own row unnecessary, because it is about the same guest or the same problem. */
function coversEvent(row: TimelineEvent, event: TimelineEvent): boolean {
  if (row.vmid !== undefined && row.vmid === event.vmid) return true;
  if (eventKindName(row) !== eventKindName(event)) return false;
  if (row.lines === undefined) return row.reason === event.reason;
  if (row.lines.example === event.lines?.example || SUMMARY_LINE.test(event.lines?.example ?? '')) return true;
  const isOneReport = Math.abs(row.time - event.time) <= REPORT_SECONDS;
  return row.node === event.node && (isOneReport || row.lines.fault !== undefined);
}

/** Orders the events by their claim to a row: each incident's main event, other errors, context, and routine events last. */
function prioritiseEvents(events: readonly TimelineEvent[], incidents: readonly Incident[]): readonly TimelineEvent[] {
  const newestFirst = incidents.toSorted((a, b) => b.to - a.to);
  const boots = newestFirst.filter(({ boot }) => boot !== undefined).slice(0, RECENT_INCIDENT_ROWS);
  const leading = incidents.slice(0, 1);
  // If not all fit, the sources take turns, so that a noisy one can't push out the others.
  const byRank = newestFirst.toSorted((a, b) => a.rank - b.rank);
  const bySource = [...groupBy(byRank, ({ lead }) => lead.source).values()];
  const orderedIncidents = [...leading, ...newestFirst.slice(0, RECENT_INCIDENT_ROWS), ...boots, ...interleave(bySource)];

  const infos = events.filter(({ grade }) => grade === 'info').reverse();
  const incidentOf = incidentByEvent(infos, incidents);
  const context = interleave([...leading, ...boots].map((incident) => infos.filter((info) => incidentOf.get(info) === incident)));
  const journalInfos = infos.filter(({ place }) => place !== undefined).sort((a, b) => (a.place ?? 0) - (b.place ?? 0));
  const otherInfos = infos.filter(({ place }) => place === undefined);
  const updates = infos.filter(({ source }) => source === 'update');
  const order = new Set([
    ...orderedIncidents.map(mainEventOf),
    ...findErrorsNeedingRows(incidents),
    ...interleave([...incidents.map(otherEventsOf), journalInfos.filter(isStriking), context, updates]),
    ...interleave([journalInfos, otherInfos]).filter(({ isRoutine }) => !isRoutine),
    ...infos,
  ]);
  return [...order];
}

/**
 * Adds to an incident's main event when the incident came back, and a summary of its events that have no row.
 *
 * @param incident undefined for any other event, which is returned unchanged
 */
function toRow(event: TimelineEvent, incident: Incident | undefined, shown: ReadonlySet<TimelineEvent>): TimelineEvent {
  if (incident === undefined) return event;
  const { lead, events, episodes, grade } = incident;
  const what = withGuestName(incidentText(incident), event);
  const leftOut = events.filter((other) => other !== lead && !shown.has(other));
  const guests = guestsIn(leftOut).filter((vmid) => vmid !== event.vmid);
  const kinds = unique(leftOut.flatMap((other) => eventKindName(other) ?? [])).filter((kind) => kind !== eventKindName(lead));
  const names = [...kinds, ...guests.map((vmid) => `guest ${vmid}`), ...devicesIn(leftOut)].filter(
    (name) => !what.includes(name),
  );
  const nameList = names.length === 0 ? '' : `: ${shortList(names, MAX_NAMES)}`;
  // Recurrences are added only to journal lines: the text of a task already says when it last ran.
  const recurrences = lead.lines === undefined ? [] : episodes.slice(1).map(({ from }) => from);
  const howOften = recurrences.length > 1 ? `${recurrences.length} times, last ` : '';
  const remarks = [
    ...recurrences.slice(-1).map((last) => `came back ${howOften}at ${minuteOf(last)}`),
    ...(leftOut.length === 0 ? [] : [`${counted(leftOut.length, 'more event')}${nameList}`]),
  ];
  const text = remarks.length === 0 ? what : `${what} [${remarks.join('; ')}]`;
  return { ...event, what: text, grade: leftOut.length === 0 ? event.grade : grade };
}

function withGuestName(what: string, { guestName }: TimelineEvent): string {
  return guestName === undefined || what.includes(guestName) ? what : `${guestName}: ${what}`;
}

function leftOutNote(events: readonly TimelineEvent[], incidents: readonly Incident[]): readonly string[] {
  if (events.length === 0) return [];
  const problems = (['error', 'warning'] as const).flatMap((grade) => {
    const { length } = events.filter((event) => event.grade === grade);
    return length === 0 ? [] : [counted(length, grade)];
  });
  const among = problems.length === 0 ? '' : `, ${problems.join(' and ')} among them`;
  const note = `The text leaves out ${counted(events.length, 'event')}${among}: limit=1000 lists all.`;
  if (incidents.length > 0) return [`${note} ${counted(incidents.length, 'incident has', 'incidents have')} no row.`];
  return [note];
}
