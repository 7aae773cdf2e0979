/**
 * Paces the requests of one health check. Those that come by the hundred wait in queues of their own, so that they don't crowd out
 * the others, and aren't sent once the check has stopped waiting. Protecting the node is the limiter's job.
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
import { overdueOn } from '../../pve/api/lost-requests.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

const GUESTS_AT_ONCE = 3;

interface Read {
  /** Empty for a cluster-wide read. */
  readonly node: string;
  /** What may hang, as the subject of a sentence. Undefined for other reads. */
  readonly hangs?: string;
  /** Whether it is waiting for its slot, or has only just got it. The check doesn't stall meanwhile. */
  isQueued?(): boolean;
  readonly queue?: { readonly name: string; readonly width: number };
}

function readOf(call: Call, path: string, { node: given = '', storage, vmid }: Params): Read {
  const node = String(given);
  const [resource] = resourcesOf({ path });
  if (resource === 'vm') {
    const hangs = path.includes('/agent/') ? 'The guest agent' : "The VM's status";
    return { node, hangs, queue: { name: hangs, width: SLOTS } };
  }
  // A read that waits for its slot behind a disk that spins up is worth waiting for.
  const isQueued = (): boolean =>
    isUnbounded(path) &&
    !overdueOn(call.session, node).some(({ state, resources }) => state === 'awaited' && resources[0] === resource);
  if (resource === 'storage') return { node, hangs: 'The storage', isQueued, queue: { name: `storage ${storage}`, width: 1 } };
  return vmid === undefined
    ? { node, isQueued }
    : { node, isQueued, queue: { name: resource ?? 'guests', width: GUESTS_AT_ONCE } };
}

/**
 * Returns the same call, which waits for its reads until the check stalls: its time is up, a read that can hang is still open, and
 * nothing else arrives. From then on reads fail, also those that are only stuck behind it.
 *
 * @param patient whether to wait for storages and agents as long as for anything else
 */
export function paced(call: Call, patient: boolean): Call {
  const queues = new Map<string, LimitFunction>();
  const open = new Set<Read>();
  /** Reads from other nodes are waited for, because their time-out shows that the whole node is silent. */
  const answering = new Set<string>();
  let stallsAt = call.now() + LIMIT_MS.optionalPart;
  let isStalled = false;
  const mayHang = (): boolean => [...open].some(({ hangs }) => hangs !== undefined);
  const isGivenUp = ({ node, hangs }: Read): boolean =>
    isStalled && (hangs !== undefined || (node !== '' && answering.has(node)));

  function extend(): void {
    stallsAt = Math.max(stallsAt, call.now() + LIMIT_MS.nextResponse);
  }

  function checkForStall(): void {
    if (call.now() < stallsAt) return;
    isStalled ||= mayHang() && ![...open].some(({ isQueued }) => isQueued?.());
    extend();
  }

  async function unlessStalled(path: string, read: Read, send: () => Promise<ApiResponse>): Promise<ApiResponse> {
    if (read.hangs !== undefined && !mayHang()) extend();
    let request: Promise<ApiResponse> | undefined;
    while (!isGivenUp(read)) {
      open.add(read);
      request ??= send().finally(() => open.delete(read));
      const response = await withTimeout(call, stallsAt - call.now()).wait(request);
      if (response !== undefined) {
        answering.add(read.node);
        extend();
        return response;
      }
      checkForStall();
    }
    throw lateError(read.hangs ?? 'Some data', dataAt(call.session.product, path));
  }

  const get: Call['get'] = (path, params, query, options) => {
    const read = readOf(call, path, params);
    const send = (): Promise<ApiResponse> => call.get(path, params, query, options);
    const ask = patient ? send : () => unlessStalled(path, read, send);
    if (read.queue === undefined) return ask();
    const key = `${read.node} ${read.queue.name}`;
    const limit = queues.get(key) ?? pLimit(read.queue.width);
    queues.set(key, limit);
    return limit(ask);
  };
  return { ...call, get };
}
