/**
 * Limits the requests that can block a node's API. The API has three workers and cancels nothing, and without a free worker
 * nobody can log in. So every such request needs one of the node's two slots. A request is bounded if the node itself times
 * it out, and unbounded if it can hang for ever.
 *
 * - Only one unbounded request is pending at a time, so that one accident can't cost both slots.
 * - An unbounded request that gets no answer is lost. It keeps its slot until there is evidence that it has ended.
 * - The other slot then goes only to bounded requests, and to cleared ones. A request is cleared if the gate (the product's check
 *   for likely hangs) knew of the loss and still allowed it.
 * - With both slots lost, only bounded requests go, one at a time, and only if they are cleared.
 *
 * The `ledger` records which requests hold slots. All our processes share it.
 *
 * Limit: since unbounded requests wait for each other, one slow request can keep a node's local storages, disks and services out
 * of an answer.
 */
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../util/time/clock.ts';
import { phrase, variable } from '../../util/words/phrase.ts';
import { ApiError, cancelledError } from '../errors.ts';
import { textOf } from '../lenient.ts';
import type { Blocking, Clearance } from '../product.ts';
import { isBounded, isLost, type NodeLedger } from './node-ledger.ts';
import type { OwnRequest, RecordedRequest } from './request-files.ts';

export const SLOTS = 2;
/** How often a queue looks for slots that other processes have freed, in milliseconds. */
const POLL_MS = 40;
/** Once the requests of one `Blocking.rank` have taken this long, those of the other ranks go first. */
const TIME_SLICE_MS = 4_000;

/** What a caller can ask for if its request can block. */
export interface SlotOptions {
  /** True if the answer can do without the request, which then gets less time. */
  readonly hasShortTimeout?: boolean;
  /** Polled while the request is queued. If it returns true, the request is refused, so that the caller can ask another node. */
  readonly shouldLeaveQueue?: () => boolean;
  /** Collects the caller's requests that use a node's second slot. The caller waits for them before it returns. */
  readonly requestsToFinish?: Set<Promise<unknown>>;
}

/** A request's application for a slot. */
export interface Claim extends SlotOptions {
  readonly blocking: Blocking;
  readonly clearance: Clearance;
  /** Equal for requests with the same endpoint and parameters. */
  readonly key: string;
  readonly signal: AbortSignal;
  /** The claim is refused once the request that it waits for is this old, in milliseconds. */
  readonly overdueMs: number;
}

/** A request has been lost since the gate cleared this one, so the gate must decide again. */
export class ClearanceExpired extends ApiError {
  constructor() {
    super('timeout', 'It was not read, because a request to its node was lost.');
  }
}

/** Waits for a slot. Ending the request as answered frees it. */
export type Limiter = (claim: Claim) => Promise<OwnRequest>;

interface Waiter extends Claim {
  admit(slot: OwnRequest): void;
  refuse(error: ApiError): void;
}

interface Queue {
  waiters: Waiter[];
  /** The milliseconds that the requests of each rank have taken. */
  readonly spent: Map<number, number>;
  cancelPoll?: () => void;
}

