/** Finds the guests that HA keeps trying to move, and says why they can't leave. */

import { attempt } from '../../api/attempt.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import { listMigrations } from '../../models/placement/ha-moves.ts';
import type { HaReview } from '../../models/placement/ha-review.ts';
import { findDepartures } from '../../models/placement/ha-under-way.ts';
import type { Call } from '../../pve/api/call.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { readCauses } from '../../pve/tasks/read-causes.ts';
import { FAILURES, readClusterTasks, type Task, taskVmid, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { DAY, MINUTE } from '../../util/time/durations.ts';

/** HA repeats a failed migration within seconds, so an older failure belongs to an earlier move. */
const MAX_FAILURE_AGE_S = 10 * MINUTE;
const MAX_LOGS = 3;
const MAX_REASON_CHARS = 140;

/**
 * Returns each such guest's problem, by vmid. A migration that is merely under way is not a problem.
 *
 * Source: GET /cluster/tasks, and the logs of a few failed migrations.
 */
export async function readStuckGuests(call: Call, review: HaReview): Promise<Reading<ReadonlyMap<number | undefined, string>>> {
  const departures = findDepartures(review);
  const unexplained = departures.filter(({ obstacles }) => obstacles === undefined).map(({ guest }) => guest);
  const tasks = unexplained.length === 0 ? NOT_ASKED : await attempt({}, () => readClusterTasks(call));
  const failures = unexplained.flatMap((guest) => findFailedMigration(guest, tasks.data ?? [], call.now() / 1000) ?? []);
  const causes = await readCauses(call, failures, review.model.facts.inventory.guests, MAX_LOGS);
  const entries = departures.flatMap(({ guest, obstacles }): [number, string][] => {
    const lead = isActive(guest) ? 'it runs, but ' : '';
    if (obstacles !== undefined) return [[guest.vmid, `${lead}it can't leave ${guest.node} (${obstacles})`]];
    const failure = failures.find((task) => taskVmid(task) === guest.vmid);
    if (failure === undefined) return [];
    const reason = shortenError(causes.data.get(failure.upid) ?? failure.status ?? 'no reason given', MAX_REASON_CHARS);
    return [[guest.vmid, `${lead}its migration from ${guest.node} failed (${reason})`]];
  });
  return withGaps(new Map(entries), tasks, causes);
}

/** Returns the guest's last finished migration, if that has just failed. */
function findFailedMigration({ vmid, node }: Guest, tasks: readonly Task[], now: number): Task | undefined {
  const migrations = listMigrations(tasks, now - DAY).map(({ task }) => task);
  const last = migrations.find((task) => taskVmid(task) === vmid && task.state !== 'running');
  if (last?.node !== node || !FAILURES.includes(last.state)) return undefined;
  return wasActiveAfter(last, now - MAX_FAILURE_AGE_S) ? last : undefined;
}
