import { byText, listOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/inventory.ts';
import { parseReplicationRow, type ReplicationJob, type ReplicationState } from './read-replication.ts';
import { failsVaguely, readReplicationLogs } from './read-replication-logs.ts';

/** Replication of one guest to one other node. */
export interface GuestReplication {
  readonly job: ReplicationJob;
  readonly state: ReplicationState;
}

/**
 * Reads a guest's replication jobs and their state from its node. A vague error is replaced with the reason in the job's
 * log, if that can be read.
 *
 * Source: GET /nodes/{node}/replication?guest=N (VM.Audit on the guest).
 */
export async function readGuestReplication(call: Call, guest: Guest): Promise<readonly GuestReplication[]> {
  const { data } = await call.get('/nodes/{node}/replication', { node: guest.node }, { guest: guest.vmid });
  const jobs = parseGuestReplication(data, guest.vmid);
  const failing = jobs.filter(failsVaguely).map(({ job, state }) => ({ job: { ...job, source: guest.node }, state }));
  const logs = await readReplicationLogs(call, failing);
  return jobs.map(({ job, state }) => ({ job, state: { ...state, error: logs.data.get(job.id)?.reason ?? state.error } }));
}

/** Filters out other guests' rows, in case a release ignores the `guest` parameter. */
export function parseGuestReplication(data: unknown, vmid: number): readonly GuestReplication[] {
  return listOf(data, 'replication jobs')
    .flatMap((row) => parseReplicationRow(row))
    .filter(({ job }) => job.vmid === vmid)
    .sort((a, b) => byText(a.job.id, b.job.id));
}
