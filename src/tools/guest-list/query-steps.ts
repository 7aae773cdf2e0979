/** The calls that list_guests suggests after its rows or groups. */

import { onlyCheck } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { HALTED } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import type { Condition } from './conditions.ts';
import { known } from './guest-value.ts';

/** @param stuckGuest a halted or locked guest that the first lines name */
export function lockSteps(
  conditions: readonly Condition[],
  guests: readonly Guest[],
  stuckGuest: Guest | undefined,
): readonly Words[] {
  const asksForLocks = conditions.some(({ column, text }) => column.name === 'lock' || text.toLowerCase() === 'status=locked');
  if (asksForLocks && guests.some(({ lock }) => lock !== undefined))
    return [suggestCall('check_health', onlyCheck(CHECK.staleLock), 'shows which locks are stale')];
  if (stuckGuest === undefined) return [];
  const state = HALTED.has(stuckGuest.status) ? 'paused' : 'locked';
  return [suggestCall('get_guest', { vmid: stuckGuest.vmid }, `shows why it is ${state}`)];
}

const MAX_STORAGE_STEPS = 2;

/** Leads from a storage that conditions look for to all that uses it, since the column `storages` has only those of disks. */
export function storageSteps(conditions: readonly Condition[], { storages }: Inventory): readonly Words[] {
  const storageConditions = conditions.filter(({ column, isNegated }) => column.name === 'storages' && !isNegated);
  const names = unique(storages.map(({ storage }) => storage));
  const wantedNames = names.filter((name) => storageConditions.some(({ holds }) => holds(known(name))));
  return wantedNames
    .slice(0, MAX_STORAGE_STEPS)
    .map((name) =>
      suggestCall('search_inventory', { depends_on: `storage:${name}` }, 'also finds ISO images and snippets on it.'),
    );
}

/** @param vmids the VMs that are listed as running, but report no disk activity */
export function unconfirmedSteps(vmids: readonly number[]): readonly Words[] {
  return vmids.slice(0, 1).map((vmid) => suggestCall('get_guest', { vmid }, 'checks whether it responds'));
}
