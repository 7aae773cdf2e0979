/**
 * Queues the page requests of deep reads (those that can take many pages) of a node's journal. In an incident, a whole team
 * asks for the same journal. Queuing page by page lets their reads advance together, and leaves one of the node's three
 * request slots to first pages and other calls. Callers share the queue, as they share the node; no data passes from one to
 * another.
 */

import pLimit, { type LimitFunction } from 'p-limit';
import type { Session } from '../../api/session.ts';

const PAGES_AT_A_TIME = 2;

const queuesOfClusters = new WeakMap<Session['address'], Map<string, LimitFunction>>();

function queueOf({ address }: Session, node: string): LimitFunction {
  const queues = queuesOfClusters.get(address) ?? new Map<string, LimitFunction>();
  const queue = queues.get(node) ?? pLimit(PAGES_AT_A_TIME);
  queuesOfClusters.set(address, queues.set(node, queue));
  return queue;
}

/**
 * Runs `read` once the node's queue has a free slot. Returns undefined, without a request, if that takes more than
 * `maxWaitMs`.
 */
export function readWhenSlotIsFree<T>(
  session: Session,
  node: string,
  maxWaitMs: number,
  read: () => Promise<T>,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    let hasTimedOut = false;
    const cancelTimer = session.clock.after(maxWaitMs, () => {
      hasTimedOut = true;
      resolve(undefined);
    });
    const useSlot = async (): Promise<T | undefined> => {
      cancelTimer();
      return hasTimedOut ? undefined : read();
    };
    queueOf(session, node)(useSlot).then(resolve, reject);
  });
}

/**
 * Returns the fraction of its line limit that a deep read can use while others are queued. Each read keeps a tally of its
 * lines, so memory use would otherwise grow with their number.
 */
export function fairShare(session: Session, node: string): number {
  const { activeCount, pendingCount } = queueOf(session, node);
  return Math.min(1, PAGES_AT_A_TIME / (activeCount + pendingCount + 1));
}
