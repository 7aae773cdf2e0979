/** What a node logged last before it went down without a shutdown. */

import { groupBy } from '../util/collections/group-by.ts';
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
  isOld(line: Bucket): boolean;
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

/** @param next the session that followed, whose boot shows what every boot prints */
export function examineSessionEnd(session: BootSession, next: BootSession): Ending {
  const byShape = groupBy(session.all, ({ template }) => template.shape);
  const newestFirst = session.all.filter(({ template }) => template.tone !== 'detail').sort((a, b) => b.lastPlace - a.lastPlace);
  const end = newestFirst[0]?.last ?? 0;
  const noise = findBootNoise(session, next);

  const beganInLastHour = ({ template }: Bucket): boolean => end - (byShape.get(template.shape)?.[0].first ?? end) < HOUR;
  const isUsual = (bucket: Bucket): boolean =>
    !beganInLastHour(bucket) && countLines(byShape.get(bucket.template.shape) ?? []) >= MIN_USUAL_LINES;
  const isRecent = (bucket: Bucket): boolean => end - bucket.last < RECENT_SECONDS && !noise.has(bucket) && !bucket.isProvoked;

  const recent = newestFirst.filter((bucket) => isRecent(bucket) && !PORT_CHATTER.test(bucket.template.text));
  // A guest's start is routine, and yet can be what froze the node.
  const notable = recent.filter(({ template }) => template.tone !== 'routine' || template.vmid !== undefined);
  const newLines = recent.filter(isQuoted).filter(beganInLastHour);
  const hasComplained = notable.some(complains);
  // A node can freeze in the middle of a report such as a call trace, before the line that sums it up.
  const unfinishedReport = hasComplained
    ? []
    : session.all.filter((bucket) => bucket.template.tone === 'detail' && isRecent(bucket));

  const lines = pickDistinct([
    ...newestFirst.slice(0, 1).map((bucket) => (noise.has(bucket) ? asRoutine(bucket) : bucket)),
    ...recent.filter(({ template }) => template.fault !== undefined),
    ...unfinishedReport.slice(0, 1),
    ...newLines.filter(({ template }) => isProblem(template.tone)),
    ...newLines,
    ...notable.filter(isQuoted),
    ...notable.filter(beganInLastHour),
  ]);

  const wereLastMinutesRead = session.bootedAt !== undefined || session.all.some(({ first }) => end - first >= RECENT_SECONDS);
  const showsProblem = hasComplained || unfinishedReport.length > 0;
  return {
    lines,
    isOld: (line) => line.template.fault === undefined && !beganInLastHour(line),
    isQuiet: wereLastMinutesRead && !showsProblem && notable.every(isUsual) && countLines(notable) < MIN_BUSY_LINES,
  };
}

/** Returns the first few lines that differ in shape, in the journal's order. */
function pickDistinct(mostRelevantFirst: readonly Bucket[]): readonly Bucket[] {
  const distinct = [...groupBy(mostRelevantFirst, ({ template }) => template.shape).values()].map(([bucket]) => bucket);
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
