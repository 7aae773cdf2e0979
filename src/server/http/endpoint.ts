import { setMaxListeners } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { toNodeHandler } from '@modelcontextprotocol/node';
import { type AuthInfo, createMcpHandler } from '@modelcontextprotocol/server';
import type { Audit } from '../audit-log.ts';
import type { Caller } from '../caller.ts';
import { createMcpServer } from '../create-server.ts';
import { createToolLists } from '../list-tools.ts';
import type { Metrics } from '../metrics.ts';
import type { Runtime } from '../runtime.ts';
import type { AuthFile } from './auth-file.ts';
import { authenticate, takeOwnTokens } from './authenticate.ts';
import { inspectMessages, readJson } from './body.ts';
import {
  allowOrigin,
  answerPreflight,
  checkContentType,
  checkHost,
  checkMethod,
  checkOrigin,
  checkQuery,
  checkRepeated,
} from './guards.ts';
import { createLimiter, type Overload } from './limiter.ts';
import type { OAuth } from './oauth.ts';
import type { CallerLimits, HttpOptions } from './options.ts';
import { type Refusal, sendRefusal } from './refusal.ts';
import type { Refused } from './refusal-report.ts';
import { createStartQueue } from './start-queue.ts';

/**
 * Maximum number of open notification streams. Clients can subscribe to change notifications, although this server never sends any.
 */
const MAX_SUBSCRIPTIONS = 256;

const STOPPING: Refusal = {
  status: 503,
  reason: 'draining',
  message: 'This server is stopping.',
  headers: { 'retry-after': '5', connection: 'close' },
};

export interface EndpointParts {
  readonly runtime: Runtime;
  readonly options: HttpOptions;
  readonly authFile: AuthFile | undefined;
  readonly oauth: OAuth | undefined;
  readonly metrics: Metrics;
  readonly audit: Audit;
  readonly printLine: (line: string) => void;
  /** Called with the reason and source address of every rejected request. */
  readonly refused: Refused;
}

/** The MCP endpoint, which checks each HTTP request before passing it to the MCP library. */
export interface Endpoint {
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>;
  /** Number of requests in flight, excluding streams that only wait for notifications. */
  inFlight(): number;
  /** Refuses new requests from now on, and closes the open notification streams. */
  drain(): void;
  close(): Promise<void>;
}

/** An accepted HTTP request. */
interface Exchange {
  /** True once the response has been sent or the client has disconnected. */
  isOver(): boolean;
  /** Marks a request that only waits for notifications, so that it doesn't count as running. */
  markAsStream(): void;
}

