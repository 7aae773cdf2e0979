import { min } from 'd3-array';
import { lineOf } from '../../answer/shown-text.ts';
import { attempt } from '../../api/attempt.ts';
import { toApiError } from '../../api/errors.ts';
import { eachNode, eachOnItsNode } from '../../api/fan-out.ts';
import { boolOf, byText, intOf, listOf, numberOf, type Raw, textOf, timeOf, vmidOf } from '../../api/lenient.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Recovery } from '../../logs/cluster-log.ts';
import { shortenError } from '../../logs/error-line.ts';
import { oneLine } from '../../redact/plain-text.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';
import { longestPause } from '../../util/time/schedule.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, onlineNodes } from '../inventory/inventory.ts';
import { offlineGaps } from '../inventory/inventory-gaps.ts';
import { readFormerNodes } from '../inventory/read-cluster-status.ts';
import { MAX_STATUS_CHARS } from '../tasks/read-tasks.ts';

/** Applies to jobs that don't set a schedule. */
const DEFAULT_SCHEDULE = '*/15';
const MAX_SCHEDULE_CHARS = 60;

/** A replication job's configuration. */
export type ReplicationJob = Readonly<NonNullable<ReturnType<typeof parseJob>>>;

/** The state of a job, as reported by its source node. */
export interface ReplicationState {
  /** Last success, in seconds since the epoch; undefined if there was none. */
  readonly lastSync: number | undefined;
  /** When the last run began. "Schedule now" clears it. */
  readonly lastTry: number | undefined;
  /**
   * The first run after `lastTry`, so it lies in the past while the job waits, and in 1970 without a `lastTry`. Undefined for a
   * failed job whose target is offline, which isn't retried.
   */
  readonly nextSync: number | undefined;
  /** Duration of the last run, in seconds. */
  readonly duration: number | undefined;
  readonly failCount: number;
  readonly error: string | undefined;
  readonly running: boolean;
}

/**
 * True if the source node knows of no sync; false if it didn't respond. A node keeps only the state of its own runs and of guests
 * that migrated to it, so this is also true after a recovery by HA.
 */
export function neverSynced(state: ReplicationState | undefined): boolean {
  return state !== undefined && state.lastSync === undefined;
}

export interface Replication {
  readonly job: ReplicationJob;
  /** Undefined if the source is offline or didn't respond. */
  readonly state: ReplicationState | undefined;
  /** Longest interval between two runs in seconds, if the schedule can be parsed. */
  readonly interval: number | undefined;
  readonly isOfHaGuest?: boolean;
  /** When the target node last booted, if it is online. */
  readonly targetBootedAt?: number;
  /** Those of its source and target that were renamed, or removed from the cluster. */
  readonly formerNodes?: readonly string[];
  /** Set if HA has recovered the guest, and the job hasn't synced since. read-recoveries.ts adds it. */
  readonly recovery?: Recovery;
}

export interface ReplicationReading {
  readonly jobs: readonly Replication[];
  /** The cluster's clock minus ours, in milliseconds. */
  readonly clockOffset: number;
  /** When the states were read, in epoch milliseconds. A slow report judges them minutes later, when a job would seem late. */
  readonly readAtMs?: number;
}

/**
 * Reads the replication jobs, including those whose source is offline. Takes one request for the configuration and one per online
 * source node. `onlyNode` filters the jobs by source.
 *
 * Source: GET /cluster/replication, /nodes/{node}/replication (rows filtered by VM.Audit on the guest).
 */
