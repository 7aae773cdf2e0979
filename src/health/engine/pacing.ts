/**
 * Keeps one hanging storage or guest agent from holding up a whole health check. Requests per guest or storage wait in small
 * queues, so that they don't crowd out the others. Protecting the node is the job of the limiter in src/api/workers/.
 *
 * Reads are abandoned only once the health check has *stalled*: 7.5 s have passed, nothing has responded for a second, and a
 * hang-prone read (of a storage, a guest agent or a VM's status) is still open. For example:
 *
 * | time | hung read of a storage | healthy, slow read | deadline for a stall |
 * | --- | --- | --- | --- |
 * | 0 s | sent | sent | 7.5 s |
 * | 7 s | open | answered | moves to 8 s |
 * | 8 s | abandoned | | reached |
 *
 * The stall is permanent: later hang-prone reads fail without being sent. See `shouldAbandon` for the other reads.
 */

import pLimit, { type LimitFunction } from 'p-limit';
import type { Params } from '../../api/allow-list.ts';
import { withTimeout } from '../../api/call.ts';
import { lateError } from '../../api/errors.ts';
import { dataAt } from '../../api/product.ts';
import type { ApiResponse } from '../../api/response.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { resourcesOf } from '../../pve/api/blocking.ts';
import type { Call } from '../../pve/api/call.ts';
import { isUnbounded } from '../../pve/api/endpoints.ts';
import { overdueRequestsOn } from '../../pve/api/lost-requests.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

const CONCURRENT_GUEST_READS = 3;
/** The time from the start in which no read is abandoned. */
const GRACE_PERIOD_MS = LIMIT_MS.optionalPart;

interface Read {
  /** Empty for a cluster-wide read. */
  readonly node: string;
  /** Set if the read is prone to hanging: names its target in the error message, e.g. `The storage`. */
  readonly hangProneTarget?: string;
  /** Whether the limiter may only be making the read wait for another, so that its delay is no sign of a hang. */
  mayBeWaitingForLimiter?(): boolean;
  /** The queue of this file that the read goes through, before it reaches the limiter. Each node has its own. */
  readonly queue?: { readonly name: string; readonly concurrency: number };
}

/** What all reads of one health check share, to detect a stall. */
interface Progress {
  readonly openReads: Set<Read>;
  readonly respondingNodes: Set<string>;
  /** When to decide whether the reads have stalled, in epoch milliseconds. */
  deadline: number;
  isStalled: boolean;
}

/**
 * Returns a copy of the call that queues its requests, and gives up on them if the health check stalls.
 *
 * @param isPatient true to wait for storages and agents as long as for anything else
 */
export function paced(call: Call, isPatient: boolean): Call {
  const queues = new Map<string, LimitFunction>();
  const progress: Progress = {
    openReads: new Set(),
    respondingNodes: new Set(),
    deadline: call.now() + GRACE_PERIOD_MS,
    isStalled: false,
  };
  const get: Call['get'] = (path, params, query, options) => {
    const read = classifyRead(call, path, params);
    const send = (): Promise<ApiResponse> => call.get(path, params, query, options);
    const run = isPatient ? send : () => sendUnlessStalled(call, progress, { path, read, send });
    if (read.queue === undefined) return run();
    const key = `${read.node} ${read.queue.name}`;
    const enqueue = queues.get(key) ?? pLimit(read.queue.concurrency);
    queues.set(key, enqueue);
    return enqueue(run);
  };
  return { ...call, get };
}

function classifyRead(call: Call, path: string, { node: nodeParam = '', storage, vmid }: Params): Read {
  const node = String(nodeParam);
  // What the request can block on, such as `vm`, `storage` or `lvm`.
  const [resource] = resourcesOf({ path });
  if (resource === 'vm') {
    const hangProneTarget = path.includes('/agent/') ? 'The guest agent' : "The VM's status";
    return { node, hangProneTarget, queue: { name: hangProneTarget, concurrency: SLOTS } };
  }
  // The limiter sends requests that can hang for ever (unbounded ones) one at a time. While this one's own resource is on
  // time, it may only be waiting behind something else, such as a disk that spins up.
  const mayBeWaitingForLimiter = (): boolean => isUnbounded(path) && isResourceOnTime(call, node, resource);
  const read = { node, mayBeWaitingForLimiter };
  if (resource === 'storage')
    return { ...read, hangProneTarget: 'The storage', queue: { name: `storage ${storage}`, concurrency: 1 } };
  if (vmid === undefined) return read;
  return { ...read, queue: { name: resource ?? 'guests', concurrency: CONCURRENT_GUEST_READS } };
}

/** Whether the node's overdue requests, if anyone still waits for any, are all for other resources. */
function isResourceOnTime({ session }: Call, node: string, resource: string | undefined): boolean {
  const stillAwaited = overdueRequestsOn(session, node).filter(({ state }) => state === 'awaited');
  return stillAwaited.every(({ resources }) => resources[0] !== resource);
}

/** Sends a read once and returns its response. Throws if the read is abandoned, whether before or after it is sent. */
async function sendUnlessStalled(
  call: Call,
  progress: Progress,
  { path, read, send }: { path: string; read: Read; send: () => Promise<ApiResponse> },
): Promise<ApiResponse> {
  const { openReads, respondingNodes } = progress;
  const abandonedError = () => lateError(read.hangProneTarget ?? 'Some data', dataAt(call.session.product, path));
  // Such a read makes a stall possible, so give it time to respond first.
  const isOnlyHangProneRead = isHangProne(read) && ![...openReads].some(isHangProne);
  if (isOnlyHangProneRead) extendDeadline(progress, call.now());
  if (shouldAbandon(read, progress)) throw abandonedError();

  openReads.add(read);
  const request = send().finally(() => openReads.delete(read));
  // Other reads can extend the deadline while this one waits, so it may have to wait several times.
  while (!shouldAbandon(read, progress)) {
    const response = await withTimeout(call, progress.deadline - call.now()).wait(request);
    if (response !== undefined) {
      respondingNodes.add(read.node);
      extendDeadline(progress, call.now());
      return response;
    }
    if (call.now() >= progress.deadline) {
      progress.isStalled ||= suggestsHang([...openReads]);
      extendDeadline(progress, call.now());
    }
  }
  throw abandonedError();
}

/** Leaves at least a second for the next response. */
function extendDeadline(progress: Progress, now: number): void {
  progress.deadline = Math.max(progress.deadline, now + LIMIT_MS.nextResponse);
}

/**
 * Whether the reads that are open at the deadline point to a hang. A stall applies to all nodes at once, so a single read that
 * may only be waiting for the limiter, on any node, puts it off for them all.
 */
function suggestsHang(openReads: readonly Read[]): boolean {
  return openReads.some(isHangProne) && !openReads.some((read) => read.mayBeWaitingForLimiter?.());
}

function shouldAbandon(read: Read, { isStalled, respondingNodes }: Progress): boolean {
  if (!isStalled) return false;
  if (isHangProne(read)) return true;
  const isClusterWide = read.node === '';
  if (isClusterWide) return false;
  // If its node has responded, the read is stuck behind the hang. Otherwise wait: its timeout shows that the node is silent.
  return respondingNodes.has(read.node);
}

function isHangProne({ hangProneTarget }: Read): boolean {
  return hangProneTarget !== undefined;
}
