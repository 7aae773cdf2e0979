/** "What happened": the answer of get_incident_timeline, for its own page, a guest's page and the chat. */

import { shortList } from '../answer/units.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { MINUTE } from '../util/time/durations.ts';
import { capitalise } from '../util/words/capitalise.ts';
import {
  type Answer,
  answerOf,
  number,
  type Question,
  type Replies,
  type Row,
  record,
  rows,
  text,
  texts,
  time,
} from './answers.ts';
import { foldedUnder, footnote, listWithFold, muted } from './elements.ts';
import { latelyPart } from './events.ts';
import { clockTime, count, shortTime } from './format.ts';
import { drawHeader } from './header.ts';
import { incidentLanes, incidentMark, incidentNodes, incidentsOf, incidentTimes, isReboot, titleOf } from './incident-lanes.ts';
import { localSentence } from './local-time.ts';
import {
  drawNotes,
  filterLabels,
  frameLinks,
  link,
  links,
  part,
  placeholderPart,
  placeholderTitle,
  route,
  type ViewContext,
} from './parts.ts';
import { proxmoxLink } from './proxmox-link.ts';
import { andMore } from './table.ts';
import { type Child, type Element, h } from './tree.ts';

const MAX_EVENTS = 200;
const UNFOLDED_INCIDENTS_ON_PAGE = 30;
/** On a guest's page and in a chat. */
const UNFOLDED_INCIDENTS_IN_PART = 8;
const UNFOLDED_EVENTS = 20;
/** The sources whose events are lines of a log. */
const LOG_SOURCES: readonly unknown[] = ['kernel', 'journal', 'log'];

const FRAMES = ['hour', 'day', 'week'] as const;
export type Frame = (typeof FRAMES)[number];
const PERIODS: Readonly<Record<Frame, { readonly since: string; readonly words: string }>> = {
  hour: { since: '1h', words: 'last hour' },
  day: { since: '24h', words: 'last 24 hours' },
  week: { since: '7d', words: 'last 7 days' },
};

export function parseTimeFrame(name: string | undefined): Frame {
  return FRAMES.find((frame) => frame === name) ?? 'week';
}

/** Passes `severity` so that the answer isn't shortened for a model, and has no note about that. */
export function incidentsQuestion(frame: Frame, scopeArgs: Row): Question {
  return { tool: 'get_incident_timeline', args: { since: PERIODS[frame].since, severity: 'info', ...scopeArgs } };
}

/** The overview only links here, because a week of every journal is too much to read each time that it opens. */
export function weekLink(context: ViewContext): Child {
  return context.live && h('p.link-row', link(context, 'incidents', h('b', 'What happened in the last 7 days ›')));
}

export function drawIncidents(
  context: ViewContext,
  replies: Replies,
  frame: Frame,
  node: string | undefined,
): readonly Element[] {
  const { words } = PERIODS[frame];
  const choices = [
    frameLinks(context, FRAMES, frame, (each) => route('incidents', each, node)),
    proxmoxLink(context, 'node', node),
  ];
  const scope = node !== undefined && [link(context, route('incidents', frame), '‹ All nodes'), ` · node ${node} · `];
  const answer = answerOf(replies['Incidents']);
  if (answer === undefined)
    return [
      drawHeader(context, replies, placeholderTitle(replies['Incidents'], `the ${words}`), scope, choices),
      placeholderPart(context, 'What happened', replies['Incidents']),
    ];
  const title = `The ${words}${node === undefined ? '' : ` of ${node}`}: ${summaryOf(answer)}`;
  // Show only the notes under `period`. The answer's general notes give times on the nodes' clock, which would be taken for
  // UTC if the reader pasted them into `since=`.
  const notes = drawNotes(record(answer['period']));
  return [
    drawHeader(context, replies, title, scope, choices),
    h('div', drawTimeline(context, answer, UNFOLDED_INCIDENTS_ON_PAGE, frame), notes),
  ];
}

/** @param guest the answer of get_guest, whose last start or stop can lie before the period */
export function guestIncidents(context: ViewContext, reply: Replies[string], guest: Answer, frame: Frame): Child {
  const name = capitalise(PERIODS[frame].words);
  const answer = answerOf(reply);
  // If the timeline has failed, the header says why, and get_guest's own events take its place.
  if (answer === undefined) return reply === undefined ? placeholderPart(context, name, reply) : latelyPart(context, guest);
  const lastChange = text(record(guest['last_change']), 'summary');
  return part(context, name, summaryOf(answer), [
    frameLinks(context, FRAMES, frame, (each) => route('guest', text(record(guest['subject']), 'id'), each)),
    lastChange && footnote(capitalise(lastChange)),
    drawTimeline(context, answer, UNFOLDED_INCIDENTS_IN_PART, frame),
  ]);
}

/**
 * Draws the chat card. A full timeline, which has a `period`, is drawn with its incidents. Its notes are left out, because
 * they describe the shorter text answer. A search of the journal or a later page has only events, and is drawn as a list.
 */
export function incidentsCard(context: ViewContext, answer: Answer): Child {
  const hasIncidents = answer['period'] !== undefined;
  const excerpt = text(answer, 'log_excerpt');
  return [
    drawHeader(context, { Answer: { answer } }, summaryOf(answer), filterLabels(record(answer['asked']))),
    hasIncidents
      ? drawTimeline(context, answer, UNFOLDED_INCIDENTS_IN_PART, 'week')
      : listWithFold(rows(answer, 'events'), UNFOLDED_EVENTS, eventList),
    excerpt !== undefined && foldedUnder("The task's log", h('pre', excerpt)),
    !hasIncidents && drawNotes(answer),
    links(context, ['incidents', 'The last 7 days']),
  ];
}

