/**
 * Turns the journal lines that a search found into events, merging repeated lines. Lines are compared by the text that is
 * shown, so a count reveals nothing about text that was cut.
 */

import { counted, isoTime } from '../../answer/units.ts';
import type { Level } from '../../logs/digest.ts';
import { type NamedFault, recogniseFault } from '../../logs/faults.ts';
import { levelOfLine } from '../../logs/line-level.ts';
import { changedValue, guestNamedIn, withoutStamps } from '../../logs/line-shape.ts';
import type { EventBase } from '../../models/incidents/timeline.ts';
import type { FoundLine } from '../../pve/logs/find-lines.ts';
import { groupBy } from '../../util/collections/group-by.ts';

/** Above this many groups of identical lines (about a page), lines that differ only in their numbers are merged too. */
const MAX_EXACT_GROUPS = 60;

type Lines = readonly [FoundLine, ...FoundLine[]];

export interface FoundEvent extends Omit<EventBase, 'level'> {
  readonly severity: Level;
  readonly node: string;
  /** The line that stands for the others. */
  readonly first: FoundLine;
  /** The time of the oldest line. */
  readonly from: number;
  readonly count: number;
  /** The event's position among those of its node, from 0. */
  readonly place: number;
}

/** @param lines oldest first or newest first, as the answer lists them */
export function foundEvents(node: string, lines: readonly FoundLine[]): readonly FoundEvent[] {
  const exactGroups = groupBy(lines, (line) => groupKey(line, comparableText(line)));
  if (exactGroups.size <= MAX_EXACT_GROUPS) return toEvents(node, exactGroups);
  // Lines of one `kind` differ only in their numbers. Those that report a fault are kept apart from those that don't, because
  // a number alone can make the difference: `active with 1 out of 2 mirrors`.
  const faultLines = new Set([...exactGroups.values()].filter(([line]) => faultOf(line) !== undefined).flat());
  const similarGroups = groupBy(lines, (line) => groupKey(line, `${faultLines.has(line)} ${line.kind}`));
  return toEvents(node, similarGroups);
}

function toEvents(node: string, groups: ReadonlyMap<string, Lines>): readonly FoundEvent[] {
  return [...groups.values()].map((group, place) => {
    const [first] = group;
    return {
      time: first.time,
      source: first.family === 'kernel' ? 'kernel' : 'journal',
      severity: levelOfLine(first),
      node,
      vmid: guestNamedIn(first.text ?? ''),
      what: describeLines(group),
      first,
      from: Math.min(first.time, lastListedTime(group)),
      count: group.length,
      place,
    };
  });
}

function comparableText({ text }: FoundLine): string | undefined {
  return text && withoutStamps(text);
}

function faultOf({ family, text = '' }: FoundLine): NamedFault | undefined {
  return family && recogniseFault(family, text);
}

function groupKey({ boot, program, priority }: FoundLine, text: string | undefined): string {
  return JSON.stringify([boot, program, priority, text]);
}

function lastListedTime(lines: Lines): number {
  return (lines.at(-1) ?? lines[0]).time;
}

/** Quotes the first listed line, and says how it repeated. A line has no `text` if it may not be quoted. */
function describeLines(lines: Lines): string {
  const [{ program, text, time }] = lines;
  const end = lastListedTime(lines);
  const words = comparableText(lines[0]);
  const isOldestFirst = end > time;
  const lastValue = isOldestFirst ? changedValue(text, lines.at(-1)?.text) : undefined;
  const span = Math.abs(end - time);
  const remarks = [
    ...(text === undefined || lines.length === 1 ? [] : [`${lines.length} times`]),
    ...(lines.some((line) => comparableText(line) !== words) ? ['with other numbers'] : []),
    ...(lastValue === undefined ? [] : [`last ${lastValue}`]),
    ...(span < 1 ? [] : [`${isOldestFirst ? 'last' : 'first'} at ${isoTime(end)}`]),
  ];
  const line = `${program}: ${text ?? `${counted(lines.length, 'line')}, not quoted`}`;
  return remarks.length === 0 ? line : `${line} (${remarks.join(', ')})`;
}
