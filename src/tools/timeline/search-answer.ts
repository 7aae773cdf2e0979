/** The timeline's answer to `grep=` and `service=`: the journal's own lines, ordinary ones included. */

import { inOrder } from '../../answer/page.ts';
import { sentences } from '../../answer/summary.ts';
import { counted, isoTime, shortList, sum } from '../../answer/units.ts';
import { mergeGaps, withGaps } from '../../api/reading.ts';
import { readingNotes } from '../../logs/grep.ts';
import { gradeOf } from '../../logs/line-grade.ts';
import { guestNamedIn } from '../../logs/line-shape.ts';
import { isTransient } from '../../logs/tone.ts';
import { GRADES, type Grade } from '../../models/incidents/timeline.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, offlineGaps, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import {
  type FoundLine,
  type FoundLines,
  findLines,
  hasWords,
  type LineSearch,
  parseWords,
  wordsOf,
} from '../../pve/logs/find-lines.ts';
import { readSharingTime } from '../../pve/logs/read-digest.ts';
import { noServiceNotes } from '../../pve/logs/service-filter.ts';
import type { Words } from '../../util/words/phrase.ts';
import { linesAroundStep, searchArguments, searchStep } from '../common/search-steps.ts';
import { hasOwnName, ownersStep } from '../common/unquoted-step.ts';
import { type FoundEvent, foundEvents } from './found-events.ts';
import type { TimelineQuery } from './read-sources.ts';

const MAX_NAMES = 12;

interface SearchQuery extends TimelineQuery {
  readonly grep?: string | undefined;
  readonly service?: string | undefined;
  readonly severity?: Grade | undefined;
  /** True if the period has no end of its own, so that its newest lines matter most. */
  readonly isNewestFirst: boolean;
}

interface Searched extends Omit<FoundLines, 'lines'> {
  readonly events: readonly FoundEvent[];
}

export async function searchAnswer(call: Call, inventory: Inventory, query: SearchQuery, ofPeriod: readonly string[]) {
  const search = await searchOf(query);
  const only = query.node ?? query.guest?.node;
  const nodes = onlineNodes(inventory).filter((node) => node === (only ?? node));
  const { data: searched, ...unread } = await readSharingTime(call, nodes, async (node, maxMs) => {
    const { data, ...gaps } = await findLines(call, node, search, maxMs);
    const { lines, ...rest } = data;
    return withGaps({ ...rest, events: foundEvents(node, query.isNewestFirst ? lines : lines.toReversed()) }, gaps);
  });
  const key = ({ time, node, place }: FoundEvent) => [query.isNewestFirst ? -time : time, node, place];
  const events = inOrder(
    searched.flatMap((one) => one.events),
    key,
  );
  const isWhole = searched.filter((one) => one.isWhole).length === (only === undefined ? inventory.nodes.length : 1);
  // The text's column of times ends with the minute.
  const withSeconds = events.map((event) => ({ ...event, what: `${isoTime(event.time)?.slice(11, 19)} ${event.what}` }));
  const gaps = mergeGaps(unread, offlineGaps(inventory, only === undefined ? undefined : new Set([only])));
  return {
    ...(searched.length === 0 ? { headline: "Can't search the journal: it wasn't read." } : linesOf(searched, query, isWhole)),
    sections: { events: { rows: events, key } },
    inText: { events: { rows: withSeconds, key } },
    gaps,
    essentialGaps: gaps,
    gapsInHeadline: { ...gaps, problems: [] },
    notes: searched.length === 0 ? [] : [...ofPeriod, ...syntaxNotes(searched, search), ...notesOf(searched, query)],
    next: [
      ...furtherStep(searched, query),
      ...(hasWords(search) ? contextStep(events) : []),
      ...(events.length === 0 ? noMatchStep(searched, search) : withheldStep(events, search)),
    ],
  };
}

async function searchOf({ from, to, guest, grep = '*', service, severity = 'info' }: SearchQuery): Promise<LineSearch> {
  const isSevere = (line: FoundLine): boolean => severity === 'info' || GRADES.indexOf(gradeOf(line)) <= GRADES.indexOf(severity);
  const isOfGuest = ({ text = '' }: FoundLine): boolean => guest === undefined || guestNamedIn(text) === guest.vmid;
  const keeps = (line: FoundLine): boolean => isOfGuest(line) && isSevere(line);
  return { from, to, grep: await parseWords(grep), vmid: guest?.vmid, service, keeps };
}