export function createLimiter(ledger: NodeLedger, clock: Clock): Limiter {
  const queues = new Map<string, Queue>();
  const firstSeen = new WeakMap<RecordedRequest, number>();

  /** Returns a request's age in milliseconds. The monotonic clock keeps it growing even if the date is set back. */
  function ageOf(request: RecordedRequest): number {
    const seenAt = firstSeen.get(request) ?? clock.elapsed();
    firstSeen.set(request, seenAt);
    return Math.max(clock.now() - request.sentAt, clock.elapsed() - seenAt);
  }

  /** Admits, refuses or requeues each request that waits for this node, and polls while any remain. */
  function advance(node: string): void {
    const queue = queues.get(node);
    if (queue === undefined) return;
    queue.cancelPoll?.();
    let recorded = ledger.list(node);
    for (const waiter of sortByPriority(queue.waiters.splice(0), queue)) {
      let verdict = decideAdmission(waiter, recorded, ageOf);
      if (verdict === 'go') {
        const { blocking, clearance, key } = waiter;
        const slot = ledger.add(node, { ...clearance.detail, key, what: blocking.what, isBounded: blocking.isBounded });
        // Another process may have taken the slot at the same moment. Each records its request before it checks again, so at
        // least one of them sees the other, and gives the slot back.
        recorded = ledger.list(node);
        const others = recorded.filter(({ name }) => name !== slot.name);
        verdict = decideAdmission(waiter, others, ageOf);
        if (verdict === 'go') waiter.admit(advanceWhenEnded(waiter, queue, slot));
        else slot.end('answered');
      }
      if (verdict === 'wait') queue.waiters.push(waiter);
      if (verdict instanceof ApiError) waiter.refuse(verdict);
    }
    if (queue.waiters.length === 0) queues.delete(node);
    // The random delay keeps two processes from colliding again.
    else queue.cancelPoll = clock.after(POLL_MS * (0.5 + Math.random()), () => advance(node));
  }

  /** Wraps a slot, so that ending it charges the time to its rank and advances the queue. */
  function advanceWhenEnded({ blocking: { rank }, clearance }: Claim, { spent }: Queue, slot: OwnRequest): OwnRequest {
    const started = clock.elapsed();
    return {
      name: slot.name,
      end(outcome) {
        slot.end(outcome);
        spent.set(rank, (spent.get(rank) ?? 0) + clock.elapsed() - started);
        // The requests that follow from this answer, such as those for each disk in a list, must join the queue first.
        void setImmediate().then(() => advance(clearance.node));
      },
    };
  }

  return (claim) =>
    new Promise((admit, refuse) => {
      const { node } = claim.clearance;
      const queue: Queue = queues.get(node) ?? { waiters: [], spent: new Map() };
      queues.set(node, queue);
      const hasSimilarWaiter = queue.waiters.some(({ blocking }) => blocking.isBounded === claim.blocking.isBounded);
      queue.waiters.push({ ...claim, admit, refuse });
      // Deferred, so that requests which arrive together are sorted together. If a similar request is already waiting, the
      // queue is due to advance anyway.
      if (!hasSimilarWaiter) queueMicrotask(() => advance(node));
    });
}

/** Sorts by the time slices used, then by rank. Bounded requests come last, because they have the second slot to themselves. */
function sortByPriority(waiters: readonly Waiter[], { spent }: Queue): readonly Waiter[] {
  const slicesUsed = ({ rank }: Blocking): number => Math.floor((spent.get(rank) ?? 0) / TIME_SLICE_MS);
  return waiters.toSorted(
    ({ blocking: a }, { blocking: b }) =>
      Number(a.isBounded) - Number(b.isBounded) || slicesUsed(a) - slicesUsed(b) || a.rank - b.rank,
  );
}

/** Applies the rules at the top of this file. `recorded` lists the requests that hold the node's slots. */
function decideAdmission(
  claim: Claim,
  recorded: readonly RecordedRequest[],
  ageOf: (request: RecordedRequest) => number,
): 'go' | 'wait' | ApiError {
  const { blocking, clearance } = claim;
  if (claim.signal.aborted) return cancelledError();
  const lost = recorded.filter(isLost);
  const hasSlotLeft = lost.length < SLOTS;
  const isCleared = lost.every(({ name }) => clearance.lostRequestNames.includes(name));
  const isAllowed = blocking.isBounded ? hasSlotLeft || isCleared : hasSlotLeft && isCleared;
  if (!isAllowed) return new ClearanceExpired();
  // The request waits if it would be the second unbounded one, or if no slot is free.
  const pending = recorded.filter((request) => !isLost(request));
  const otherUnbounded = blocking.isBounded ? undefined : pending.find((request) => !isBounded(request));
  const lastSlotHolder = recorded.length >= SLOTS ? pending.at(-1) : undefined;
  const ahead = otherUnbounded ?? lastSlotHolder;
  if (ahead === undefined) return 'go';
  const givesUp = ageOf(ahead) >= claim.overdueMs || claim.shouldLeaveQueue?.() === true;
  return givesUp ? stillWaitingError(clearance.node, ahead) : 'wait';
}

export const WAIT_HINT = 'It may only be slow. In a minute, the same call shows whether the node has answered.';

export function stillWaitingError(node: string, { detail, sentAt }: RecordedRequest): ApiError {
  const what = textOf(detail['what']) ?? 'another part';
  const since = `${new Date(sentAt).toISOString().slice(0, 16)}Z`;
  return new ApiError(
    'timeout',
    phrase`Not read: ${variable('node', node)} has been busy with a request for ${what} since ${since}.`,
    {
      hint: WAIT_HINT,
      isUnsent: true,
    },
  );
}
