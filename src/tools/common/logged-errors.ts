/** Words the errors in the log of a backup that ended well all the same. Its status doesn't show them. */

import { counted } from '../../answer/units.ts';
import { type BackupHistory, type BackupRun, errorsStillRelevant } from '../../models/backups/history/history.ts';
import { labelledInSentence } from '../../pve/inventory/guest-names.ts';
import { hasSucceeded, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isHarmful, type SurvivedError } from '../../pve/tasks/survived-errors.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { unique } from '../../util/collections/unique.ts';

/** What shows whether an error still matters. */
interface Aftermath extends Pick<BackupHistory, 'now' | 'guests' | 'tasks'> {
  readonly runs: readonly Pick<BackupRun, 'task' | 'log'>[];
}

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

function stillMatters(error: SurvivedError, task: Task, { now, guests, tasks, runs }: Aftermath): boolean {
  const { vmid, bearsOn } = error;
  if (vmid === undefined) return true;
  const isLater = ({ end = 0 }: Task): boolean => end > (task.end ?? now);
  const isThawed = bearsOn === 'guest' && runs.some((run) => isLater(run.task) && showsThawed(run.log, vmid));
  if (isThawed) return false;
  const guest = guests.find((each) => each.vmid === vmid);
  if (guest !== undefined) return errorsStillRelevant({ task, errors: [error] }, guest, now).length > 0;
  // A guest that isn't listed may only be hidden from the token, so it takes a task to show that it is gone.
  const removals = tasks.filter((other) => isTaskType(other, 'destroy') && taskVmid(other) === vmid);
  return !removals.filter(hasSucceeded).some(isLater);
}

/**
 * Whether the run saved the guest without a harmful error. A run logs one if it finds the guest frozen.
 *
 * Limit: a run that couldn't reach the guest's agent logs none, and counts too.
 */
function showsThawed(log: BackupRun['log'], vmid: number): boolean {
  if (!log?.guests.some((part) => part.vmid === vmid && part.result === 'ok')) return false;
  return !log.errors.some((error) => error.vmid === vmid && isHarmful(error));
}
