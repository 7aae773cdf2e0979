/** The timeline of incidents: a horizontal lane for each node, hatched where its journal wasn't read. */

import { isoMinute } from '../answer/units.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { lengthOf, type Period } from '../util/time/period.ts';
import { type Answer, number, type Row, record, rows, text, texts, time } from './answers.ts';
import { muted } from './elements.ts';
import { byName, shortTime } from './format.ts';
import { axisPosition, timeAxis, timeGrid } from './time-axis.ts';
import { ARIA_HIDDEN, type Child, type Element, h } from './tree.ts';

/** SVG paths around the origin: a circle, a triangle, a square and a flag. Later ones get a lane's upper rows. */
const SHAPES: Readonly<Record<string, string>> = {
  info: 'M-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0',
  warning: 'M0-5.5l5.5 10h-11z',
  error: 'M-4.5-4.5h9v9h-9z',
  reboot: 'M-1.5 8v-16h11l-3 4 3 4h-8v8z',
};
const JOURNAL_GAP_WORDING: Readonly<Record<string, string>> = {
  partly: 'partly read',
  unread: 'journal not read',
  offline: 'offline',
};
/** With more, the axis below is out of sight, so there is one above too. */
const MAX_LANES_WITH_ONE_AXIS = 12;

const ROW_PX = 18;
/** The room above a lane's first row and below its last. */
const PADDING_PX = 5;
/** The share of a lane that a mark needs on a phone, with room for a finger. */
const MARK_WIDTH = 0.06;
/** Limit: further incidents of the same time share a lane's last row, and are reached through the list. */
const MAX_ROWS = 12;

export function isReboot(incident: Row): boolean {
  return incident['boot'] !== undefined;
}

export function titleOf(incident: Row): string {
  return text(incident, 'title') ?? '';
}

export function incidentNodes(incident: Row): readonly string[] {
  const nodes = texts(incident, 'nodes');
  return nodes.length > 0 ? nodes : [text(incident, 'node') ?? ''];
}

/**
 * Returns the incidents, each with an `anchor`: the id of its element, which a later answer gives it too. That is its title and its
 * time, since the tool's `id` is only a position. A fault that recurs, or lasts from before the period, has only its title, because
 * its first time moves with the period.
 *
 * Limit: an anchor changes when its fault first recurs. Of several such faults with one title, only the oldest goes without its time.
 */
export function incidentsOf(answer: Answer): readonly Row[] {
  const period = periodOfAnswer(answer);
  const startOf = (incident: Row): number => Math.min(...incidentTimes(incident));
  function mayMove(incident: Row): boolean {
    const start = startOf(incident);
    const lastsFromEdge = start < period.from + MARK_WIDTH * lengthOf(period) && (time(incident, 'until') ?? start) > start;
    return lastsFromEdge || (number(incident, 'times') ?? 1) > 1;
  }
  const oldestFirst = rows(answer, 'incidents').toSorted((a, b) => startOf(a) - startOf(b));
  return [...groupBy(oldestFirst, titleOf)].flatMap(([title, namesakes]) => {
    const untimed = namesakes.find(mayMove);
    return namesakes.map((incident) => {
      const name = incident === untimed ? title : `${title} ${isoMinute(startOf(incident))}`;
      return { ...incident, anchor: name.replace(/[^\p{L}\d]+/gu, '-') };
    });
  });
}

function periodOfAnswer(answer: Answer): Period {
  const period = record(answer['period']);
  return { from: time(period, 'from') ?? 0, to: time(period, 'to') ?? 0 };
}

function shapeName(row: Row): string {
  return isReboot(row) ? 'reboot' : (text(row, 'severity') ?? 'info');
}

/**
 * An error is red (`bad`), unless it is an incident that isn't `serious`. That is amber (`warn`), like a warning. Single
 * events have no `serious` column.
 */
function colourClass({ severity, serious }: Row): string {
  if (severity === 'error' && (serious === undefined || serious === true)) return 'bad';
  return severity === 'error' || severity === 'warning' ? 'warn' : '';
}

function drawShape(row: Row): Element {
  return h('path', { d: SHAPES[shapeName(row)], class: colourClass(row) });
}

/** The mark of an incident or an event, for a line of text. */
export function incidentMark(row: Row): Element {
  return h('svg.incident-mark', { role: 'img', 'aria-label': text(row, 'severity'), viewBox: '-7 -13 18 26' }, drawShape(row));
}

