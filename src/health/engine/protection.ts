/**
 * Some checks judge a protection, such as a firewall, a backup job, HA or replication, and find nothing once it is switched
 * off or removed. That repairs nothing, so such a check lists its `protections`, and a report doesn't call its finding resolved
 * while one of them is off. A check of a risk does the same for the event that makes the risk come true, such as a failover.
 */

import type { CheckContext } from '../../findings/check.ts';
import type { CheckId } from '../../findings/check-ids.ts';
import type { FindingPattern, ProtectionExtent } from '../../findings/fact-values.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { HealthFacts } from '../all-facts.ts';

export interface Protection {
  /** The checks whose alarms say that it is off. If one of these is new, the earlier alarm waits and ends with it. */
  readonly reportedBy: readonly CheckId[];
  /** Returns where it is off today, or undefined if the facts that show this weren't read. */
  findExtent(facts: HealthFacts, context: CheckContext): ProtectionExtent | undefined;
}

const EVERY_FINDING: FindingPattern = {};

/** For a protection that is off for some objects. Any other object has it, or no longer needs it. */
export function offFor(objects: readonly FindingPattern[]): ProtectionExtent {
  return { offFor: objects, exceptFor: [] };
}

/** Like `offFor`. A guest that has been deleted isn't among these, so deleting it still resolves its findings. */
export function offForGuests(guests: readonly Pick<Guest, 'vmid'>[]): ProtectionExtent {
  return offFor(guests.map(({ vmid }) => ({ vmid })));
}

/** For a protection that is itself the findings' object, as a job is, so that it can be removed as well as switched off. */
export function onlyOnFor(objects: readonly FindingPattern[]): ProtectionExtent {
  return { offFor: [EVERY_FINDING], exceptFor: objects };
}

/** For a protection that has one switch for the whole cluster. */
export function offIf(isOff: boolean): ProtectionExtent {
  return offFor(isOff ? [EVERY_FINDING] : []);
}
