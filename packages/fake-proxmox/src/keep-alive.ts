import type { Socket } from 'node:net';

/** The real API closes a connection after this many requests. */
const REQUESTS_PER_CONNECTION = 100;

/** Counts the requests on each connection. */
export interface RequestCounter {
  /** False once the connection is marked for closing: any further requests that the client has pipelined are ignored. */
  open(socket: Socket): boolean;
  /** Counts a request; true if the connection must close after its response. */
  count(socket: Socket): boolean;
  /** Marks a connection for closing after its current response. */
  giveUp(socket: Socket): void;
}

/** Creates the counter. A connection is marked for closing after `limit` requests. */
export function createRequestCounter(limit = REQUESTS_PER_CONNECTION): RequestCounter {
  const counts = new WeakMap<Socket, number>();
  return {
    open: (socket) => (counts.get(socket) ?? 0) < limit,
    count(socket) {
      const count = (counts.get(socket) ?? 0) + 1;
      counts.set(socket, count);
      return count >= limit;
    },
    giveUp(socket) {
      counts.set(socket, limit);
    },
  };
}
