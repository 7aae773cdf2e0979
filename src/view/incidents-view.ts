/** "What happened": the answer of get_incident_timeline, for its own page, a guest's page and the chat. */
import { shortList } from '../answer/units.ts';
import { groupBy } from '../util/collections/group-by.ts';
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
import { latelyPart } from './events.ts';
import { capital, count, shortTime } from './format.ts';
import { headerOf } from './header.ts';
import { idOf, incidentLanes, isReboot, markOf, nodesOf, timesOf, titleOf } from './incident-lanes.ts';
import { sentenceOf } from './local-time.ts';
import { filtersOf, frameLinks, link, links, missing, notesOf, part, route, titleWithout, type ViewContext } from './parts.ts';
import { andMore } from './table.ts';
import { type Child, type Element, h } from './tree.ts';

const MAX_EVENTS = 200;
/** The sources whose events are lines of a log. */
const QUOTED: readonly unknown[] = ['kernel', 'journal', 'log'];

const FRAMES = ['hour', 'day', 'week'] as const;
export type Frame = (typeof FRAMES)[number];
const PERIODS: Readonly<Record<Frame, { readonly since: string; readonly words: string }>> = {
  hour: { since: '1h', words: 'last hour' },
  day: { since: '24h', words: 'last 24 hours' },
  week: { since: '7d', words: 'last 7 days' },
};

export function frameNamed(name: string | undefined): Frame {
  return FRAMES.find((frame) => frame === name) ?? 'week';
}

/** With `severity`, the answer isn't shortened for a model, and has no note about that. */
export function incidentsQuestion(frame: Frame, about: Row): Question {
  return { tool: 'get_incident_timeline', args: { since: PERIODS[frame].since, severity: 'info', ...about } };
}

/** The overview only links here, because a week of every journal is too much to read each time that it opens. */
export function weekLink(place: ViewContext): Child {
  return place.live && h('p.tf', link(place, 'incidents', h('b', 'What happened in the last 7 days ›')));
}

export function drawIncidents(place: ViewContext, replies: Replies, frame: Frame, node: string | undefined): readonly Element[] {
  const { words } = PERIODS[frame];
  const choice = frameLinks(place, FRAMES, frame, (each) => route('incidents', each, node));
  const answer = answerOf(replies['Incidents']);
  if (answer === undefined)
    return [
      headerOf(place, replies, titleWithout(replies['Incidents'], `the ${words}`), undefined, choice),
      missing(place, 'What happened', replies['Incidents']),
    ];
  const scope = node !== undefined && [link(place, route('incidents', frame), '‹ All nodes'), ' · '];
  const title = `The ${words}${node === undefined ? '' : ` of ${node}`}: ${summaryOf(answer)}`;
  // The answer's other notes give the period on the nodes' clock, in a form that `since=` takes as UTC.
  const notes = notesOf(record(answer['period']));
  return [headerOf(place, replies, title, scope, choice), h('div', body(place, answer, 30, frame), notes)];
}

/** @param guest the answer of get_guest, whose last start or stop can lie before the period */
export function guestIncidents(place: ViewContext, reply: Replies[string], guest: Answer, frame: Frame): Child {
  const name = capital(PERIODS[frame].words);
  const answer = answerOf(reply);
  // The header says why it is missing.
  if (answer === undefined) return reply === undefined ? missing(place, name, reply) : latelyPart(place, guest);
  const lastChange = text(record(guest['last_change']), 'summary');
  return part(place, name, summaryOf(answer), [
    frameLinks(place, FRAMES, frame, (each) => route('guest', text(record(guest['subject']), 'id'), each)),
    lastChange && h('p.m.nt', capital(lastChange)),
    body(place, answer, 8, frame),
  ]);
}

/** A search of the journal and a later page have only events. A timeline's notes are about its text, which has fewer. */
export function incidentsCard(place: ViewContext, answer: Answer): Child {
  const hasIncidents = answer['period'] !== undefined;
  const excerpt = text(answer, 'log_excerpt');
  return [
    headerOf(place, { Answer: { answer } }, summaryOf(answer), filtersOf(record(answer['asked']))),
    hasIncidents ? body(place, answer, 8, 'week') : folded(rows(answer, 'events'), 20, eventList),
    excerpt !== undefined && h('details.mo', h('summary', "The task's log"), h('pre', excerpt)),
    !hasIncidents && notesOf(answer),
    links(place, ['incidents', 'The last 7 days']),
  ];
}

