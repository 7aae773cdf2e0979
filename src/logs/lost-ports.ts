/** A guest's port leaves its bridge whenever the guest stops. If it does so at any other time, the guest is cut off. */

import { groupBy } from '../collections/group-by.ts';
import { MINUTE } from '../time/durations.ts';
import { endsGuest } from './guests-of-lines.ts';
import type { Bucket } from './tally.ts';

/** A port that is deleted has `(unregistering)` after its name, and doesn't match. */
const LEAVES = /^(?:device )?(?:tap|veth|fwpr)\d+[ip]\d+:? left (?:promiscuous|allmulticast) mode/;
/** Alone, this is also what a container's own `ifdown` looks like. It is shown because it names the bridge. */
const DISABLED = /\((?:tap|veth|fwpr)\d+[ip]\d+\) entered disabled state/;
const JOINS = /entered (?:forwarding state|promiscuous mode)/;
const ASKED =
  /:(?:qm|vz|ha)(?:start|stop|shutdown|reboot|migrate|suspend|rollback|destroy):|:qmigrate:|\bupdate (?:VM|CT) \d+:.*\bnet\d/;
const NEAR_SECONDS = 2 * MINUTE;

/** Returns the same buckets, with those about a lost port no longer routine. */
export function withLostPorts(buckets: readonly Bucket[]): readonly Bucket[] {
  const named = buckets.filter(({ template }) => template.vmid !== undefined);
  const ofGuests = groupBy(named, ({ template, boot }) => `${boot} ${template.vmid}`);
  const lost = new Set([...ofGuests.values()].flatMap(lostPortsIn));
  return buckets.map((bucket) => (lost.has(bucket) ? asTrouble(bucket) : bucket));
}

function lostPortsIn(ofGuest: readonly Bucket[]): readonly Bucket[] {
  const ofKernel = (pattern: RegExp): readonly Bucket[] =>
    ofGuest.filter(({ template }) => template.family === 'kernel' && pattern.test(template.text));
  const joins = ofKernel(JOINS);
  const reasons = ofGuest.filter((bucket) => endsGuest(bucket) || ASKED.test(bucket.template.text));
  const losses = ofKernel(LEAVES)
    .filter((leave) => !reasons.some((reason) => isNear(reason, leave)))
    .filter((leave) => !joins.some((join) => join.lastPlace > leave.lastPlace && isNear(join, leave)));
  return [...losses, ...ofKernel(DISABLED).filter((bucket) => losses.some((loss) => isNear(bucket, loss)))];
}

function isNear(one: Bucket, other: Bucket): boolean {
  return one.first - other.last <= NEAR_SECONDS && other.first - one.last <= NEAR_SECONDS;
}

/** With a shape of its own, so that the same words at every stop don't make it ordinary. */
function asTrouble(bucket: Bucket): Bucket {
  return { ...bucket, template: { ...bucket.template, tone: 'warning', shape: `${bucket.template.shape} lost` } };
}
