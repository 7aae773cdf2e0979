/** Reads many guests through a moving window: whenever one read ends, the next begins. So none waits for a slow guest. */

import type { CallContext } from '../../api/call.ts';
import { type ItemOutcome, readItem } from '../../api/fan-out.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/**
 * The share of the window that one node's guests can take, so that a slow node doesn't fill it. A smaller share wouldn't help:
 * four slow nodes occupy all of the cluster's connections anyway (`api/limits.ts`).
 */
const NODE_SHARE = 1 / 4;

/** One node's guests. */
interface Lane<G> {
  /** The guests that haven't been started, each with its position in the whole list. The next one is last. */
  readonly waiting: (readonly [position: number, guest: G])[];
  running: number;
}

/**
 * Reads up to `size` guests at once, as nearly in their order as slow nodes allow, until time runs out. Returns an outcome for
 * every guest, in that order.
 */
export async function readInWindow<G extends { readonly node: string }, T>(
  call: CallContext,
  guests: readonly G[],
  read: (guest: G) => Promise<T>,
  size: number,
): Promise<readonly ItemOutcome<G, T>[]> {
  const outcomes = guests.map((item): ItemOutcome<G, T> => ({ item, state: 'late' }));
  const byNode = groupBy(guests.entries(), ([, { node }]) => node);
  const lanes = [...byNode.values()].map((entries): Lane<G> => ({ waiting: entries.toReversed(), running: 0 }));
  let done = 0;
  const reportProgress = (): void => call.progress(++done, guests.length);

  async function keepReading(): Promise<void> {
    for (;;) {
      const lane = nextLane(lanes, size * NODE_SHARE);
      const next = lane?.waiting.pop();
      if (lane === undefined || next === undefined) return;
      const [position, guest] = next;
      // The first guests are tried however little time is left, so that a short list is still read.
      if (position >= size && call.remaining() < LIMIT_MS.anotherGuest) return;
      lane.running += 1;
      outcomes[position] = await readItem(call, guest, read, reportProgress);
      lane.running -= 1;
    }
  }

  await Promise.all(Array.from({ length: size }, keepReading));
  return outcomes;
}

/** Among the nodes that have room in the window, finds the one whose next guest comes first. */
function nextLane<G>(lanes: readonly Lane<G>[], maxPerNode: number): Lane<G> | undefined {
  const nextPosition = (lane: Lane<G> | undefined): number => lane?.waiting.at(-1)?.[0] ?? Number.POSITIVE_INFINITY;
  let earliest: Lane<G> | undefined;
  for (const lane of lanes) {
    if (lane.running < maxPerNode && nextPosition(lane) < nextPosition(earliest)) earliest = lane;
  }
  return earliest;
}
