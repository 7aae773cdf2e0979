/** Words the errors in the log of a backup that ended well all the same. Its status doesn't show them. */

import { counted } from '../../answer/units.ts';
import { type BackupHistory, errorsStillRelevant } from '../../models/backups/history/history.ts';
import { labelledInSentence } from '../../pve/inventory/guest-names.ts';
import { hasSucceeded, type Task, taskVmid, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { isHarmful, type SurvivedError } from '../../pve/tasks/survived-errors.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { unique } from '../../util/collections/unique.ts';

/** What shows whether an error still matters. */
type Aftermath = Pick<BackupHistory, 'now' | 'guests' | 'tasks'>;

/** For example, `logged an error for 105 (shop): file systems may still be frozen`. Undefined if no error can still do harm. */
export function describeHarm(task: Task, logged: readonly SurvivedError[], aftermath: Aftermath): string | undefined {
  const { guests } = aftermath;
  const errors = logged.filter((error) => isHarmful(error) && stillMatters(error, task, aftermath));
  const [worst] = errors;
  if (worst === undefined) return undefined;
  const otherCount = unique(errors.flatMap(({ vmid }) => (vmid === worst.vmid ? [] : (vmid ?? [])))).length;
  const whose = worst.vmid === undefined ? '' : ` for ${labelledInSentence(worst.vmid, guests)}`;
  const others = otherCount === 0 ? '' : `; it also logged errors for ${counted(otherCount, 'other guest')}`;
  return `logged an error${whose}: ${worst.means}${others}`;
}

function stillMatters(error: SurvivedError, task: Task, { now, guests, tasks }: Aftermath): boolean {
  if (error.vmid === undefined) return true;
  const guest = guests.find(({ vmid }) => vmid === error.vmid);
  const isLaterSuccess = (other: Task): boolean => hasSucceeded(other) && wasActiveAfter(other, task.end ?? now);
  // A guest that isn't listed may only be hidden from the token, so it takes a task to show that it is gone.
  if (guest === undefined)
    return !tasks.some((other) => isTaskType(other, 'destroy') && taskVmid(other) === error.vmid && isLaterSuccess(other));
  return errorsStillRelevant({ task, errors: [error] }, guest, now).length > 0;
}
