import { unique } from '../util/collections/unique.ts';
import { gapFrom } from './attempt.ts';
import { type CallContext, isOutOfTime } from './call.ts';
import { ApiError, toApiError } from './errors.ts';
import { omissionGaps } from './make-gaps.ts';
import { type Gaps, mergeGaps, NO_GAPS, type Reading, type Where } from './reading.ts';

export interface FanOut<K, T> {
  readonly results: readonly { readonly item: K; readonly data: T }[];
  readonly byItem: ReadonlyMap<K, T>;
  /** Describes the data that is missing because items failed or were not read in time. */
  readonly gaps: Gaps;
  /** Items that were not read in time, in order. */
  readonly left: readonly K[];
}

/** How the read of one item ended. */
export type ItemOutcome<K, T> =
  | { readonly item: K; readonly state: 'read'; readonly data: T }
  | { readonly item: K; readonly state: 'failed'; readonly thrown: unknown }
  | { readonly item: K; readonly state: 'late' };

/**
 * Calls `read` for all items concurrently; `Limits` caps the requests per node and per cluster. Results are in item order. A failed
 * item doesn't affect the others, and items that weren't read in time are reported.
 */
export async function fanOut<K, T>(
  call: CallContext,
  items: readonly K[],
  where: (item: K) => Where,
  read: (item: K) => Promise<T>,
): Promise<FanOut<K, T>> {
  let done = 0;
  const outcomes = await Promise.all(items.map((item) => readItem(call, item, read, () => call.progress(++done, items.length))));
  return collectOutcomes(outcomes, where);
}

/**
 * Reads one item until the call's deadline. Throws only if the call is cancelled.
 *
 * @param onEnd called when the read has ended, unless there was no time to start it
 */
export async function readItem<K, T>(
  call: CallContext,
  item: K,
  read: (item: K) => Promise<T>,
  onEnd: () => void,
): Promise<ItemOutcome<K, T>> {
  if (call.remaining() <= 0) return { item, state: 'late' };
  try {
    const outcome = read(item).then((data): ItemOutcome<K, T> => ({ item, state: 'read', data }));
    return (await call.wait(outcome)) ?? { item, state: 'late' };
  } catch (thrown) {
    const { kind } = toApiError(thrown);
    if (kind === 'cancelled') throw thrown;
    // The request shares the call's deadline and may time out just before it. Treat that as running out of time, not as a
    // failure.
    if (kind === 'timeout' && isOutOfTime(call)) return { item, state: 'late' };
    return { item, state: 'failed', thrown };
  } finally {
    onEnd();
  }
}

/** Sorts outcomes into results, gaps and the items that are left. */
export function collectOutcomes<K, T>(outcomes: readonly ItemOutcome<K, T>[], where: (item: K) => Where): FanOut<K, T> {
  const results: { item: K; data: T }[] = [];
  const gaps: Gaps[] = [];
  const left: K[] = [];
  for (const outcome of outcomes) {
    if (outcome.state === 'read') results.push({ item: outcome.item, data: outcome.data });
    else if (outcome.state === 'failed') gaps.push(gapFrom(asReadError(outcome.thrown), where(outcome.item)));
    else left.push(outcome.item);
  }
  if (left.length > 0)
    gaps.push(
      lateGaps(
        lateText(
          left.map(where),
          outcomes.map(({ item }) => where(item)),
        ),
      ),
    );
  const byItem = new Map(results.map(({ item, data }) => [item, data]));
  return { results, byItem, gaps: mergeGaps(NO_GAPS, ...gaps), left };
}

/** Marks data as incomplete because time ran out. */
export function lateGaps(why: string): Gaps {
  return omissionGaps({ cause: 'late', why });
}

/** The fields of `Where` with their nouns, the most specific first. */
const PLACE_NOUNS = [
  ['vmid', 'guest'],
  ['storage', 'storage'],
  ['datastore', 'datastore'],
  ['node', 'node'],
] as const;

/** Says what wasn't read in time, e.g. `time ran out while reading 3 of 40 guests`. */
function lateText(late: readonly Where[], all: readonly Where[]): string {
  // Count by the most specific kind of place that all items have.
  const [key, noun] = PLACE_NOUNS.find(([key]) => all.every((place) => place[key] !== undefined)) ?? [];
  if (key === undefined) return `time ran out for ${late.length} of ${all.length} requests`;
  const names = unique(late.map((place) => place[key]));
  const total = unique(all.map((place) => place[key])).length;
  const which = names.length === 1 ? `${noun} ${names[0]}` : `${names.length} of ${total} ${noun}s`;
  return `time ran out while reading ${which}`;
}

/** {@link fanOut} over nodes, by name. */
export function eachNode<C extends CallContext, T>(
  call: C,
  nodes: readonly string[],
  read: (call: C, node: string) => Promise<T>,
): Promise<FanOut<string, T>> {
  return fanOut(
    call,
    nodes,
    (node) => ({ node }),
    (node) => read(call, node),
  );
}

/** {@link fanOut} over guests. */
export function eachGuest<C extends CallContext, K extends { readonly node: string; readonly vmid: number }, T>(
  call: C,
  guests: readonly K[],
  read: (call: C, guest: K) => Promise<T>,
): Promise<FanOut<K, T>> {
  return fanOut(
    call,
    guests,
    ({ node, vmid }) => ({ node, vmid }),
    (guest) => read(call, guest),
  );
}

/** {@link fanOut} over things that a node holds, such as tasks. A failure is reported for that node. */
export function eachOnItsNode<C extends CallContext, K extends { readonly node: string }, T>(
  call: C,
  items: readonly K[],
  read: (call: C, item: K) => Promise<T>,
): Promise<FanOut<K, T>> {
  return fanOut(
    call,
    items,
    ({ node }) => ({ node }),
    (item) => read(call, item),
  );
}

/** Like {@link eachNode}, as a `Reading` with the data of each node that answered. */
export async function readByNode<C extends CallContext, T>(
  ...args: Parameters<typeof eachNode<C, T>>
): Promise<Reading<ReadonlyMap<string, T>>> {
  const { byItem, gaps } = await eachNode(...args);
  return { data: byItem, ...gaps };
}

/**
 * Converts a `bad-argument` error to `malformed-answer`. The items being read come from the API, so an invalid name isn't the
 * caller's fault.
 */
function asReadError(thrown: unknown): unknown {
  const error = toApiError(thrown);
  return error.kind === 'bad-argument' ? new ApiError('malformed-answer', error.words, { cause: error }) : error;
}