function summaryOf(answer: Answer): string {
  return text(record(answer['period']), 'title') ?? text(answer, 'summary') ?? '';
}

/** @param most how many rows a list shows before the rest is folded */
function body(place: ViewContext, answer: Answer, most: number, frame: Frame): Child {
  const evidence = groupBy(rows(answer, 'events'), (event) => number(event, 'incident'));
  const incidents = rows(answer, 'incidents').toSorted((a, b) => lastTime(b) - lastTime(a));
  const list = (those: readonly Row[]): Child =>
    those.map((one) => incidentRow(place, one, evidence.get(number(one, 'id')) ?? []));
  const reboots = incidents.filter(isReboot);
  const others = incidents.filter((one) => !isReboot(one));
  const rest = evidence.get(undefined) ?? [];
  return [
    incidentLanes(answer, (node) => link(place, route('incidents', frame, node), node)),
    reboots.length > 0 && h('div.is', h('h2', 'Reboots'), folded(reboots, most, list)),
    others.length > 0 && h('div.is', reboots.length > 0 && h('h2', 'Other incidents'), folded(others, most, list)),
    rest.length > 0 &&
      h(
        'details.mo.is',
        { open: incidents.length === 0 && rest.length <= most },
        h('summary', count(rest.length, incidents.length === 0 ? 'event' : 'other event')),
        eventList(rest.toReversed()),
      ),
  ];
}

function folded(all: readonly Row[], most: number, list: (those: readonly Row[]) => Child): Child {
  const rest = all.slice(most);
  return [list(all.slice(0, most)), rest.length > 0 && h('details.mo', h('summary', `${rest.length} more`), list(rest))];
}

function lastTime(incident: Row): number {
  return Math.max(...timesOf(incident));
}

function incidentRow(place: ViewContext, incident: Row, events: readonly Row[]): Element {
  const [title, node, labels] = [titleOf(incident), text(incident, 'node'), texts(incident, 'guest_labels')];
  const guests = texts(incident, 'guests').map((vmid, at) => ({ vmid, label: labels[at] ?? vmid }));
  const reason = sentenceOf(incident, 'reason');
  const times = number(incident, 'times') ?? 1;
  const words = title.split(/[\s():,]+/);
  const unnamed = guests.filter(({ vmid }) => !words.includes(vmid)).map(({ label }) => label);
  const touched = texts(incident, 'touched').filter((name) => !words.includes(name.replace(/^storage '|'$/g, '')));
  const elsewhere = nodesOf(incident).filter((one) => !words.includes(one));
  const where = [
    elsewhere.length > 0 && `${elsewhere.length < nodesOf(incident).length ? 'also seen on' : 'on'} ${shortList(elsewhere, 3)}`,
    unnamed.length > 0 && `${unnamed.length === 1 ? 'guest' : 'guests'} ${shortList(unnamed, 3)}`,
    touched.length > 0 && `involves ${shortList(touched, 2)}`,
  ];
  const ofGuests = guests.map(({ vmid, label }) => [route('guest', vmid), `Guest ${label}`] as const);
  const ofNode = node === undefined ? [] : [[route('metrics', 'node', node, 'week'), `Metrics of ${node}`] as const];
  return h(
    isReboot(incident) ? 'details.in.rb' : 'details.in',
    { id: idOf(incident) },
    h(
      'summary',
      markOf(incident),
      h('span.m', shortTime(lastTime(incident))),
      h('span', h('b', title), ' ', h('small', [...where, times > 1 && `${times} times`].filter(Boolean).join(' · '))),
      h('span', capital(reason) !== title && reason),
    ),
    eventList(events.length > 0 ? events : [incident]),
    links(place, ...ofGuests, ...ofNode),
  );
}

function eventList(events: readonly Row[]): Child {
  return [h('ol.ev', events.slice(0, MAX_EVENTS).map(eventRow)), andMore(events.length - MAX_EVENTS)];
}

function eventRow(event: Row): Element {
  const when = `${shortTime(time(event, 'time') ?? 0, true)} · ${text(event, 'node') ?? 'cluster'}`;
  const words = QUOTED.includes(event['source']) ? h('samp', text(event, 'what')) : h('span', sentenceOf(event, 'what'));
  return h('li', markOf(event), h('span.m', when), words);
}
