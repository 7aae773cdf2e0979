/**
 * Raises a line to a warning if a network port slows down or leaves its bridge, and stays that way. The kernel logs both in
 * words that sound harmless.
 *
 * A bucket holds similar lines, logged from the time `first` to the time `last`. `lastPlace` is the last one's position in
 * the journal.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { MINUTE } from '../util/time/durations.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';
import { isProblem } from './tone.ts';

const LINK = /\blink (?:is )?(?:up|down)\b/i;
const SPEED = /\blink (?:is )?up\b\D{0,12}([\d.]+) ?([MG])b/i;
const SLOW_MBPS = 100;
/**
 * Matches a guest's port that leaves its bridge. A port that is deleted has `(unregistering)` after its name, and doesn't
 * match.
 */
const LEAVES = /^(?:device )?(?:tap|veth|fwpr)\d+[ip]\d+:? left (?:promiscuous|allmulticast) mode/;
const JOINS = /entered (?:forwarding state|promiscuous mode)/;
/**
 * How long a change must last to count. A port also slows down just before its node goes down, and leaves its bridge when
 * its guest is stopped or changed.
 */
const LASTING_SECONDS = 2 * MINUTE;

interface LinkMode {
  readonly mbps: number;
  readonly isHalf: boolean;
}

export function withPortChanges(buckets: readonly Bucket[]): readonly Bucket[] {
  const lasting = new Set([...findSlowdowns(buckets), ...findUnexplainedDepartures(buckets)]);
  return buckets.map((bucket) => (lasting.has(bucket) ? asProblem(bucket) : bucket));
}

function findUnexplainedDepartures(buckets: readonly Bucket[]): readonly Bucket[] {
  const byGuest = groupBy(buckets, ({ template }) => template.vmid);
  const departures = buckets.filter(({ template }) => template.family === 'kernel' && LEAVES.test(template.text));
  return departures.filter((departure) => !byGuest.get(departure.template.vmid)?.some((other) => explains(other, departure)));
}

/** Whether another line about the guest, at about the same time, shows that the port came back or left for a reason. */
function explains({ template, first, last, lastPlace }: Bucket, departure: Bucket): boolean {
  if (first - departure.last > LASTING_SECONDS || departure.first - last > LASTING_SECONDS) return false;
  if (template.family === 'kernel') return lastPlace > departure.lastPlace && JOINS.test(template.text);
  // systemd reports the guest's end, and Proxmox's daemons report its tasks and changes.
  return template.family === 'systemd' || !isProblem(template.tone);
}

function findSlowdowns(buckets: readonly Bucket[]): readonly Bucket[] {
  const journalEnd = buckets.at(-1);
  if (journalEnd === undefined) return [];
  const links = buckets.filter(
    ({ template: { family, names, text } }) => family === 'kernel' && names.length > 0 && LINK.test(text),
  );
  const byPort = groupBy(links, ({ template }) => template.names.at(-1));
  return [...byPort.values()].flatMap((portLines) => findPortSlowdown(portLines, journalEnd) ?? []);
}

/** Whether a line about a link's speed is a warning, as {@link withPortChanges} makes it for a slowdown. */
export function isSlowLink({ tone, text }: Template): boolean {
  return tone === 'warning' && SPEED.test(text);
}

/** Returns a port's newest line if it shows a slowdown that still holds. */
function findPortSlowdown(portLines: readonly Bucket[], journalEnd: Bucket): Bucket | undefined {
  const newest = portLines.toSorted((a, b) => a.lastPlace - b.lastPlace).at(-1);
  // A bucket keeps only its first line, so of several the final speed isn't known.
  if (newest === undefined || newest.count > 1) return undefined;
  const hasLasted = newest.boot === journalEnd.boot && journalEnd.last - newest.last >= LASTING_SECONDS;
  if (!hasLasted) return undefined;
  const current = parseLinkMode(newest);
  if (current === undefined) return undefined;
  const earlier = portLines.flatMap((bucket) => parseLinkMode(bucket) ?? []);
  return earlier.some((before) => isSlower(before, current)) ? newest : undefined;
}

function isSlower(before: LinkMode, current: LinkMode): boolean {
  if (current.mbps <= SLOW_MBPS && current.mbps < before.mbps) return true;
  return current.isHalf && !before.isHalf && current.mbps <= before.mbps;
}

function parseLinkMode({ message: { text } }: Bucket): LinkMode | undefined {
  const [, figure, unit] = SPEED.exec(text) ?? [];
  if (figure === undefined) return undefined;
  return { mbps: Number(figure) * (unit === 'G' ? 1_000 : 1), isHalf: /\bhalf\b/i.test(text) };
}

/**
 * Makes the lines a warning. Their `shape`, the key by which they are compared with other days, changes too, so that the
 * same words on ordinary days don't make them ordinary.
 */
function asProblem(bucket: Bucket): Bucket {
  return { ...bucket, template: { ...bucket.template, tone: 'warning', shape: `${bucket.template.shape} lasting` } };
}
