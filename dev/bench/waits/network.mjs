/**
 * Puts the program's connections and requests on the simulated clock. They really go to the simulator, over TLS, while the clock is
 * paused. But the program hears of a connection or a response only when link.mjs says that it would have arrived.
 */
import { createLink, handshakeMs, newConnection } from './link.mjs';

// Importing these would fix their named exports before they are patched, and load `fetch` at the cost of the program's CPU time.
const tls = process.getBuiltinModule('node:tls');
const { Agent } = process.getBuiltinModule('node:http');

/** pveproxy closes a connection that has been idle for this long. */
const IDLE_MS = 5_000;
const NODE_INTERNALS = /node:(net|_tls|internal\/tls)/;
/** A gzip stream ends with its unpacked size, in this many bytes. */
const GZIP_SIZE_BYTES = 4;

/** Patches TLS and HTTP. Returns a function that returns the requests and handshakes since it was last called. */
export function simulateNetwork(clock, { rtt, mbit }) {
  const link = createLink(clock, { rtt, mbit });
  const connections = new WeakMap();
  /** The responses that the simulator has sent since the clock last moved. */
  const received = [];
  let traffic = { requests: [], handshakes: 0 };
  /** The place in its chain of the request that was answered last. A request that is made now comes after it. */
  let chain = 0;
  let sentCount = 0;

  /** Delays a socket's `connect` and `secureConnect`, and closes it when it has been idle. */
  function simulateSocket(socket) {
    const { emit, on } = socket;
    const openedAt = clock.now;
    const resume = clock.pause();
    const connection = { ...newConnection(openedAt), uses: 0 };
    connections.set(socket, connection);
    traffic.handshakes += 1;

    const emitAt = (time, name) => clock.plan(time, () => socket.destroyed || emit.call(socket, name));
    function whenIdleFor(ms, run) {
      const { uses } = connection;
      clock.plan(clock.now + ms, () => connection.uses === uses && run()).unref();
    }

    socket.setTimeout = (timeout) => Object.assign(socket, { timeout });
    // The program hears of the TCP connection after a round trip. Node.js's own listeners must hear at once, to start TLS.
    socket.on = (name, listener) => {
      const isDelayed = name === 'connect' && !NODE_INTERNALS.test(new Error().stack);
      return on.call(socket, isDelayed ? 'simulatedConnect' : name, listener);
    };
    socket.emit = (name, ...args) => {
      if (name === 'free' && socket.timeout) whenIdleFor(socket.timeout, () => socket.emit('timeout'));
      if (name === 'free') whenIdleFor(IDLE_MS, () => socket.destroy());
      if (name === 'close' || name === 'secureConnect') resume();
      if (name !== 'secureConnect') return emit.call(socket, name, ...args);
      emitAt(openedAt + rtt, 'simulatedConnect');
      emitAt(openedAt + handshakeMs(rtt), 'secureConnect');
      return true;
    };
    return socket;
  }

  /** Records a request, and holds back its `response` event until the link delivers it. */
  function simulateRequest(outgoing) {
    const { emit } = outgoing;
    const request = { path: outgoing.path.replace('/api2/json', ''), asked: clock.now, chain: chain + 1, bytes: 0, workMs: 0 };
    let [connection, order, resume] = [];

    /** A request counts as sent once it has a socket, because the program's agent hands one out only after the handshake. */
    function onSocket(socket) {
      resume = clock.pause();
      connection = connections.get(socket);
      connection.uses += 1;
      sentCount += 1;
      order = sentCount;
      request.sent = clock.now;
      traffic.requests.push(request);
    }

    function onResponse(response) {
      Object.assign(request, JSON.parse(response.headers['x-work']), { status: response.statusCode });
      function deliver() {
        chain = request.chain;
        request.answered = clock.now;
        emit.call(outgoing, 'response', response);
      }
      measureBody(response, (sizes) => {
        Object.assign(request, sizes);
        received.push({ order, carry: () => link.carry(request, connection, deliver) });
        resume();
      });
    }

    outgoing.setHeader('x-elapsed', Math.floor(clock.now));
    outgoing.emit = (name, ...args) => {
      if (name === 'socket') onSocket(args[0]);
      if (name === 'error' || name === 'close') resume?.();
      if (name !== 'response') return emit.call(outgoing, name, ...args);
      onResponse(args[0]);
      return true;
    };
  }

  const { connect } = tls;
  tls.connect = (...args) => simulateSocket(connect(...args));
  // A request reaches its agent as soon as it is made. The program calls `end` only later, once the socket is verified.
  const { addRequest } = Agent.prototype;
  Agent.prototype.addRequest = function (outgoing, ...args) {
    simulateRequest(outgoing);
    return addRequest.call(this, outgoing, ...args);
  };
  // Workers are booked in the order of sending, because the order of the simulator's responses varies from run to run.
  clock.beforeJump = () => {
    for (const { carry } of received.splice(0).sort((a, b) => a.order - b.order)) carry();
  };

  return function takeTraffic() {
    const taken = traffic;
    traffic = { requests: [], handshakes: 0 };
    chain = 0;
    return taken;
  };
}

/** Buffers a whole body, which nobody reads yet. Then calls `onEnd` with its size on the wire and unpacked. */
function measureBody(response, onEnd) {
  const { push } = response;
  let bytes = 0;
  let tail = Buffer.alloc(0);
  response.push = (chunk) => {
    if (chunk === null) {
      // Node.js ends the body a second time if the server closes the connection.
      response.push = push;
      onEnd({ bytes, plainBytes: response.headers['content-encoding'] === 'gzip' ? tail.readUInt32LE() : bytes });
    } else {
      bytes += chunk.length;
      tail = Buffer.concat([tail, chunk.subarray(-GZIP_SIZE_BYTES)]).subarray(-GZIP_SIZE_BYTES);
    }
    push.call(response, chunk);
    // Asks for more even if the buffer is full.
    return true;
  };
}
