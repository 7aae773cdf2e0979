import { byText, listOf } from '../../api/lenient.ts';
import type { Reading } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import type { Guest, Inventory } from '../inventory/inventory.ts';
import { readWithRecoveries } from './read-recoveries.ts';
import { type JobAndState, parseReplicationRow, type Replication, toReplications } from './read-replication.ts';
import { failsVaguely, readReplicationLogs, withLoggedReason } from './read-replication-logs.ts';

/**
 * Reads a guest's replication jobs and their state from its node. A vague error is replaced with the reason in the job's
 * log, if that can be read.
 *
 * Source: GET /nodes/{node}/replication?guest=N (VM.Audit on the guest).
 */
export async function readGuestReplication(
  call: Call,
  guest: Guest,
  inventory: Inventory,
): Promise<Reading<readonly Replication[]>> {
  const { data } = await call.get('/nodes/{node}/replication', { node: guest.node }, { guest: guest.vmid });
  const rows = parseGuestReplication(data, guest.vmid).map(({ job, state }) => ({ job: { ...job, source: guest.node }, state }));
  const jobs = await toReplications(call, rows, inventory);
  const logs = await readReplicationLogs(call, jobs.filter(failsVaguely));
  const explainedJobs = jobs.map((replication) => withLoggedReason(replication, logs.data));
  return readWithRecoveries(call, inventory, explainedJobs);
}

/** Filters out other guests' rows, in case a release ignores the `guest` parameter. */
export function parseGuestReplication(data: unknown, vmid: number): readonly JobAndState[] {
  return listOf(data, 'replication jobs')
    .flatMap((row) => parseReplicationRow(row))
    .filter(({ job }) => job.vmid === vmid)
    .sort((a, b) => byText(a.job.id, b.job.id));
}