export function createEndpoint(parts: EndpointParts): Endpoint {
  const { runtime, options, authFile, oauth, metrics, audit, printLine } = parts;
  const { clusters } = runtime.settings;
  const limiter = createLimiter();
  const toolLists = createToolLists();
  const waitToStart = createStartQueue();
  // The MCP library passes each request's `AuthInfo` back to us, so that serves as the key for its caller.
  const callers = new WeakMap<AuthInfo, Caller>();
  const streams = new Set<ServerResponse>();
  let runningRequests = 0;
  let isDraining = false;

  // A new MCP server for each request, so that no caller's state leaks into another's request.
  // Limit: MCP's `notifications/cancelled` therefore can't reach a running call. A client must disconnect to cancel one.
  const mcp = createMcpHandler(
    ({ authInfo }) => {
      const caller = authInfo === undefined ? undefined : callers.get(authInfo);
      if (caller === undefined) throw new Error('a request without its caller');
      // All callers share one tool list, so it omits cluster names if any caller is limited to certain clusters.
      const tools = async () => toolLists(runtime, authFile?.someLimited() ?? false);
      return createMcpServer({
        runtime: async () => runtime,
        clusters: clusters.size,
        small: runtime.settings.small,
        caller,
        tools,
        audit,
      });
    },
    { maxSubscriptions: MAX_SUBSCRIPTIONS },
  );
  const passToMcp = toNodeHandler(mcp, { onerror: (error) => printLine(`http: ${error.message}`) });

  /** Checks and handles a request, or returns the first reason to reject it. */
  async function checkAndServe(request: IncomingMessage, response: ServerResponse): Promise<Refusal | undefined> {
    const headerRefusal =
      checkRepeated(request) ?? checkHost(request, options) ?? checkOrigin(request, options) ?? checkQuery(request);
    if (headerRefusal !== undefined) return headerRefusal;
    allowOrigin(request, response);
    if (request.method === 'OPTIONS' && request.headers.origin !== undefined) {
      answerPreflight(request, response);
      return undefined;
    }
    const identified = await authenticate(request, { mode: options.auth, file: authFile, oauth, limits: options.limits });
    // The bearer token isn't needed any more.
    delete request.headers.authorization;
    if (identified.refusal !== undefined) return identified.refusal;
    const { caller, limits } = identified.who;
    const formRefusal = checkMethod(request) ?? checkContentType(request);
    if (formRefusal !== undefined) return formRefusal;
    const allowedClusters = [...clusters.keys()].filter((name) => caller.clusters === undefined || caller.clusters.has(name));
    const ownTokens = takeOwnTokens(request, allowedClusters, clusters.size, options.ownTokens);
    if (ownTokens.refusal !== undefined) return ownTokens.refusal;
    if (isDraining) return STOPPING;
    return serveWithinLimits(request, response, { ...caller, tokens: ownTokens.tokens }, limits);
  }

  /** Reads the body and passes it to the MCP library, unless it is invalid or the caller is over its limits. */
  async function serveWithinLimits(
    request: IncomingMessage,
    response: ServerResponse,
    caller: Caller,
    limits: CallerLimits,
  ): Promise<Refusal | undefined> {
    // Don't admit a client that left while its token was checked. Its `close` event has passed, so it would count against
    // its limit for ever.
    if (request.socket.destroyed) return undefined;
    const admission = limiter.admit(`${caller.name} ${caller.user ?? ''}`, limits);
    if (admission.refused !== undefined) return overloadRefusal(admission);
    const exchange = track(request, response, admission.release);
    const body = await readJson(request);
    if (body.refusal !== undefined) return body.refusal;
    const { count, listens: opensStream } = inspectMessages(body.json);
    // The first message of a batch has been counted already.
    const batchOverload = admission.add(count - 1);
    if (batchOverload !== undefined) return overloadRefusal(batchOverload);
    if (opensStream) exchange.markAsStream();

    await waitToStart();
    if (exchange.isOver()) return undefined;
    const authInfo: AuthInfo = { token: '', clientId: caller.name, scopes: [] };
    callers.set(authInfo, caller);
    await passToMcp(Object.assign(request, { auth: authInfo }), response, body.json);
    return undefined;
  }

  /**
   * Counts a request until its response is sent or its connection closes. The metrics count every request.
   * `runningRequests`, which a shutdown waits for, leaves out notification streams.
   */
  function track(request: IncomingMessage, response: ServerResponse, release: () => void): Exchange {
    let isOver = false;
    runningRequests += 1;
    metrics.inFlight(1);
    closeWithConnection(request, response);
    response.once('close', () => {
      isOver = true;
      const wasStream = streams.delete(response);
      if (!wasStream) runningRequests -= 1;
      metrics.inFlight(-1);
      metrics.answered(response.statusCode);
      release();
    });
    return {
      isOver: () => isOver,
      markAsStream() {
        runningRequests -= 1;
        streams.add(response);
        if (isDraining) response.destroy();
      },
    };
  }

  return {
    async handle(request, response) {
      const refusal = await checkAndServe(request, response);
      if (refusal === undefined) return;
      parts.refused(refusal, request.socket.remoteAddress);
      if (!response.headersSent && !response.destroyed) sendRefusal(request, response, refusal);
    },
    inFlight: () => runningRequests,
    drain() {
      isDraining = true;
      for (const response of streams) response.destroy();
    },
    close: () => mcp.close(),
  };
}

/**
 * Closes the response when its connection closes, which Node does only for the response currently being sent. Without this,
 * pipelined requests queued behind it would count as running forever and keep querying the cluster.
 */
function closeWithConnection({ socket }: IncomingMessage, response: ServerResponse): void {
  const closeResponse = (): void => {
    response.emit('close');
  };
  // Each in-flight request adds a listener to the socket, so disable Node's max-listeners warning.
  setMaxListeners(0, socket);
  socket.once('close', closeResponse);
  response.once('close', () => socket.off('close', closeResponse));
}

function overloadRefusal({ refused, retryAfterSeconds }: Overload): Refusal {
  if (refused === 'batch')
    return { status: 400, reason: 'batch', message: 'The batch contains more messages than this caller can send at once.' };
  const message = refused === 'rate' ? 'Too many requests.' : 'Too many concurrent requests.';
  return { status: 429, reason: refused, message, headers: { 'retry-after': String(retryAfterSeconds) } };
}
