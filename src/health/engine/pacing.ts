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
  /** Whether the read is still waiting for the limiter, or has only just been sent. */
  isQueued?(): boolean;
  /** The queue in which the read waits. Each node has its own. */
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
  const [resource] = resourcesOf({ path });
  if (resource === 'vm') {
    const hangProneTarget = path.includes('/agent/') ? 'The guest agent' : "The VM's status";
    return { node, hangProneTarget, queue: { name: hangProneTarget, concurrency: SLOTS } };
  }
  const isResourceOverdue = (): boolean =>
    overdueRequestsOn(call.session, node).some(({ state, resources }) => state === 'awaited' && resources[0] === resource);
  // Requests that can hang for ever are sent one at a time, so this one may only be waiting behind a disk that spins up.
  const isQueued = (): boolean => isUnbounded(path) && !isResourceOverdue();
  if (resource === 'storage')
    return { node, hangProneTarget: 'The storage', isQueued, queue: { name: `storage ${storage}`, concurrency: 1 } };
  if (vmid === undefined) return { node, isQueued };
  return { node, isQueued, queue: { name: resource ?? 'guests', concurrency: CONCURRENT_GUEST_READS } };
}

/**
 * Returns a function that sends a read, and waits for it until the health check stalls. That happens when the grace period is
 * over, a hang-prone read is open, and no read is merely queued. Each response extends the grace period a little.
 */
function createStallGuard(call: Call) {
  const openReads = new Set<Read>();
  const respondingNodes = new Set<string>();
  let graceEndsAt = call.now() + LIMIT_MS.optionalPart;
  let isStalled = false;
  const hasHangProneRead = (): boolean => [...openReads].some(({ hangProneTarget }) => hangProneTarget !== undefined);

  function shouldGiveUp({ node, hangProneTarget }: Read): boolean {
    if (!isStalled) return false;
    if (hangProneTarget !== undefined) return true;
    // If its node has responded, the read is stuck behind the hang. Otherwise wait: its timeout shows that the node is silent.
    return node !== '' && respondingNodes.has(node);
  }

  function extendGrace(): void {
    graceEndsAt = Math.max(graceEndsAt, call.now() + LIMIT_MS.nextResponse);
  }

  function checkForStall(): void {
    if (call.now() < graceEndsAt) return;
    isStalled ||= hasHangProneRead() && ![...openReads].some(({ isQueued }) => isQueued?.());
    extendGrace();
  }

  return async function sendUnlessStalled(path: string, read: Read, send: () => Promise<ApiResponse>): Promise<ApiResponse> {
    if (read.hangProneTarget !== undefined && !hasHangProneRead()) extendGrace();
    let request: Promise<ApiResponse> | undefined;
    while (!shouldGiveUp(read)) {
      openReads.add(read);
      request ??= send().finally(() => openReads.delete(read));
      const response = await withTimeout(call, graceEndsAt - call.now()).wait(request);
      if (response !== undefined) {
        respondingNodes.add(read.node);
        extendGrace();
        return response;
      }
      checkForStall();
    }
    throw lateError(read.hangProneTarget ?? 'Some data', dataAt(call.session.product, path));
  };
}
