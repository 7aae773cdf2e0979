/**
 * What a node logged last before it went down without a shutdown.
 *
 * A session is the journal from one boot to the next. A bucket holds up to a minute of similar lines, and lines have the
 * same shape if they differ only in numbers, paths and devices.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { uniqueBy } from '../util/collections/unique.ts';
import { HOUR, MINUTE } from '../util/time/durations.ts';
import { classifyBootLines } from './boot-noise.ts';
import type { BootSession } from './boot-sessions.ts';
import { countLines } from './line-group.ts';
import type { Bucket } from './tally.ts';
import { isProblem, isTransient } from './tone.ts';

interface Ending {
  /** The last line outside a call trace, and the most relevant ones before it. Oldest first. */
  readonly lines: readonly Bucket[];
  /** Whether such a line came long before the end too. */
  isNothingNew(line: Bucket): boolean;
  /** True if the session's last minutes were read, and had only the usual lines. */
  readonly isQuiet: boolean;
}

const MAX_LAST_LINES = 4;
const RECENT_SECONDS = 10 * MINUTE;
/** From this many lines on, the last minutes weren't quiet, however the lines sound. */
const MIN_BUSY_LINES = 100;
/** A line is usual once it has been logged this often. */
const MIN_USUAL_LINES = 5;

/** The bridges log a dozen lines for each guest that starts or stops. */
const PORT_CHATTER = /\b(?:entered|left) \w+ (?:state|mode)$/;

/** The lines of a session's last minutes, without boot noise and without those that a client's request caused. */
interface LastMinutes {
  /** Newest first, without call traces and {@link PORT_CHATTER}. */
  readonly lines: readonly Bucket[];
  /** Those of `lines` that aren't routine, or name a guest: a guest's start is routine, and yet can freeze the node. */
  readonly notable: readonly Bucket[];
  /** The lines of a call trace or dump that came without a complaint: the node may have frozen before it logged one. */
  readonly unfinishedTrace: readonly Bucket[];
}

/** @param next the session that followed, whose boot shows what every boot prints */
export function examineSessionEnd(session: BootSession, next: BootSession): Ending {
  const [lastLine] = mainLinesNewestFirst(session.all);
  const end = lastLine?.last ?? 0;
  const bootNoise = findBootNoise(session, next);
  const lastMinutes = sortOutLastMinutes(
    session.all.filter((bucket) => end - bucket.last < RECENT_SECONDS && !bootNoise.has(bucket) && !bucket.isProvoked),
  );
  const history = createShapeHistory(session, end);

  const mostRelevantFirst = rankByRelevance(lastMinutes, history);
  // The very last line is always shown, but boot noise mustn't look like a problem.
  if (lastLine !== undefined) mostRelevantFirst.unshift(bootNoise.has(lastLine) ? asRoutine(lastLine) : lastLine);

  const wasReadFromBoot = session.bootedAt !== undefined;
  const wereLastMinutesRead = wasReadFromBoot || session.all.some(({ first }) => end - first >= RECENT_SECONDS);
  return {
    lines: pickDistinct(mostRelevantFirst),
    isNothingNew: (line) => line.template.fault === undefined && !history.beganInLastHour(line),
    isQuiet: wereLastMinutesRead && wereQuiet(lastMinutes, history),
  };
}

function mainLinesNewestFirst(buckets: readonly Bucket[]): readonly Bucket[] {
  return buckets.filter((bucket) => !isPartOfTrace(bucket)).sort((a, b) => b.lastPlace - a.lastPlace);
}

function isPartOfTrace({ template }: Bucket): boolean {
  return template.tone === 'detail';
}

function sortOutLastMinutes(recent: readonly Bucket[]): LastMinutes {
  const lines = mainLinesNewestFirst(recent).filter(({ template }) => !PORT_CHATTER.test(template.text));
  const notable = lines.filter(({ template }) => template.tone !== 'routine' || template.vmid !== undefined);
  return { lines, notable, unfinishedTrace: notable.some(complains) ? [] : recent.filter(isPartOfTrace) };
}

/** What the whole session shows about the lines of a bucket's shape. */
interface ShapeHistory {
  beganInLastHour(bucket: Bucket): boolean;
  isUsual(bucket: Bucket): boolean;
}

function createShapeHistory(session: BootSession, end: number): ShapeHistory {
  const byShape = groupBy(session.all, ({ template }) => template.shape);
  const sameShapeAs = ({ template }: Bucket): readonly Bucket[] => byShape.get(template.shape) ?? [];
  const beganInLastHour = (bucket: Bucket): boolean => end - (sameShapeAs(bucket)[0]?.first ?? end) < HOUR;
  return { beganInLastHour, isUsual: (bucket) => !beganInLastHour(bucket) && countLines(sameShapeAs(bucket)) >= MIN_USUAL_LINES };
}

/** Lists the lines that may explain the end, the likeliest first. A line can appear more than once. */
function rankByRelevance({ lines, notable, unfinishedTrace }: LastMinutes, { beganInLastHour }: ShapeHistory): Bucket[] {
  const newLines = lines.filter(isQuoted).filter(beganInLastHour);
  return [
    ...lines.filter(({ template }) => template.fault !== undefined),
    ...unfinishedTrace.slice(0, 1),
    ...newLines.filter(({ template }) => isProblem(template.tone)),
    ...newLines,
    ...notable.filter(isQuoted),
    ...notable.filter(beganInLastHour),
  ];
}

function wereQuiet({ notable, unfinishedTrace }: LastMinutes, { isUsual }: ShapeHistory): boolean {
  if (notable.some(complains) || unfinishedTrace.length > 0) return false;
  return notable.every(isUsual) && countLines(notable) < MIN_BUSY_LINES;
}

/** Returns the first few lines that differ in shape, in the journal's order. */
function pickDistinct(mostRelevantFirst: readonly Bucket[]): readonly Bucket[] {
  const distinct = uniqueBy(mostRelevantFirst, ({ template }) => template.shape);
  return distinct.slice(0, MAX_LAST_LINES).sort((a, b) => a.lastPlace - b.lastPlace);
}

/**
 * Returns the harmless boot lines that the next boot printed too. If a session ends within minutes, they are among its last
 * lines.
 */
function findBootNoise(session: BootSession, next: BootSession): ReadonlySet<Bucket> {
  const printedAgain = new Set(next.boot.map(({ template }) => template.shape));
  const { significant, doubtful } = classifyBootLines(session, undefined);
  const suspect = new Set([...significant, ...doubtful]);
  return new Set(session.boot.filter((bucket) => printedAgain.has(bucket.template.shape) && !suspect.has(bucket)));
}

function asRoutine(bucket: Bucket): Bucket {
  return { ...bucket, template: { ...bucket.template, tone: 'routine' } };
}

function isQuoted({ template }: Bucket): boolean {
  return template.family !== undefined;
}

function complains({ template: { tone, text } }: Bucket): boolean {
  return isProblem(tone) && !isTransient(text);
}
