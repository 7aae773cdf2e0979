/** Puts unusual lines in order: the most severe incident first, and in each incident the first cause ahead of its effects. */

import { groupBy } from '../collections/group-by.ts';
import { MINUTE } from '../time/durations.ts';
import type { LineGroup } from './digest.ts';
import { inOrder } from './fold-lines.ts';
import type { Candidate } from './unusual-lines.ts';

/** Trouble that begins within so many seconds of other trouble is taken for the same incident. */
const INCIDENT_SECONDS = 2 * MINUTE;
/** So is trouble within this time, if the earlier trouble goes on or the same daemon reports both. */
const SLOW_INCIDENT_SECONDS = 15 * MINUTE;
const LINKS_TRIED = 10;
/** Each incident gets so many lines before any gets more, so that the effects of one don't hide another. */
const FIRST_OF_INCIDENT = 3;
const BEFORE_END_SECONDS = 15 * MINUTE;

/** An upgrade or an administrator at work has more programs than this say something new at once. */
const FEW_PROGRAMS = 2;
const MAX_UNEXPLAINED = 2;

const LEVEL_WEIGHT = { error: 4, warning: 3, info: 0 };

/** @param ends the times at which the node went down */
export function ranked(candidates: readonly Candidate[], ends: readonly number[]): readonly LineGroup[] {
  const weights = new Map(candidates.map((candidate) => [candidate, weightOf(candidate, ends)]));
  const weight = (candidate: Candidate | undefined): number => (candidate && weights.get(candidate)) ?? 0;
  const heaviestFirst = (some: readonly Candidate[]): readonly Candidate[] => some.toSorted((a, b) => weight(b) - weight(a));

  const incidents = incidentsIn(inOrder(candidates.filter(({ group }) => group.level !== 'info')))
    .map((lines) => ({ lines, heaviest: heaviestFirst(lines) }))
    // Of incidents that weigh about the same, the earlier one stays ahead.
    .sort((a, b) => Math.round(weight(b.heaviest[0])) - Math.round(weight(a.heaviest[0])));
  // The first line is the likeliest cause, and the heaviest must not be lost among the effects.
  const firstOfEach = incidents.flatMap(({ lines, heaviest }) =>
    quotedFirst(inOrder([...new Set([...firstQuoted(lines), ...heaviest])].slice(0, FIRST_OF_INCIDENT))),
  );
  const others = heaviestFirst(candidates.filter(({ group }) => group.level === 'info'));
  const onset = firstOfEach[0]?.bucket;
  const unexplained = others.filter(unexplainedAmong(candidates)).slice(0, MAX_UNEXPLAINED);
  const order = [
    ...firstOfEach,
    ...others.filter(({ group }) => group.category === 'burst'),
    ...unexplained,
    // A cause needn't sound like trouble.
    ...others.filter(
      ({ bucket }) => onset !== undefined && bucket.place < onset.place && onset.first - bucket.first < INCIDENT_SECONDS,
    ),
    ...incidents.flatMap(({ lines }) => lines),
    ...others,
  ];
  return [...new Set(order)].map((line) => (unexplained.includes(line) ? { ...line.group, isUnexplained: true } : line.group));
}

/** No list of words knows every fault, and before 9.2.4 no priority helps. */
function unexplainedAmong(all: readonly Candidate[]): (candidate: Candidate) => boolean {
  const slotOf = ({ group }: Candidate): number => Math.floor(group.first / INCIDENT_SECONDS);
  const bySlot = groupBy(all, slotOf);
  const programsIn = new Map([...bySlot].map(([slot, lines]) => [slot, new Set(lines.map(({ group }) => group.program))]));
  return (candidate) => {
    const { tone, family } = candidate.bucket.template;
    if (tone !== 'plain' || candidate.group.category !== 'new') return false;
    // These tell of what people and timers do.
    if (family === undefined || family === 'proxmox' || family === 'systemd') return false;
    const near = [-1, 0, 1].flatMap((step) => [...(programsIn.get(slotOf(candidate) + step) ?? [])]);
    return new Set(near).size <= FEW_PROGRAMS;
  };
}

/** @param trouble oldest first */
function incidentsIn(trouble: readonly Candidate[]): readonly (readonly Candidate[])[] {
  const incidents: Candidate[][] = [];
  for (const candidate of trouble.filter(({ isOld }) => !isOld)) {
    const current = incidents.at(-1);
    if (current?.slice(-LINKS_TRIED).some((earlier) => leadsTo(earlier.group, candidate.group))) current.push(candidate);
    else incidents.push([candidate]);
  }
  // An old fault's first line in the period is not its beginning, so it causes nothing.
  return [...incidents, ...trouble.filter(({ isOld }) => isOld).map((old) => [old])];
}

function leadsTo(earlier: LineGroup, later: LineGroup): boolean {
  const delay = Math.abs(later.first - earlier.first);
  if (delay <= INCIDENT_SECONDS) return true;
  const goesOn = later.first - earlier.last <= INCIDENT_SECONDS;
  const isSameVoice = earlier.program === later.program && later.program !== 'kernel';
  return delay <= SLOW_INCIDENT_SECONDS && (goesOn || isSameVoice);
}

function isQuoted({ group }: Candidate): boolean {
  return group.example !== undefined;
}

function firstQuoted(lines: readonly Candidate[]): readonly Candidate[] {
  return lines.filter(isQuoted).slice(0, 1);
}

function quotedFirst(lines: readonly Candidate[]): readonly Candidate[] {
  return [...lines.filter(isQuoted), ...lines.filter((line) => !isQuoted(line))];
}

function weightOf(candidate: Candidate, ends: readonly number[]): number {
  const { group, bucket, isOld } = candidate;
  if (isOld) return LEVEL_WEIGHT[group.level] - 1;
  let weight = LEVEL_WEIGHT[group.level] + Math.min(Math.log10(group.count), 2);
  if (group.fault !== undefined && group.level === 'error') weight += 4;
  if (group.category === 'rare') weight -= 0.5;
  if (bucket.template.family === 'kernel') weight += 1;
  if (bucket.template.tone === 'harmless') weight -= 1.5;
  if (!isQuoted(candidate)) weight -= 2;
  if (ends.some((end) => group.last <= end && end - group.last < BEFORE_END_SECONDS)) weight += 2;
  return weight;
}
