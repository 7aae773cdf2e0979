import { LRUCache } from 'lru-cache';
import pLimit, { type LimitFunction } from 'p-limit';
import type { Route } from './product.ts';

/**
 * Maximum concurrent requests to one node. Its API has only a few single-threaded workers, so more would just queue up and
 * slow down other users.
 */
const MAX_PER_NODE = 3;
const MAX_PER_CLUSTER = 8;
/** Maximum concurrent requests to a node that hasn't responded yet, so that a few dead nodes can't take all the slots. */
const MAX_PER_UNTRIED_NODE = 2;
/**
 * Maximum number of concurrent requests with tokens that the API hasn't accepted yet. The limit leaves room on the entry node for
 * at least one request with a verified token.
 */
const MAX_UNVERIFIED = 2;
const MAX_CALLER_QUEUES = 1_000;

/** Limits concurrent requests to a cluster, across all callers. */
export interface Limits {
  /** Runs `work` once both the node (the entry node, if undefined) and the cluster have a free slot. */
  run<T>(node: string | undefined, work: () => Promise<T>): Promise<T>;
  /**
   * Runs requests with an unverified token, one at a time per caller. The API takes three seconds to reject a token, so a caller
   * that sends many invalid tokens could otherwise hold up everyone else, including callers with valid new tokens.
   */
  runUnverified<T>(caller: string, work: () => Promise<T>): Promise<T>;
  /** Raises a node's concurrency limit to the maximum once the node has responded. */
  allowFullConcurrency(node: string | undefined): void;
  /** Limits an unresponsive node to one request at a time until it responds, so that it blocks only one slot. */
  allowOneAtATime(node: string | undefined): void;
  /** Counts a request against its node's limit although it has left the queue and runs in the background. */
  countBackgroundRequest(node: string | undefined, request: Promise<unknown>): void;
}

interface NodeQueue {
  readonly limit: LimitFunction;
  /** How many requests can run at once. */
  allowed: number;
  /** How many requests have left the queue, but still run. */
  inBackground: number;
}

/** Returns the `node` to pass to `Limits`. A route with a `lane` has a queue of its own, as if it were a node. */
export function queueKeyOf({ node, lane }: Route): string | undefined {
  return node ?? lane;
}

export function createLimits(): Limits {
  const clusterQueue = pLimit(MAX_PER_CLUSTER);
  const unverifiedQueue = pLimit(MAX_UNVERIFIED);
  const callerQueues = new LRUCache<string, LimitFunction>({ max: MAX_CALLER_QUEUES });
  const nodeQueues = new Map<string | undefined, NodeQueue>();

  function queueOf(node: string | undefined): NodeQueue {
    const allowed = node === undefined ? MAX_PER_NODE : MAX_PER_UNTRIED_NODE;
    const queue = nodeQueues.get(node) ?? { limit: pLimit(allowed), allowed, inBackground: 0 };
    nodeQueues.set(node, queue);
    return queue;
  }

  /** Updates a node's counts, and the concurrency that follows from them. */
  function adjust(node: string | undefined, change: { readonly allowed?: number; readonly addToBackground?: number }): void {
    const queue = queueOf(node);
    queue.allowed = change.allowed ?? queue.allowed;
    queue.inBackground += change.addToBackground ?? 0;
    const concurrency = Math.max(1, Math.min(queue.allowed, MAX_PER_NODE - queue.inBackground));
    if (queue.limit.concurrency !== concurrency) queue.limit.concurrency = concurrency;
  }

  return {
    run: (node, work) => queueOf(node).limit(() => clusterQueue(work)),
    runUnverified(caller, work) {
      const callerQueue = callerQueues.get(caller) ?? pLimit(1);
      callerQueues.set(caller, callerQueue);
      return callerQueue(() => unverifiedQueue(work));
    },
    allowFullConcurrency: (node) => adjust(node, { allowed: MAX_PER_NODE }),
    allowOneAtATime(node) {
      if (node !== undefined) adjust(node, { allowed: 1 });
    },
    countBackgroundRequest(node, request) {
      adjust(node, { addToBackground: 1 });
      const ended = (): void => adjust(node, { addToBackground: -1 });
      request.then(ended, ended);
    },
  };
}
