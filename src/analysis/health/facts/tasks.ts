/** Facts about recent tasks and notifications. */

import { complete, truncationGaps, withGaps } from '../../../api/reading.ts';
import { readMetricServers } from '../../../pve/maintenance/read-cluster-config.ts';
import { readEvidence } from '../../../pve/tasks/read-causes.ts';
import { readCrashes } from '../../../pve/tasks/read-crashes.ts';
import { readLastDayTasks } from '../../../pve/tasks/read-last-day-tasks.ts';
import { readNotifications } from '../../../pve/tasks/read-notifications.ts';
import { FAILURES } from '../../../pve/tasks/read-tasks.ts';
import { readUndelivered } from '../../../pve/tasks/read-undelivered.ts';
import { taskStreaks } from '../../../pve/tasks/streaks.ts';
import { audited, clusterFact, derivedFact, type Facts, nodesInScope, onlineOnly } from '../read/define-fact.ts';

/** Maximum number of logs that are read to explain failed tasks. */
const MAX_CAUSES = 6;

export const tasks = onlineOnly(
  audited('recent tasks', 1, ({ call, base, node }) => readLastDayTasks(call, base.inventory, node), { node: 1 }),
);

const failureLogs = audited(
  'logs of failed tasks',
  MAX_CAUSES,
  async ({ call, base, once }) => {
    const explain = taskStreaks((await once(tasks.read)).data?.trouble ?? [], FAILURES).map(({ last }) => last);
    return readEvidence(call, base.inventory.guests, { explain, max: MAX_CAUSES });
  },
  { from: [tasks] },
);

export const taskFacts = {
  running: derivedFact(tasks, (day) => day.running),
  /** Tasks from the last day that didn't finish cleanly. */
  ended: derivedFact(tasks, (day) => day.trouble),
  latestTasks: derivedFact(tasks, (day) => day.latest),
  taskCauses: derivedFact(failureLogs, ({ causes }) => causes),
  guestOutcomes: derivedFact(failureLogs, ({ outcomes }) => outcomes),
  undelivered: audited(
    'logs of the latest backups',
    0,
    async ({ call, once }) => {
      const { data } = await once(tasks.read);
      return data === undefined
        ? withGaps(undefined, truncationGaps(true, 'recent tasks were not read'))
        : readUndelivered(call, data.latest);
    },
    { node: 1, from: [tasks] },
  ),
  /** When each node booted after a crash, newest first. */
  crashes: onlineOnly(
    audited('recent boots', 0, (context) => readCrashes(context.call, context.base.inventory, nodesInScope(context)), {
      node: 1,
    }),
  ),
  notifications: clusterFact('notification targets and matchers', 2, ({ call }) => readNotifications(call, false)),
  metricServers: audited('metric servers', 1, async ({ call }) => complete(await readMetricServers(call))),
} as const satisfies Facts;
