/** Decides when a health check stops waiting for dead mounts and silent agents. */

import { lateError, PATIENCE_MS } from '../../../api/in-time.ts';

/** Once its patience has run out, the check goes on while responses arrive this often, so that a slow cluster is read in full. */
const GRACE_MS = 1_000;

export interface Read {
  /** Empty for a cluster-wide read. */
  readonly node: string;
  /** What may hang, as the subject of a sentence. Undefined for other reads. */
  readonly hangs?: string | undefined;
  /** Whether it is waiting for its slot, or has only just got it. The check doesn't stall meanwhile. */
  isQueued?(): boolean;
}

export type Wait = <T>(read: Read, send: () => Promise<T>) => Promise<T>;

/**
 * Returns a function that waits for reads until the check stalls: patience has run out, a read that can hang is still open, and
 * nothing else arrives. From then on reads fail, also those that are only stuck behind it.
 */
export function createPatience(now: () => number): Wait {
  const open = new Map<Read, () => void>();
  /** Reads from other nodes are waited for, because their time-out shows that the whole node is silent. */
  const answering = new Set<string>();
  let stallsAt = now() + PATIENCE_MS;
  let isStalled = false;
  let isWatching = false;
  const isGivenUp = ({ node, hangs }: Read): boolean =>
    isStalled && (hangs !== undefined || (node !== '' && answering.has(node)));

  function lookIn(ms: number): void {
    isWatching = true;
    setTimeout(look, ms).unref();
  }

  function look(): void {
    isWatching = false;
    const reads = [...open.keys()];
    if (reads.every(({ hangs }) => hangs === undefined)) return;
    if (reads.some(({ isQueued }) => isQueued?.())) stallsAt = Math.max(stallsAt, now() + GRACE_MS);
    if (now() < stallsAt) {
      lookIn(stallsAt - now());
      return;
    }
    isStalled = true;
    for (const [read, giveUp] of open) if (isGivenUp(read)) giveUp();
  }

  return async <T>(read: Read, send: () => Promise<T>) => {
    const late = () => lateError(read.hangs ?? 'Some data');
    if (isGivenUp(read)) throw late();
    if (read.hangs !== undefined && !isWatching) lookIn(Math.max(stallsAt - now(), GRACE_MS));
    try {
      const response = await new Promise<T>((resolve, reject) => {
        open.set(read, () => reject(late()));
        send().then(resolve, reject);
      });
      answering.add(read.node);
      stallsAt = Math.max(stallsAt, now() + GRACE_MS);
      return response;
    } finally {
      open.delete(read);
    }
  };
}
