/**
 * Paces the requests of one health check. Those that come by the hundred wait in queues of their own, so that they don't crowd out
 * the others, and aren't sent once the check has stopped waiting. Protecting the node is the limiter's job.
 */

import pLimit, { type LimitFunction } from 'p-limit';
import type { Params } from '../../../api/allow-list.ts';
import { SLOTS } from '../../../api/limiter.ts';
import { resourcesOf } from '../../../pve/api/blocking.ts';
import type { Call } from '../../../pve/api/call.ts';
import { isUnbounded } from '../../../pve/api/endpoints.ts';
import { overdueOn } from '../../../pve/api/lost-requests.ts';
import { createPatience, type Read, type Wait } from './patience.ts';

const GUESTS_AT_ONCE = 3;

interface Queueing extends Read {
  readonly queue?: { readonly name: string; readonly width: number };
}

function queueingFor(call: Call, path: string, { node: given = '', storage, vmid }: Params): Queueing {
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
 * Returns a function that wraps a call. All wrapped calls share one set of queues.
 *
 * @param patient whether to wait for storages and agents as long as for anything else
 */
export function createPacing({ now }: Pick<Call, 'now'>, patient: boolean): <C extends Call>(call: C) => C {
  const wait: Wait = patient ? (_, send) => send() : createPatience(now);
  const queues = new Map<string, LimitFunction>();

  return function paced<C extends Call>(call: C): C {
    const get: Call['get'] = (path, params, query = {}) => {
      const { queue, ...read } = queueingFor(call, path, params);
      const send = (): ReturnType<Call['get']> => wait(read, () => call.get(path, params, query));
      if (queue === undefined) return send();
      const key = `${read.node} ${queue.name}`;
      const limit = queues.get(key) ?? pLimit(queue.width);
      queues.set(key, limit);
      return limit(send);
    };
    const remembering: Call['remembering'] = (ms) => paced(call.remembering(ms));
    return { ...call, get, remembering };
  };
}