function linesOf(searched: readonly Searched[], query: SearchQuery, isWhole: boolean) {
  const events = searched.flatMap((one) => one.events);
  const quoted = sum(events.map(({ first, count }) => (first.text === undefined ? 0 : count)));
  const unquoted = sum(events.map(({ count }) => count)) - quoted;
  const read = counted(sum(searched.map(({ linesRead }) => linesRead)), 'journal line');
  const nodes = searched.map(({ node }) => node);
  const wanted = searchArguments({ grep: query.grep, service: query.service, vmid: query.guest?.vmid, severity: query.severity });
  const order = query.isNewestFirst && events.length > 1 ? ', newest first' : '';
  return {
    headline: sentences([
      `Found ${quoted} of ${read} on ${shortList(nodes)} with ${wanted}${isWhole ? '' : ', but not all of the journal was searched'}`,
      unquoted > 0 && `${unquoted} more can only be counted, as their text isn't quoted`,
    ]),
    subline: `From ${isoTime(query.from)} to ${isoTime(query.to)}${order}.`,
  };
}

function syntaxNotes(searched: readonly Searched[], { grep }: LineSearch): readonly string[] {
  const hasService = searched.some(({ otherPrograms }) => otherPrograms === undefined);
  if (!hasService) return noServiceNotes(searched.flatMap(({ otherPrograms = [] }) => [...otherPrograms]));
  const readings = searched.map(({ matched }) => matched);
  return readingNotes(grep, readings);
}

function notesOf(searched: readonly Searched[], { guest, grep = '*', severity = 'info' }: SearchQuery): readonly string[] {
  if (guest === undefined && grep === '*' && severity === 'info') return [];
  const programs = [...new Set(searched.flatMap(({ unquoted }) => [...unquoted]))];
  const ofPrograms = programs.length === 0 ? '' : `, nor the text of these programs: ${shortList(programs, MAX_NAMES)}`;
  return [
    `What is redacted or cut from a line wasn't searched${ofPrograms}.`,
    ...(guest === undefined ? [] : [`Only lines that name the guest count. grep=${guest.vmid} alone searches every node.`]),
  ];
}

function furtherStep(searched: readonly Searched[], query: SearchQuery): readonly Words[] {
  const cut = searched.find(({ isWhole, from }) => !isWhole && from > query.from && from < query.to - 1);
  if (cut === undefined) return [];
  return [searchStep({ ...query, node: cut.node, vmid: query.guest?.vmid, to: cut.from }, 'continues the search')];
}

function contextStep(events: readonly FoundEvent[]): readonly Words[] {
  const problem = events.find(({ severity, first }) => severity !== 'info' && !isTransient(first.text ?? ''));
  return problem === undefined ? [] : [linesAroundStep(problem.node, problem.time)];
}

function noMatchStep([one]: readonly Searched[], { grep: [first], vmid, from, to }: LineSearch): readonly Words[] {
  // The owner's command takes literal text.
  const word = first?.pattern === undefined ? wordsOf(first?.text ?? '')[0] : first.pattern.word;
  const grep = word || vmid?.toString();
  if (one === undefined || grep === undefined) return [];
  return [ownersStep({ node: one.node, grep, from, to }, "any matches that aren't quoted")];
}

function withheldStep(events: readonly FoundEvent[], search: LineSearch): readonly Words[] {
  const withheld = events.filter(({ first }) => first.isCut && hasOwnName(first));
  // Among all the lines of a period, an ordinary one is only a bystander.
  const isAskedFor = hasWords(search) || search.service !== undefined;
  const event = withheld.find(({ severity }) => severity !== 'info') ?? (isAskedFor ? withheld[0] : undefined);
  if (event === undefined) return [];
  return [
    ownersStep({ node: event.node, service: event.first.program, from: event.from, to: search.to }, "that program's whole lines"),
  ];
}
