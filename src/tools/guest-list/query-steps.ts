/** The calls that list_guests suggests after its rows or groups. */

import { onlyCheck } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { HALTED } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import type { Condition } from './conditions.ts';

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