function summaryOf(answer: Answer): string {
  return text(record(answer['period']), 'title') ?? text(answer, 'summary') ?? '';
}

/** Draws the lanes, and lists the reboots, the other incidents and the events that belong to none. */
function drawTimeline(context: ViewContext, answer: Answer, maxUnfolded: number, frame: Frame): Child {
  const eventsByIncident = groupBy(rows(answer, 'events'), (event) => number(event, 'incident'));
  const incidents = incidentsOf(answer).toSorted((a, b) => lastTime(b) - lastTime(a));
  const list = (group: readonly Row[]): Child =>
    group.map((incident) => incidentRow(context, incident, eventsByIncident.get(number(incident, 'id')) ?? [], frame));
  const reboots = incidents.filter(isReboot);
  const others = incidents.filter((incident) => !isReboot(incident));
  const looseEvents = eventsByIncident.get(undefined) ?? [];
  return [
    // `browser/open-incidents.ts` fills this.
    h('p.not-in-period', { role: 'status' }),
    incidentLanes(answer, (node) => link(context, route('incidents', frame, node), node)),
    reboots.length > 0 && h('div.incidents', h('h2', 'Reboots'), listWithFold(reboots, maxUnfolded, list)),
    others.length > 0 &&
      h('div.incidents', reboots.length > 0 && h('h2', 'Other incidents'), listWithFold(others, maxUnfolded, list)),
    looseEvents.length > 0 &&
      h(
        'details.fold.incidents',
        { open: incidents.length === 0 && looseEvents.length <= maxUnfolded },
        h('summary', count(looseEvents.length, incidents.length === 0 ? 'event' : 'other event')),
        eventList(looseEvents.toReversed()),
      ),
  ];
}

function lastTime(incident: Row): number {
  return Math.max(...incidentTimes(incident));
}

function incidentRow(context: ViewContext, incident: Row, events: readonly Row[], frame: Frame): Element {
  const title = titleOf(incident);
  const node = text(incident, 'node');
  const labels = texts(incident, 'guest_labels');
  const guests = texts(incident, 'guests').map((vmid, index) => ({ vmid, label: labels[index] ?? vmid }));
  const reason = localSentence(incident, 'reason');
  const guestLinks = guests.map(({ vmid, label }) => [route('guest', vmid), `Guest ${label}`] as const);
  const nodeLinks = node === undefined ? [] : [[route('metrics', 'node', node, frame), `Metrics of ${node}`] as const];
  return h(
    isReboot(incident) ? 'details.incident.reboot' : 'details.incident',
    {
      id: text(incident, 'anchor'),
      'data-from': time(incident, 'time'),
      'data-to': time(incident, 'until') ?? lastTime(incident),
    },
    h(
      'summary',
      incidentMark(incident),
      h('span.muted', shortTime(lastTime(incident))),
      h('span', h('b', title), ' ', muted(describeExtent(incident, guests, events))),
      h('span', capitalise(reason) !== title && reason),
    ),
    eventList(events.length > 0 ? events : [incident]),
    links(context, ...guestLinks, ...nodeLinks),
  );
}

/** Says how often the incident occurred, and names the nodes, guests and other objects that its title doesn't. */
function describeExtent(
  incident: Row,
  guests: readonly { readonly vmid: string; readonly label: string }[],
  events: readonly Row[],
): string {
  const titleWords = titleOf(incident).split(/[\s():,]+/);
  const isUnnamed = (name: string): boolean => !titleWords.includes(name);
  const nodes = incidentNodes(incident).filter(isUnnamed);
  const guestLabels = guests.filter(({ vmid }) => isUnnamed(vmid)).map(({ label }) => label);
  // `storage 'nas'` is looked for as `nas`.
  const objects = texts(incident, 'touched').filter((name) => isUnnamed(name.replace(/^storage '|'$/g, '')));
  const times = number(incident, 'times') ?? 1;
  const clauses = [
    nodes.length > 0 && `${nodes.length < incidentNodes(incident).length ? 'also seen on' : 'on'} ${shortList(nodes, 3)}`,
    guestLabels.length > 0 && `${guestLabels.length === 1 ? 'guest' : 'guests'} ${shortList(guestLabels, 3)}`,
    objects.length > 0 && `involves ${shortList(objects, 2)}`,
    times > 1 && `${times} times`,
    times === 1 && describeTaskTimes(incident, events),
  ];
  return clauses.filter(Boolean).join(' · ');
}

/** A failed task's incident is dated to its end, whereas other pages give its start. If those differ, this gives both. */
function describeTaskTimes(incident: Row, events: readonly Row[]): string | undefined {
  const end = lastTime(incident);
  const start = time(events.find((event) => event['source'] === 'task' && time(event, 'time') === end) ?? {}, 'began') ?? end;
  return end - start < MINUTE ? undefined : `began ${shortTime(start)}, ended ${clockTime(end)}`;
}

function eventList(events: readonly Row[]): Child {
  return [h('ol.events', events.slice(0, MAX_EVENTS).map(eventRow)), andMore(events.length - MAX_EVENTS)];
}

function eventRow(event: Row): Element {
  const when = `${shortTime(time(event, 'time') ?? 0, true)} · ${text(event, 'node') ?? 'cluster'}`;
  const words = LOG_SOURCES.includes(event['source']) ? h('samp', text(event, 'what')) : h('span', localSentence(event, 'what'));
  const moreLines = texts(event, 'more_lines').map((line) => h('samp.muted', line));
  return h('li', incidentMark(event), h('span.muted', when), h('div', words, moreLines));
}
