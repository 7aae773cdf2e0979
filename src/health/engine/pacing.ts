/**
 * Keeps one hanging storage or guest agent from holding up a whole health check. Requests per guest or storage wait in small
 * queues, so that they don't crowd out the others, and aren't sent once the check has given up on them. Protecting the node
 * is the job of the limiter in src/api/workers/.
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

/**
 * Returns a copy of the call that queues its requests, and gives up on them if the health check stalls.
 *
 * @param isPatient true to wait for storages and agents as long as for anything else
 */
export function paced(call: Call, isPatient: boolean): Call {
  const queues = new Map<string, LimitFunction>();
  const sendUnlessStalled = createStallGuard(call);
  const get: Call['get'] = (path, params, query, options) => {
    const read = classifyRead(call, path, params);
    const send = (): Promise<ApiResponse> => call.get(path, params, query, options);
    const run = isPatient ? send : () => sendUnlessStalled(path, read, send);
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
  const isResourceOverdue = (): boolean =>
    overdueRequestsOn(call.session, node).some(({ state, resources }) => state === 'awaited' && resources[0] === resource);
  // The limiter sends requests that can hang for ever (unbounded ones) one at a time. Unless a request for the same resource is
  // overdue, this one may only be waiting behind a disk that spins up.
  const mayBeWaitingForLimiter = (): boolean => isUnbounded(path) && !isResourceOverdue();
  const read = { node, mayBeWaitingForLimiter };
  if (resource === 'storage')
    return { ...read, hangProneTarget: 'The storage', queue: { name: `storage ${storage}`, concurrency: 1 } };
  if (vmid === undefined) return read;
  return { ...read, queue: { name: resource ?? 'guests', concurrency: CONCURRENT_GUEST_READS } };
}

/** Returns a function that sends a read once, and waits until it is answered or the stall detector gives up on it. */
function createStallGuard(call: Call) {
  const detector = createStallDetector(call.now);
  return async function sendUnlessStalled(path: string, read: Read, send: () => Promise<ApiResponse>): Promise<ApiResponse> {
    const givenUpError = () => lateError(read.hangProneTarget ?? 'Some data', dataAt(call.session.product, path));
    detector.allowTimeFor(read);
    if (detector.hasGivenUpOn(read)) throw givenUpError();
    const request = detector.trackWhileOpen(read, send);
    // Other reads can put the stall check off while this one waits, so it may have to wait several times.
    while (!detector.hasGivenUpOn(read)) {
      const response = await withTimeout(call, detector.msUntilCheck()).wait(request);
      if (response !== undefined) {
        detector.noteResponse(read);
        return response;
      }
      detector.checkIfDue();
    }
    throw givenUpError();
  };
}

/**
 * Watches all reads of a health check for a stall: responses have stopped coming while a hang-prone read is open. The first
 * check is due after 7.5 s, but never within a second of a response. A stall is permanent: later responses don't end it.
 */
function createStallDetector(now: () => number) {
  const openReads = new Set<Read>();
  const respondingNodes = new Set<string>();
  let checkDueAt = now() + LIMIT_MS.optionalPart;
  let isStalled = false;
  const hasHangProneRead = (): boolean => [...openReads].some(isHangProne);
  const isDelayExplained = (): boolean => [...openReads].some((read) => read.mayBeWaitingForLimiter?.());

  function postponeCheck(): void {
    checkDueAt = Math.max(checkDueAt, now() + LIMIT_MS.nextResponse);
  }

  return {
    msUntilCheck: (): number => checkDueAt - now(),
    /** Keeps a new hang-prone read from causing a stall the moment that it is sent. */
    allowTimeFor(read: Read): void {
      if (isHangProne(read) && !hasHangProneRead()) postponeCheck();
    },
    trackWhileOpen(read: Read, send: () => Promise<ApiResponse>): Promise<ApiResponse> {
      openReads.add(read);
      return send().finally(() => openReads.delete(read));
    },
    noteResponse({ node }: Read): void {
      respondingNodes.add(node);
      postponeCheck();
    },
    checkIfDue(): void {
      if (now() < checkDueAt) return;
      if (!isStalled && hasHangProneRead() && !isDelayExplained()) isStalled = true;
      postponeCheck();
    },
    hasGivenUpOn(read: Read): boolean {
      if (!isStalled) return false;
      if (isHangProne(read)) return true;
      // If its node has responded, the read is stuck behind the hang. Otherwise wait: its timeout shows that the node is silent.
      return read.node !== '' && respondingNodes.has(read.node);
    },
  };
}

function isHangProne({ hangProneTarget }: Read): boolean {
  return hangProneTarget !== undefined;
}
