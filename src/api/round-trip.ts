/**
 * Tells a distant server from a slow one. The kernel answers a TCP connect however busy the API is, so a connect shows the round
 * trip. A name look-up and the TLS handshake don't count, because a slow server can delay those.
 *
 * A busy process hears of a connect late: on loopback, one can seem to take 40 ms. So only time counts at which the socket was
 * seen to be still waiting.
 *
 * Limit: behind a proxy on this machine or on the LAN, a distant server counts as near.
 */

import type { EventEmitter } from 'node:events';
import type { Clock } from '../util/time/clock.ts';

/** A shorter round trip is a LAN's. */
const MIN_DISTANT_MS = 10;
/** A socket is looked at again after this share of the time that it has waited. */
const PRECISION = 0.05;

interface RoundTrip {
  /** Times a socket that is about to connect. */
  watch(socket: EventEmitter): void;
  /** Whether the server is distant, and the round trip is more than half of a reply's time. */
  isMostOf(replyMs: number): boolean;
}

export function measureRoundTrip(clock: Pick<Clock, 'elapsed' | 'after'>): RoundTrip {
  let quickestConnectMs = Number.POSITIVE_INFINITY;
  let longestSeenWaitMs = 0;

  function watch(socket: EventEmitter): void {
    let isWaiting = true;
    let cancelTimer: (() => void) | undefined;
    // A name can have several addresses. The time spent on one that doesn't answer, often its IPv6 address, isn't distance.
    let attemptedAt = clock.elapsed();
    let seenWaitingAt = attemptedAt;
    // Node.js delivers the sockets' events between a timer and `setImmediate`.
    const look = (): void => void setImmediate(noteIfWaiting, clock.elapsed());
    function noteIfWaiting(at: number): void {
      if (!isWaiting) return;
      seenWaitingAt = at;
      cancelTimer = clock.after(Math.max(1, (at - attemptedAt) * PRECISION), look, { inBackground: true });
    }
    function stop(): void {
      isWaiting = false;
      cancelTimer?.();
    }
    look();
    socket.on('connectionAttempt', () => (attemptedAt = clock.elapsed()));
    socket.once('close', stop);
    socket.once('connect', () => {
      stop();
      quickestConnectMs = Math.min(quickestConnectMs, clock.elapsed() - attemptedAt);
      longestSeenWaitMs = Math.max(longestSeenWaitMs, seenWaitingAt - attemptedAt);
    });
  }

  return {
    watch,
    isMostOf(replyMs) {
      const roundTripMs = Math.min(quickestConnectMs, longestSeenWaitMs);
      return roundTripMs >= MIN_DISTANT_MS && replyMs < 2 * roundTripMs;
    },
  };
}
