/**
 * Tells a distant server from a slow one. The kernel answers a TCP connect however busy the API is, so the quickest connect
 * shows the round trip. A name look-up and the TLS handshake don't count, because a slow server can delay those.
 *
 * Limit: behind a proxy on this machine or on the LAN, a distant server counts as near.
 */

import type { EventEmitter } from 'node:events';
import type { Clock } from '../util/time/clock.ts';

/** A shorter connect is a LAN's. This process can add a few milliseconds to one, while it is busy with something else. */
const MIN_DISTANT_MS = 10;

interface RoundTrip {
  /** Times a socket that is about to connect. */
  watch(socket: EventEmitter): void;
  /** Whether the server is distant, and the round trip is more than half of a reply's time. */
  isMostOf(replyMs: number): boolean;
}

export function measureRoundTrip(clock: Pick<Clock, 'elapsed'>): RoundTrip {
  let quickestMs: number | undefined;
  return {
    watch(socket) {
      let startedAt = clock.elapsed();
      // A name can have several addresses. The time spent on one that doesn't answer, often its IPv6 address, isn't distance.
      socket.on('connectionAttempt', () => {
        startedAt = clock.elapsed();
      });
      socket.once('connect', () => {
        quickestMs = Math.min(quickestMs ?? Number.POSITIVE_INFINITY, clock.elapsed() - startedAt);
      });
    },
    isMostOf: (replyMs) => quickestMs !== undefined && quickestMs >= MIN_DISTANT_MS && replyMs < 2 * quickestMs,
  };
}
