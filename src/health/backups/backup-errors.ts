/** Errors in a backup's log that its result doesn't show. */

import { formatElapsed } from '../../answer/units.ts';
import { overSsh } from '../../findings/advice.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { type Finding, type FindingTarget, onGuest, onNode } from '../../findings/finding.ts';
import { errorsStillRelevant, latestRuns, recentResultsOf } from '../../models/backups/history/history.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { describeError, isHarmful, type SurvivedError } from '../../pve/tasks/survived-errors.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { defineCheck } from '../engine/define-check.ts';
import { GUEST_IN_JOB_OR_RUN } from './protections.ts';

const MAX_QUOTED_CHARS = 100;

export const backupErrorsCheck = defineCheck({
  id: CHECK.backupLoggedErrors,
  area: 'tasks',
  severity: 'warning',
  hasSeveralFaults: true,
  isTransient: true,
  comesAndGoes: true,
  what: 'Last backup logged errors',
  why: "whatever the task's result, the guest may hang or its backup may be inconsistent",
  remark: "read the errors in the backup's log, make sure that the guest still responds, and back it up again",
  needs: ['lastRuns', 'guests'],
  protections: [GUEST_IN_JOB_OR_RUN],
  judge: ({ lastRuns, guests }, { now }) => [
    ...guests.flatMap((guest) => {
      const result = recentResultsOf(lastRuns, guest.vmid).find(({ errors }) => errors !== undefined);
      return result === undefined
        ? []
        : findingPerErrorKind(onGuest(guest), result.task, errorsStillRelevant(result, guest, now), now);
    }),
    ...latestRuns(lastRuns).flatMap(({ task, log }) => {
      // `taskFailed` reports a run that failed, and `notificationNotSent` the notifications.
      const runErrors = (log?.errors ?? []).filter(({ vmid, kind }) => vmid === undefined && kind !== 'notification');
      return hasSucceeded(task) ? findingPerErrorKind(onNode(task.node), task, runErrors, now) : [];
    }),
  ],
});

function findingPerErrorKind(on: FindingTarget, task: Task, errors: readonly SurvivedError[], now: number): readonly Finding[] {
  const when = `backup of ${formatElapsed(task.start ?? now, now)} ago`;
  return [...groupBy(errors, ({ kind }) => kind)].map(([kind, [error]]) => ({
    on,
    fault: kind,
    faultTitle: error.means,
    evidence: `${when}: ${describeError(error, MAX_QUOTED_CHARS)}`,
    figures: `${when}: ${error.means}`,
    severity: isHarmful(error) ? 'warning' : 'info',
    command: overSsh(task.node, 'pvenode', 'task', 'log', task.upid),
    next: suggestCall('get_task', { upid: task.upid }),
  }));
}
