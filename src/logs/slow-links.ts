/** A port that comes up slower than before says so in the usual words: only a figure differs. */

import { groupBy } from '../collections/group-by.ts';
import { MINUTE } from '../time/durations.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';

const LINK = /\blink (?:is )?(?:up|down)\b/i;
const SPEED = /\blink (?:is )?up\b\D{0,12}([\d.]+) ?([MG])b/i;
const SLOW_MBPS = 100;
/** A port slows down for wake-on-LAN just before its node goes down. */
const LASTING_SECONDS = 2 * MINUTE;

interface Mode {
  readonly mbps: number;
  readonly isHalf: boolean;
}

/** Returns the same buckets, with those of a port that slowed down and stayed slow as trouble. */
export function withSlowLinks(buckets: readonly Bucket[]): readonly Bucket[] {
  const end = buckets.at(-1);
  if (end === undefined) return buckets;
  const links = buckets.filter(
    ({ template: { family, names, text } }) => family === 'kernel' && names.length > 0 && LINK.test(text),
  );
  const ofPorts = groupBy(links, ({ template }) => template.names.at(-1));
  const slow = new Set([...ofPorts.values()].flatMap((ofPort) => slowdownIn(ofPort, end) ?? []));
  return buckets.map((bucket) => (slow.has(bucket) ? asTrouble(bucket) : bucket));
}

export function isSlowLink({ tone, text }: Template): boolean {
  return tone === 'warning' && SPEED.test(text);
}

function slowdownIn(ofPort: readonly Bucket[], end: Bucket): Bucket | undefined {
  const last = ofPort.toSorted((a, b) => a.lastPlace - b.lastPlace).at(-1);
  // A bucket keeps only its first line, so of several the final speed isn't known.
  if (last === undefined || last.count > 1) return undefined;
  if (last.boot !== end.boot || end.last - last.last < LASTING_SECONDS) return undefined;
  const now = modeOf(last);
  if (now === undefined) return undefined;
  const earlier = ofPort.flatMap((bucket) => modeOf(bucket) ?? []);
  return earlier.some((before) => isSetback(before, now)) ? last : undefined;
}

function isSetback(before: Mode, now: Mode): boolean {
  if (now.mbps <= SLOW_MBPS && now.mbps < before.mbps) return true;
  return now.isHalf && !before.isHalf && now.mbps <= before.mbps;
}

function modeOf({ message: { text } }: Bucket): Mode | undefined {
  const [, figure, unit] = SPEED.exec(text) ?? [];
  if (figure === undefined) return undefined;
  return { mbps: Number(figure) * (unit === 'G' ? 1_000 : 1), isHalf: /\bhalf\b/i.test(text) };
}

/** With a shape of its own, so that the same words at full speed don't make it ordinary. */
function asTrouble(bucket: Bucket): Bucket {
  return { ...bucket, template: { ...bucket.template, tone: 'warning', shape: `${bucket.template.shape} slow` } };
}
