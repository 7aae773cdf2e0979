/** A port that slows down or leaves its bridge says so in everyday words. If it stays that way, its line is shown as a warning. */

import { groupBy } from '../util/collections/group-by.ts';
import { MINUTE } from '../util/time/durations.ts';
import type { Bucket } from './tally.ts';
import type { Template } from './templates.ts';
import { isProblem } from './tone.ts';

const LINK = /\blink (?:is )?(?:up|down)\b/i;
const SPEED = /\blink (?:is )?up\b\D{0,12}([\d.]+) ?([MG])b/i;
const SLOW_MBPS = 100;
/** A port that is deleted has `(unregistering)` after its name, and doesn't match. */
const LEAVES = /^(?:device )?(?:tap|veth|fwpr)\d+[ip]\d+:? left (?:promiscuous|allmulticast) mode/;
const JOINS = /entered (?:forwarding state|promiscuous mode)/;
/** A port slows down just before its node goes down, and leaves its bridge when its guest is stopped or changed. */
const LASTING_SECONDS = 2 * MINUTE;

interface Mode {
  readonly mbps: number;
  readonly isHalf: boolean;
}

export function withPortChanges(buckets: readonly Bucket[]): readonly Bucket[] {
  const lasting = new Set([...slowdownsIn(buckets), ...departuresIn(buckets)]);
  return buckets.map((bucket) => (lasting.has(bucket) ? asProblem(bucket) : bucket));
}

function departuresIn(buckets: readonly Bucket[]): readonly Bucket[] {
  const ofGuests = groupBy(buckets, ({ template }) => template.vmid);
  const leaves = buckets.filter(({ template }) => template.family === 'kernel' && LEAVES.test(template.text));
  return leaves.filter((leave) => !ofGuests.get(leave.template.vmid)?.some((other) => explains(other, leave)));
}

function explains({ template, first, last, lastPlace }: Bucket, leave: Bucket): boolean {
  if (first - leave.last > LASTING_SECONDS || leave.first - last > LASTING_SECONDS) return false;
  if (template.family === 'kernel') return lastPlace > leave.lastPlace && JOINS.test(template.text);
  // systemd reports the guest's end, and Proxmox's daemons report its tasks and changes.
  return template.family === 'systemd' || !isProblem(template.tone);
}

function slowdownsIn(buckets: readonly Bucket[]): readonly Bucket[] {
  const end = buckets.at(-1);
  if (end === undefined) return [];
  const links = buckets.filter(
    ({ template: { family, names, text } }) => family === 'kernel' && names.length > 0 && LINK.test(text),
  );
  const ofPorts = groupBy(links, ({ template }) => template.names.at(-1));
  return [...ofPorts.values()].flatMap((ofPort) => slowdownIn(ofPort, end) ?? []);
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

/** With a shape of its own, so that the same words on ordinary days don't make it ordinary. */
function asProblem(bucket: Bucket): Bucket {
  return { ...bucket, template: { ...bucket.template, tone: 'warning', shape: `${bucket.template.shape} lasting` } };
}