/** Returns the times to mark, in epoch seconds. A reboot's mark stands at the boot, not where the problem before it began. */
export function incidentTimes(incident: Row): readonly number[] {
  if (isReboot(incident)) return [time(incident, 'until') ?? 0];
  return texts(incident, 'occurrences').map((each) => Date.parse(each) / 1000);
}

export function incidentLanes(answer: Answer, linkTo: (node: string) => Child): Child {
  const period = periodOfAnswer(answer);
  const journalByNode = new Map(rows(answer, 'nodes').map((row) => [text(row, 'node') ?? '', row]));
  // Put an incident in the lane of each node that it involves, but a reboot only in that of the node that rebooted.
  const incidentsOnNodes = incidentsOf(answer).flatMap((row) =>
    (isReboot(row) ? [text(row, 'node') ?? ''] : incidentNodes(row)).map((node) => ({ node, row })),
  );
  const byNode = groupBy(incidentsOnNodes, ({ node }) => node);
  const grid = timeGrid(period);
  const lanes = [...new Set([...journalByNode.keys(), ...byNode.keys()])].sort(byName).map((node) => {
    const journal = journalByNode.get(node) ?? {};
    const name = node === '' ? 'cluster' : linkTo(node);
    return [
      h('p', h('b', name), ' ', muted(JOURNAL_GAP_WORDING[text(journal, 'journal') ?? ''])),
      drawLane(period, grid, journal, byNode.get(node)?.map(({ row }) => row) ?? []),
    ];
  });
  const axis = [h('span'), timeAxis(period)];
  return h('div.lanes', lanes.length > MAX_LANES_WITH_ONE_AXIS && axis, lanes, axis);
}

/** A lane is hidden from screen readers and the keyboard, because the list below it has the same information. */
function drawLane(period: Period, grid: Child, journal: Row, incidents: readonly Row[]): Element {
  const markRows = arrangeInRows(period, incidents);
  const height = 2 * PADDING_PX + ROW_PX * Math.max(1, markRows.length);
  // The hatching runs from the period's start to where the journal was read from, or to the end if none of it was.
  const unreadSpan = { y: height / 2 - 3, height: 6, width: axisPosition(period, time(journal, 'journal_from') ?? period.to) };
  return h(
    'svg',
    { ...ARIA_HIDDEN, height },
    grid,
    h('line.lane-edge', { x2: '100%', y1: '100%', y2: '100%' }),
    journal['journal'] !== 'read' && h('rect.unrecorded', unreadSpan),
    markRows.map((row, index) => row.map((incident) => drawMarks(period, incident, PADDING_PX + ROW_PX * (index + 0.5)))),
  );
}

/** Puts each incident into the first row in which its marks cover no other's. Reboots and errors choose first. */
function arrangeInRows(period: Period, incidents: readonly Row[]): readonly (readonly Row[])[] {
  const importance = (incident: Row): number => Object.keys(SHAPES).indexOf(shapeName(incident));
  const markSeconds = MARK_WIDTH * lengthOf(period);
  const markRows: { incidents: Row[]; times: number[] }[] = [];
  for (const incident of incidents.toSorted((a, b) => importance(b) - importance(a))) {
    const times = incidentTimes(incident);
    const isNear = (other: number): boolean => times.some((at) => Math.abs(at - other) < markSeconds);
    const row = markRows.find((each, index) => index === MAX_ROWS - 1 || !each.times.some(isNear));
    row?.incidents.push(incident);
    row?.times.push(...times);
    if (row === undefined) markRows.push({ incidents: [incident], times: [...times] });
  }
  return markRows.map((row) => row.incidents);
}

/**
 * Draws a mark at each known time. A dotted line stands for a problem that lasted, or for the runs of a failing task between
 * its first and last, whose times aren't known.
 */
function drawMarks(period: Period, incident: Row, y: number): Child {
  const knownTimes = incidentTimes(incident);
  const [first, last] = [Math.min(...knownTimes), time(incident, 'until') ?? Math.max(...knownTimes)];
  const [x1, x2] = [first, last].map((at) => axisPosition(period, at));
  const mark = (at: number): Element =>
    h(
      'svg',
      { x: axisPosition(period, at), y, 'data-opens': text(incident, 'anchor') },
      h('title', `${shortTime(at)}: ${titleOf(incident)}`),
      drawShape(incident),
    );
  // The column `times` says how often the incident occurred.
  const needsDottedLine = (number(incident, 'times') ?? 1) > knownTimes.length || (knownTimes.length === 1 && last > first);
  return [
    needsDottedLine && h('line', { class: `duration ${colourClass(incident)}`, x1, x2, y1: y + 7, y2: y + 7 }),
    knownTimes.map(mark),
  ];
}
