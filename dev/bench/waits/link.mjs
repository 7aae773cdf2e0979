/** The model of the way to a cluster and back: the link, TCP's slow start, and the workers of each daemon. */

const WORKERS_PER_DAEMON = 3;
/** TCP's first congestion window, in bytes: ten segments. */
const FIRST_WINDOW = 14_600;
/** TCP starts slowly again after a pause of this long plus a round trip. */
const RESTART_MS = 200;
const TLS_WORK_MS = 3;
const ENCODED_BYTES_PER_MS = 20_000;
const COMPRESSED_BYTES_PER_MS = 50_000;

/** Returns how long a new connection takes: a round trip for TCP, and one for TLS. */
export function handshakeMs(rtt) {
  return 2 * rtt + TLS_WORK_MS;
}

/** Returns the state of a new TCP connection. */
export function newConnection(now) {
  return { window: FIRST_WINDOW, usedAt: now };
}

export function createLink(clock, { rtt, mbit }) {
  /** For each daemon of each node, when each of its workers is next free. */
  const workersFreeAt = new Map();
  let linkFreeAt = 0;

  /** Books the daemon's first free worker, and returns when it has finished. */
  function bookWorker({ daemon, sent, workMs, bytes, plainBytes }) {
    const [first, ...others] = (workersFreeAt.get(daemon) ?? Array(WORKERS_PER_DAEMON).fill(0)).toSorted((a, b) => a - b);
    const compressingMs = plainBytes > bytes ? plainBytes / COMPRESSED_BYTES_PER_MS : 0;
    const finished = Math.max(first, sent + rtt / 2) + workMs + compressingMs;
    workersFreeAt.set(daemon, [finished, ...others]);
    return finished;
  }

  /** Sends a body now, and returns when its last byte arrives. Each full window costs a round trip, and doubles the next. */
  function transmit(connection, bytes) {
    if (clock.now - connection.usedAt > RESTART_MS + rtt) connection.window = FIRST_WINDOW;
    let trips = 0;
    for (let left = bytes; left > connection.window; connection.window *= 2) {
      left -= connection.window;
      trips += 1;
    }
    linkFreeAt = Math.max(linkFreeAt, clock.now) + (bytes * 8) / (mbit * 1000);
    return Math.max(clock.now + trips * rtt, linkFreeAt) + rtt / 2;
  }

  return {
    /** Calls `deliver` when the response to `request` would arrive. Adds the time for encoding it to the request's work. */
    carry(request, connection, deliver) {
      request.workMs += request.plainBytes / ENCODED_BYTES_PER_MS;
      clock.plan(bookWorker(request), () =>
        clock.plan(transmit(connection, request.bytes), () => {
          connection.usedAt = clock.now;
          deliver();
        }),
      );
    },
  };
}
