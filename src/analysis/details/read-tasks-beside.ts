import { attempt, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { isAtWork } from '../../pve/tasks/read-guest-tasks.ts';
import { parseTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { startsByItself } from '../health/checks/guest-intent.ts';
import type { SubjectExamination } from '../health/subject/examine-subject.ts';
import type { GuestQuestion } from './read-guest-details.ts';

/**
 * Reads the running tasks of a guest's node that aren't its own, but can hold it up: all of them if more than its clock is wrong, and the
 * start of all guests if it is still waiting for its turn. Otherwise it sends no request.
 *
 * Source: GET /nodes/{node}/tasks?source=active.
 */
export async function readTasksBeside(
  call: Call,
  { guest, details: { config, tasks } }: GuestQuestion,
  { symptoms }: SubjectExamination,
): Promise<Reading<readonly Task[]>> {
  const { node } = guest;
  const mayBeHeldUp = symptoms.some((symptom) => symptom !== 'clock');
  const mayBeWaiting = guest.status === 'stopped' && startsByItself(config, guest);
  if (tasks === undefined || !(mayBeHeldUp || mayBeWaiting)) return withGaps([]);
  const active = await attempt({ node }, async () =>
    parseTasks((await call.get('/nodes/{node}/tasks', { node }, { source: 'active' })).data),
  );
  const others = (active.data ?? []).filter((task) => isAtWork(task) && !tasks.some(({ upid }) => upid === task.upid));
  return withGaps(
    others.filter((task) => mayBeHeldUp || does(task, 'start-all')),
    active,
  );
}
