/** Words the errors in the log of a backup that ended well all the same. Its status doesn't show them. */

import { counted } from '../../answer/units.ts';
import { errorsStillRelevant } from '../../models/backups/history/history.ts';
import { labelledInSentence } from '../../pve/inventory/guest-names.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { isHarmful, type SurvivedError } from '../../pve/tasks/survived-errors.ts';
import { unique } from '../../util/collections/unique.ts';

/**
 * For example, `logged an error for 105 (shop): file systems may still be frozen`. Undefined if no error can still do harm.
 *
 * @param now seconds since the epoch
 */
export function describeHarm(
  task: Task,
  logged: readonly SurvivedError[],
  guests: readonly Guest[],
  now: number,
): string | undefined {
  const errors = logged.filter(isHarmful).filter((error) => {
    const guest = guests.find(({ vmid }) => vmid === error.vmid);
    return guest === undefined || errorsStillRelevant({ task, errors: [error] }, guest, now).length > 0;
  });
  const [worst] = errors;
  if (worst === undefined) return undefined;
  const otherCount = unique(errors.flatMap(({ vmid }) => (vmid === worst.vmid ? [] : (vmid ?? [])))).length;
  const whose = worst.vmid === undefined ? '' : ` for ${labelledInSentence(worst.vmid, guests)}`;
  const others = otherCount === 0 ? '' : `; it also logged errors for ${counted(otherCount, 'other guest')}`;
  return `logged an error${whose}: ${worst.means}${others}`;
}
