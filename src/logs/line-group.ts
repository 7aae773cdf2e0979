/**
 * Turns buckets of similar lines into a `LineGroup` that can be shown. No text from the journal gets into a digest in any
 * other way.
 */

import type { SealedText } from '../redact/sealed-text.ts';
import { DAY, HOUR } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import type { Level, LineGroup, WhyShown } from './digest.ts';
import { shortenError } from './error-line.ts';
import { FAULTS } from './faults.ts';
import { startsContainer } from './guests-of-lines.ts';
import { changedValue, namesIn, wholeFirstLineOf } from './line-shape.ts';
import { withShortReply } from './postfix-lines.ts';
import { quoteOfLine } from './quoted-programs.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';
import { isAppArmorDenial, isTransient, reportsProblem } from './tone.ts';

export type Buckets = readonly [Bucket, ...Bucket[]];

/** As much of a message as can be shown. */
export interface Quote {
  readonly text: string;
  /** True if the message says more than that. */
  readonly isCut: boolean;
}

const MAX_EXAMPLE_CHARS = 180;
/** This many lines suggest a problem where one or two don't. */
const MIN_SUSPECT_LINES = 10;
/** A longer pause starts a new episode. The lines of an hourly job stay in one. */
const MAX_EPISODE_PAUSE_SECONDS = 1.5 * HOUR;

/** Details that are dropped from an example: times, mail delays, memory addresses and sizes. */
const FIGURES: readonly RegExp[] = [
  // Ceph repeats the time, and adds its thread and priority.
  /^\d{4}-\d\d-\d\dT[\d:.+-]+ [\da-f]+ +-?\d+ /,
  / delays?=[\d./]+,| dsn=[\d.]+,| \(in reply to [\w ]+ command\)/g,
  / ip:? ?[\da-f]{8,} sp:? ?[\da-f]{8,}/,
  / total-vm:.*/,
];
/** The same for a denial by AppArmor. */
const APPARMOR_FIGURES = /^audit: type=1400 audit\(\S+\): | (?:class|namespace|pid|fsuid|ouid|requested_mask)=\S+/g;

/** @param buckets oldest first */
export function toLineGroup(buckets: Buckets, whyShown: WhyShown, vmid: number | undefined): LineGroup {
  const [{ template, message, process, task, isProvoked = false }] = buckets;
  const { program, family, priority, fault } = template;
  const quote = quoteOf(template, message);
  const count = countLines(buckets);
  const first = buckets.reduce((time, bucket) => Math.min(time, bucket.first), Number.POSITIVE_INFINITY);
  const last = buckets.reduce((time, bucket) => Math.max(time, bucket.last), 0);
  const level = levelOfGroup(template, { count, first, last, whyShown });
  return {
    program,
    family,
    priority,
    ...exampleOf(quote),
    lastValue: lastValueOf(quote, buckets),
    count,
    isMixed: buckets.some((bucket) => bucket.template.isMixed),
    first,
    last,
    whyShown,
    episodes: episodesOf(buckets.map(({ first, last }) => ({ from: first, to: last }))),
    level,
    isVague: level === 'warning' && fault === undefined && !reportsProblem(template.text),
    vmids: vmid === undefined ? [] : [vmid],
    process,
    isOfTask: task !== undefined,
    isProvoked,
    fault: fault?.kind,
    names: namesIn(quote?.text ?? ''),
    alike: [],
    related: [],
  };
}

/** Undefined if none of the message can be shown. */
export function quoteOf({ program, family }: Pick<Template, 'program' | 'family'>, message: SealedText): Quote | undefined {
  if (family === undefined) return undefined;
  const text = quoteOfLine(program, family, wholeFirstLineOf(message.abridged));
  return text === undefined ? undefined : { text, isCut: text.trim() !== message.abridged.trim() };
}

function exampleOf(quote: Quote | undefined): Pick<LineGroup, 'example' | 'cut'> {
  if (quote === undefined) return { example: undefined };
  const line = withoutFigures(quote.text);
  const example = shortenError(withShortReply(line), MAX_EXAMPLE_CHARS);
  if (quote.isCut) return { example, cut: 'withheld' };
  const isWhole = example === shortenError(line, Number.POSITIVE_INFINITY);
  return isWhole ? { example } : { example, cut: 'shortened' };
}

/** Drops the figures that say little. Otherwise a long line would be cut in the middle, where it says what happened. */
function withoutFigures(message: string): string {
  if (isAppArmorDenial(message)) return message.replace(APPARMOR_FIGURES, '');
  return FIGURES.reduce((text, pattern) => text.replace(pattern, ''), message);
}

/** Returns the measure in the newest line, such as `98%`, if it differs from that in the quoted line. */
function lastValueOf(quote: Quote | undefined, buckets: Buckets): string | undefined {
  if (countLines(buckets) === 1) return undefined;
  const { template, lastMessage } = buckets.reduce((newest, bucket) => (bucket.lastPlace > newest.lastPlace ? bucket : newest));
  return changedValue(quote?.text, quoteOf(template, lastMessage)?.text);
}

/** Merges the periods that are close together. */
export function episodesOf(periods: readonly Period[]): readonly Period[] {
  const episodes: { from: number; to: number }[] = [];
  for (const { from, to } of periods.toSorted((a, b) => a.from - b.from)) {
    const current = episodes.at(-1);
    if (current === undefined || from - current.to > MAX_EPISODE_PAUSE_SECONDS) episodes.push({ from, to });
    else current.to = Math.max(current.to, to);
  }
  return episodes;
}

export function countLines(buckets: readonly { readonly count: number }[]): number {
  return buckets.reduce((lines, { count }) => lines + count, 0);
}

/** Goes by the lines' tone, and by how often they came. */
function levelOfGroup(
  { tone, family, fault, text }: Template,
  { count, first, last, whyShown }: Pick<LineGroup, 'count' | 'first' | 'last' | 'whyShown'>,
): Level {
  if (fault !== undefined) return FAULTS[fault.kind].seriousness === 'mild' ? 'warning' : 'error';
  const isQuoted = family !== undefined;
  const perHour = count / Math.max((last - first) / HOUR, 1);
  const isSudden = (whyShown === 'new' || whyShown === 'burst') && perHour >= MIN_SUSPECT_LINES;
  // What suddenly repeats is suspect, whatever its words.
  if (isSudden && tone === 'plain' && isQuoted) return 'warning';
  if (isSudden && startsContainer({ family, text })) return 'warning';
  // QEMU keeps no log: what it prints is a complaint, in whatever words.
  if (tone === 'plain' && family === 'guests' && text.startsWith('kvm: ')) return 'warning';
  if (tone !== 'error' && tone !== 'warning') return 'info';
  // A transient problem, such as a mistyped password, matters only if it keeps coming.
  if (isTransient(text)) {
    const perDay = count / Math.max((last - first) / DAY, 1);
    const lines = whyShown === 'chronic' ? perDay : count;
    return lines < MIN_SUSPECT_LINES ? 'info' : 'warning';
  }
  if (isQuoted) return tone;
  // The user can't verify a line that isn't quoted, so it counts one level less.
  return tone === 'error' || count >= MIN_SUSPECT_LINES ? 'warning' : 'info';
}
