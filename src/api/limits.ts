import { LRUCache } from 'lru-cache';
import pLimit, { type LimitFunction } from 'p-limit';
import { resize } from '../util/queues.ts';
import type { Route } from './product.ts';

/**
 * Maximum concurrent requests to one node. Its API has only a few single-threaded workers, so more would just queue up and
 * slow down other users.
 */
export const MAX_PER_NODE = 3;
const MAX_PER_CLUSTER = 8;
/** Maximum concurrent requests to a node that hasn't responded yet, so that a few dead nodes can't take all the slots. */
const MAX_PER_UNTRIED_NODE = 2;
/**
 * Maximum number of concurrent requests with tokens that the API hasn't accepted yet. The limit leaves room on the entry node for
 * at least one request with a verified token.
 */
const MAX_UNVERIFIED = 2;
const MAX_CALLER_QUEUES = 1_000;

/**
 * Multiplies a limit. It is 2 only while the last reply spent at least half of its time on the wire, as one of 44 ms does over a
 * VPN with a round trip of 40 ms. Of six such requests, no more than three are at work on the node.
 */
type Width = 1 | 2;

/** Limits concurrent requests to a cluster, across all callers. */
export interface Limits {
  /** Runs `work` once both the route's node (or else the entry node) and the cluster have a free slot. */
  run<T>(route: Route, work: () => Promise<T>): Promise<T>;
  /**
   * Runs requests with an unverified token, one at a time per caller. The API takes three seconds to reject a token, so a caller
   * that sends many invalid tokens could otherwise hold up everyone else, including callers with valid new tokens.
   */
  runUnverified<T>(caller: string, work: () => Promise<T>): Promise<T>;
  /** Raises a node's concurrency limit to the maximum once the node has responded. */
  allowFullConcurrency(route: Route): void;
  /** Limits an unresponsive node to one request at a time until it responds, so that it blocks only one slot. */
  allowOneAtATime(route: Route): void;
  /** Sets the width of the node's and the cluster's limits. Call it whenever a request has ended. */
  setWidth(route: Route, width: Width): void;
  /** Returns the width of a node or a lane, for a reader that has a queue of its own in front of this one. */
  widthOf(nodeOrLane: string): Width;
  /** Counts a request against its node's limit although it has left the queue and runs in the background. */
  countBackgroundRequest(route: Route, request: Promise<unknown>): void;
}

interface NodeQueue {
  readonly limit: LimitFunction;
  /** How many requests can be at work at once. */
  allowed: number;
  width: Width;
  /** How many requests have left the queue, but still run. */
  inBackground: number;
}

/** Names a route's queue: its node, or else its `lane`, which counts as a node. Returns undefined for the entry node. */
function queueKeyOf({ node, lane }: Route): string | undefined {
  return node ?? lane;
}

export function createLimits(): Limits {
  const clusterQueue = pLimit(MAX_PER_CLUSTER);
  // A request that can hang may spend all its time on the node, so no width applies to these.
  const blockingQueue = pLimit(MAX_PER_CLUSTER);
  const unverifiedQueue = pLimit(MAX_UNVERIFIED);
  const callerQueues = new LRUCache<string, LimitFunction>({ max: MAX_CALLER_QUEUES });
  const nodeQueues = new Map<string | undefined, NodeQueue>();

  function queueOf(route: Route): NodeQueue {
    const key = queueKeyOf(route);
    const allowed = key === undefined ? MAX_PER_NODE : MAX_PER_UNTRIED_NODE;
    const queue = nodeQueues.get(key) ?? { limit: pLimit(allowed), allowed, width: 1, inBackground: 0 };
    nodeQueues.set(key, queue);
    return queue;
  }

  /** Updates a node's counts, and the concurrency that follows from them. */
  function adjust(route: Route, change: Partial<Omit<NodeQueue, 'limit'>>): void {
    const { limit, allowed, width, inBackground } = Object.assign(queueOf(route), change);
    resize(limit, Math.max(1, Math.min(allowed, MAX_PER_NODE - inBackground)) * width);
  }

  return {
    run(route, work) {
      const inCluster = () => clusterQueue(work);
      return queueOf(route).limit(route.blocking === undefined ? inCluster : () => blockingQueue(inCluster));
    },
    runUnverified(caller, work) {
      const callerQueue = callerQueues.get(caller) ?? pLimit(1);
      callerQueues.set(caller, callerQueue);
      return callerQueue(() => unverifiedQueue(work));
    },
    allowFullConcurrency: (route) => adjust(route, { allowed: MAX_PER_NODE }),
    allowOneAtATime(route) {
      if (queueKeyOf(route) !== undefined) adjust(route, { allowed: 1 });
    },
    setWidth(route, width) {
      adjust(route, { width });
      resize(clusterQueue, MAX_PER_CLUSTER * width);
    },
    widthOf: (nodeOrLane) => nodeQueues.get(nodeOrLane)?.width ?? 1,
    countBackgroundRequest(route, request) {
      const count = (added: number): void => adjust(route, { inBackground: queueOf(route).inBackground + added });
      count(1);
      void Promise.allSettled([request]).then(() => count(-1));
    },
  };
}