export async function readReplication(
  call: Call,
  inventory: Inventory,
  onlyNode: string | undefined,
): Promise<Reading<ReplicationReading>> {
  const configured = await attempt({}, () => readReplicationJobs(call, inventory));
  const jobs = configured.data;
  const sources = sourceNodes(jobs, inventory).filter((node) => onlyNode === undefined || node === onlyNode);
  const nodeStates = await readStates(call, sources, jobs ?? []);
  const wanted = mergeJobs(jobs ?? [], nodeStates.data).filter(({ job }) => onlyNode === undefined || job.source === onlyNode);
  return withGaps(
    {
      jobs: (await toReplications(call, wanted, inventory)).sort((a, b) => byText(a.job.id, b.job.id)),
      clockOffset: nodeStates.data[0]?.clockOffset ?? 0,
      readAtMs: min(nodeStates.data, ({ at }) => at),
    },
    configured,
    nodeStates,
    offlineGaps(inventory, new Set(wanted.flatMap(({ job }) => job.source ?? []))),
  );
}

/** Returns a job's source and target, as far as they are known. */
export function nodesOf({ source, target }: ReplicationJob): readonly string[] {
  return [source, target].filter((node) => node !== undefined);
}

/** Adds what each job's schedule and the inventory say about it. It makes a request only if a job's node isn't listed. */
export async function toReplications(call: Call, jobs: readonly JobAndState[], inventory: Inventory): Promise<Replication[]> {
  const formerNodes = await readFormerNodes(
    call,
    inventory,
    jobs.flatMap(({ job }) => nodesOf(job)),
  );
  return jobs.map((jobAndState) => toReplication(jobAndState, inventory, formerNodes));
}

function toReplication(
  { job, state }: JobAndState,
  { guests, nodes, readAt }: Inventory,
  formerNodes: readonly string[],
): Replication {
  const targetUptime = nodes.find(({ node, status }) => node === job.target && status === 'online')?.uptime;
  return {
    job,
    state,
    interval: longestPause(job.schedule),
    isOfHaGuest: guests.find(({ vmid }) => vmid === job.vmid)?.haState !== undefined,
    targetBootedAt: targetUptime === undefined ? undefined : readAt - targetUptime,
    formerNodes: nonEmpty(nodesOf(job).filter((node) => formerNodes.includes(node))),
  };
}

/**
 * Returns the jobs that the nodes report, plus the other configured ones, without a state. The nodes take precedence,
 * because the configuration still lists the old source for a while after a guest has moved.
 */
function mergeJobs(configuredJobs: readonly ReplicationJob[], nodeStates: readonly NodeStates[]): readonly JobAndState[] {
  const byJobId = new Map<string, JobAndState>();
  for (const { node, rows } of nodeStates) {
    for (const { job, state } of rows.flatMap(parseReplicationRow)) byJobId.set(job.id, { job: { ...job, source: node }, state });
  }
  for (const job of configuredJobs) {
    if (!byJobId.has(job.id)) byJobId.set(job.id, { job, state: undefined });
  }
  return [...byJobId.values()];
}

/** Reads the jobs' configuration without their state, so no source node is queried. */
export async function readReplicationJobs(call: Call, inventory: Inventory): Promise<readonly ReplicationJob[]> {
  const { data } = await call.get('/cluster/replication', {});
  return parseReplicationJobs(data).map((job) => withGuestNodeAsSource(job, inventory));
}

interface NodeStates {
  readonly node: string;
  readonly rows: readonly Raw[];
  readonly clockOffset: number | undefined;
  readonly at: number;
}

/**
 * Reads the jobs' state from each source node. Up to 8.4, a node refuses its whole list if the token can't see the guest of
 * one job. It is then asked guest by guest.
 */
