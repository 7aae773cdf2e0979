import { guestOfTask } from '../../logs/task-workers.ts';

/** Returns the guest that a failed task's fault names, as in `qmigrate 100` or `vzdump from 100`. */
export function guestOfFault(fault: string): number | undefined {
  const [type, ...words] = fault.split(' ');
  return guestOfTask(type, words.at(-1));
}