async function readStates(call: Call, nodes: readonly string[], jobs: readonly ReplicationJob[]): Promise<Reading<NodeStates[]>> {
  const read = async (node: string, guest?: number): Promise<NodeStates> => {
    const { data, clockOffset, at } = await call.get('/nodes/{node}/replication', { node }, { guest });
    return { node, rows: listOf(data, 'replication jobs'), clockOffset, at };
  };
  const guestsOn = (node: string) => unique(jobs.flatMap(({ source, vmid }) => (source === node ? (vmid ?? []) : [])));
  const perNode = await eachNode(call, nodes, (_, node) =>
    read(node).catch((thrown: unknown) => {
      if (toApiError(thrown).kind !== 'forbidden' || guestsOn(node).length === 0) throw thrown;
      return 'refused' as const;
    }),
  );
  const refusingNodes = perNode.results.filter(({ data }) => data === 'refused').map(({ item }) => item);
  const perGuest = await eachOnItsNode(
    call,
    refusingNodes.flatMap((node) => guestsOn(node).map((vmid) => ({ node, vmid }))),
    (_, { node, vmid }) => read(node, vmid),
  );
  return withGaps(
    [...perNode.results, ...perGuest.results].flatMap(({ data }) => (data === 'refused' ? [] : [data])),
    perNode.gaps,
    perGuest.gaps,
  );
}

export type JobAndState = Pick<Replication, 'job' | 'state'>;

function withGuestNodeAsSource(job: ReplicationJob, inventory: Inventory): ReplicationJob {
  const guestNode = inventory.guests.find((guest) => guest.vmid === job.vmid)?.node;
  return { ...job, source: guestNode ?? job.source };
}

/** Returns the online source nodes, or all online nodes if the configuration could not be read. */
function sourceNodes(jobs: readonly ReplicationJob[] | undefined, inventory: Inventory): readonly string[] {
  const online = onlineNodes(inventory);
  return jobs === undefined ? online : online.filter((node) => jobs.some((job) => job.source === node));
}

/** Parses the response from `/cluster/replication`. */
export function parseReplicationJobs(data: unknown): readonly ReplicationJob[] {
  return listOf(data, 'replication jobs').flatMap((row) => parseJob(row) ?? []);
}

/** Parses a row from `/nodes/{node}/replication`, which holds both configuration and state. */
export function parseReplicationRow(row: Raw): readonly { readonly job: ReplicationJob; readonly state: ReplicationState }[] {
  const job = parseJob(row);
  if (job === undefined) return [];
  // Drop the advice that Proxmox VE appends: it says to delete the replica, without checking which copy is the good one.
  const [error] = textOf(row['error'])?.split(/\n(?=Please )/) ?? [];
  return [
    {
      job,
      state: {
        lastSync: timeOf(row['last_sync']),
        lastTry: timeOf(row['last_try']),
        nextSync: timeOf(row['next_sync']),
        duration: numberOf(row['duration']),
        failCount: intOf(row['fail_count']) ?? 0,
        error: error && shortenError(lineOf(error), MAX_STATUS_CHARS),
        running: row['pid'] !== undefined && row['pid'] !== null,
      },
    },
  ];
}

function parseJob(row: Raw) {
  const id = textOf(row['id']);
  if (id === undefined) return undefined;
  const comment = textOf(row['comment']);
  return {
    /** The job ID, e.g. `100-0`. */
    id,
    vmid: vmidOf(row['guest']) ?? vmidOf(id.split('-')[0]),
    /** Node from which the guest's disks are copied; missing in some configurations. */
    source: textOf(row['source']),
    target: textOf(row['target']),
    schedule: oneLine(textOf(row['schedule']) ?? DEFAULT_SCHEDULE, MAX_SCHEDULE_CHARS),
    disabled: boolOf(row['disable']) ?? false,
    /** The removal is tried every minute, even if the job is disabled, and normally deletes the disks on the target. */
    isBeingRemoved: textOf(row['remove_job']) !== undefined,
    comment: comment === undefined ? undefined : lineOf(decodeComment(comment)),
  };
}

/** Nodes return the comment as stored in the file, where non-ASCII characters are percent-encoded. */
function decodeComment(comment: string): string {
  if (!/%[0-9A-F]{2}/.test(comment)) return comment;
  try {
    return decodeURIComponent(comment);
  } catch {
    // A stray percent sign means that the text wasn't encoded.
    return comment;
  }
}
