/**
 * Sends requests to one cluster or server without overloading it. A request passes these stages:
 *
 * 1. If it can block one of a node's few API workers, it waits for a slot (workers/limiter.ts).
 * 2. It queues under the concurrency limits (limits.ts).
 * 3. The circuit breaker refuses it if its target has just timed out (breaker.ts).
 * 4. It goes to an entry node, which is a node at one of the configured URLs (entry-nodes.ts).
 */

import { headerSecrets } from '../config/secrets.ts';
import type { ConnectionSettings } from '../config/settings.ts';
import { type KnownSecrets, knownSecrets } from '../redact/fields/known-secrets.ts';
import { type Clock, systemClock, waitAtMost } from '../util/time/clock.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { phrase } from '../util/words/phrase.ts';
import type { Params, Query } from './allow-list.ts';
import { type Blame, isGivenUp } from './blame.ts';
import { createBreaker, type Dependency, relayTargetOf, SILENCE_MS } from './breaker.ts';
import { type ApiRequest, createEntryNodes, type EntryNodes } from './entry-nodes.ts';
import { ApiError, cancelledError } from './errors.ts';
import { createSender, type OpenSender } from './http-client.ts';
import { createLimits } from './limits.ts';
import type { Clearance, HostResponse, Product, Route } from './product.ts';
import { TransportError, timeoutError } from './transport-error.ts';
import { createUrlBackoff } from './url-backoff.ts';
import { createBlockingRequests } from './workers/blocking-requests.ts';
import type { SlotOptions } from './workers/limiter.ts';
import { createNodeLedger, type NodeLedger } from './workers/node-ledger.ts';

/**
 * Only failures that take longer than this many milliseconds trip the circuit breaker. Retrying a request that fails quickly costs
 * little.
 */
const SLOW_FAILURE_MS = 1_500;
/** Multiplies the timeouts in a scheduled report. By default that gives 30 s, after which a node's own proxy gives up. */
const REPORT_TIMEOUT_FACTOR = 3;
/** A queued request waits this many timeouts for the one ahead, so that a disk that spins up doesn't fail both. */
const QUEUE_TIMEOUT_FACTOR = 1.4;

interface SessionRequest extends Omit<ApiRequest, 'route'>, SlotOptions {
  readonly params: Params;
  readonly query: Query;
  /** The gate's permission to send a request that can block: see session.ts. */
  readonly clearance: Clearance | undefined;
  /** The name of the caller, if they supplied their own token and the API hasn't accepted it yet. */
  readonly unverifiedCaller: string | undefined;
  /** Called when the request leaves the queue; throws if it should no longer be sent. */
  throwIfRefused(): void;
}

interface FailedRequest {
  /** Who is at fault: the entry node, the node to which it relayed the request, or a part such as a storage. */
  readonly blame: Exclude<Blame, 'nobody'>;
  readonly response: HostResponse | TransportError | ApiError;
  /** What the caller gets: see `interpretResponse`. */
  readonly result: HostResponse | ApiError;
  /** When the request was sent, according to `clock.elapsed()`. */
  readonly started: number;
}

/**
 * The connection to one cluster or server: its entry nodes, sockets, limits and circuit breaker. Shared by all API tokens, so it
 * holds no data that depends on privileges.
 */
export interface Connection {
  readonly product: Product;
  /** The name in the settings. */
  readonly name: string;
  /** The configured URLs and pinned certificates, by which others that refer to the same server can be recognised. */
  readonly address: { readonly urls: readonly string[]; readonly fingerprints: readonly string[] };
  readonly stateFolder: ConnectionSettings['stateFolder'];
  readonly origin: ConnectionSettings['origin'];
  /** Records the requests that may be blocking a node's API workers. */
  readonly ledger: NodeLedger;
  /** True in a scheduled report, which waits longer than a chat. */
  readonly isForReport: boolean;
  /** The secrets in the settings, to be redacted from responses. Each session adds its own token's. */
  readonly secrets: KnownSecrets;
  readonly clock: Clock;
  send(request: SessionRequest): Promise<HostResponse>;
  /** Makes `close` wait a while for `work` before it cancels all requests. Replaces any earlier `work`. */
  closeAfter(work: Promise<unknown>): void;
  close(): Promise<void>;
}

export function createConnection(
  product: Product,
  settings: Omit<ConnectionSettings, 'tokenId' | 'tokenSecret'>,
  clock: Clock = systemClock,
  openSender: OpenSender = createSender,
  secrets: KnownSecrets = knownSecrets(headerSecrets(settings)),
): Connection {
  const { name, urls, tls, headers, timeoutMs, stateFolder, isForReport = false } = settings;
  const timeoutFactor = isForReport ? REPORT_TIMEOUT_FACTOR : 1;
  const limits = createLimits();
  const breaker = createBreaker(product, clock.now);
  const usualConnectMs = urls.length > 1 ? LIMIT_MS.connect.several : LIMIT_MS.connect.only;
  const connectMs = Math.min(timeoutMs, product.connectMs ?? usualConnectMs);
  const help = { ...product.help, origin: settings.origin };
  const sender = openSender({ tls, headers, connectMs: connectMs * timeoutFactor, help, clock });
  const entryNodes = createEntryNodes(product, createUrlBackoff(urls, clock.now), sender, clock, timeoutMs, timeoutFactor);
  const ledger = createNodeLedger(settings, clock);
  const blockingRequests = createBlockingRequests(entryNodes, ledger, clock);
  const slowFailureMs = Math.min(timeoutMs * 0.5, SLOW_FAILURE_MS);
  const presumedHangMs = Math.min(timeoutMs * 0.8, LIMIT_MS.fairWait);
  /** When any request last got a response, as `clock.elapsed()`. */
  let lastResponseAt = Number.NEGATIVE_INFINITY;
  let workBeforeClose: Promise<unknown> = Promise.resolve();

  function send(request: SessionRequest): Promise<HostResponse> {
    return request.unverifiedCaller === undefined
      ? sendInSlot(request)
      : limits.runUnverified(request.unverifiedCaller, () => sendInSlot(request));
  }

  /** Takes one of the node's slots if the request can block an API worker, and then queues the request. */
  async function sendInSlot(request: SessionRequest): Promise<HostResponse> {
    const route = product.routeOf(request.path, request.params, request.query);
    const { blocking } = route;
    if (blocking === undefined) return sendQueued(request, route, entryNodes.ask);
    const { pathAndQuery: key, signal, leavesQueue } = request;
    const clearance = request.clearance ?? { node: route.node ?? '', despite: [] };
    const { overdueMs, waitMs } = blockingTimeouts(request, route);
    // `despite` lists the unanswered requests that still hold a slot on the node.
    const usesSecondSlot = clearance.despite.length > 0;
    const inSecondSlot = usesSecondSlot ? request.inSecondSlot : undefined;
    const claim = { blocking, clearance, key, signal, overdueMs, leavesQueue, inSecondSlot };
    const response = blockingRequests.withSlot(claim, waitMs, (ask) => sendQueued(request, route, ask));
    inSecondSlot?.add(response);
    return response;
  }

  /** Returns how long to wait for the request that holds the slot (`overdueMs`), and then for the response (`waitMs`). */
  function blockingTimeouts({ clearance, failsFast }: SessionRequest, route: Route): { overdueMs: number; waitMs: number } {
    // Only the final outcome tells a hang from a slow disk. A report needs that, and so do the reads that wait for a retry.
    const awaitsOutcome = isForReport || clearance?.isRetry;
    const usualMs = awaitsOutcome ? LIMIT_MS.listen + timeoutMs : timeoutMs;
    const overdueMs = failsFast ? LIMIT_MS.impatient : usualMs * QUEUE_TIMEOUT_FACTOR;
    return { overdueMs, waitMs: Math.min(usualMs * (route.timeouts ?? 1), overdueMs) };
  }

  /** Waits in the queue, consults the circuit breaker, and then sends the request with `ask`. */
  function sendQueued(request: SessionRequest, route: Route, ask: EntryNodes['ask']): Promise<HostResponse> {
    return limits.run(queueKeyOf(route), async () => {
      if (request.signal.aborted) throw cancelledError();
      request.throwIfRefused();
      // Check the breaker after queueing, not before, because a request ahead of this one may have just timed out.
      const probed = breaker.check(route);
      const response = sendAndTrackFailures({ ...request, route }, ask);
      if (probed === undefined) return response;
      // This request probes whether its target has recovered. Wait only briefly, and let it finish in the background, so
      // that even a slow response resets the circuit breaker.
      const quickResponse = await waitAtMost(clock, LIMIT_MS.recovery, response);
      if (quickResponse !== undefined) return quickResponse;
      limits.linger(queueKeyOf(route), response);
      throw new ApiError(probed.kind, phrase`${probed.label} is still not responding.`, { broken: probed.outage });
    });
  }

  /** Sends the request, and updates the circuit breaker and the concurrency limits with its outcome. */
  async function sendAndTrackFailures(request: SessionRequest & ApiRequest, ask: EntryNodes['ask']): Promise<HostResponse> {
    const { route } = request;
    // The API delays each refusal, so a timeout proves nothing unless the token is known to be good.
    const isVerifiedToken = request.unverifiedCaller === undefined;
    const started = clock.elapsed();
    const waited = (): number => clock.elapsed() - started;
    const { blame, response } = await ask(request).catch((thrown: unknown) => {
      // The tool call ended before the response arrived. After a long wait, assume that the queried component (such as a storage)
      // is hanging. A dead node would have been detected earlier.
      breaker.releaseProbe(route);
      if (isVerifiedToken && waited() >= presumedHangMs) breaker.trip(route, 'part');
      throw thrown;
    });
    if (!(response instanceof Error)) lastResponseAt = clock.elapsed();
    const failedNode = blame === 'node' ? relayTargetOf(product, route) : undefined;
    const result = interpretResponse(response, failedNode, route, waited());
    if (blame === 'nobody') {
      breaker.reset(route);
      limits.warm(queueKeyOf(route));
    } else {
      breaker.releaseProbe(route);
      if (isVerifiedToken) tripBreakerIfSlow(request, { blame, response, result, started });
      if (isVerifiedToken && blame !== 'entry') limits.cold(queueKeyOf(route));
    }
    if (result instanceof ApiError) throw result;
    return result;
  }

  /**
   * Trips the circuit breaker after a slow failure. A fast one costs little to repeat, and a refused token says nothing
   * about the other tokens.
   */
  function tripBreakerIfSlow(request: SessionRequest & ApiRequest, { blame, response, result, started }: FailedRequest): void {
    const isTokenRefused = blame === 'entry' && !(response instanceof Error) && response.status === 401;
    // A request gives up early on a node that a recent check found silent, but that node hangs all the same.
    const isNodeSilent = blame === 'node' && response instanceof TransportError;
    const isSlow = clock.elapsed() - started >= slowFailureMs || isNodeSilent;
    if (isTokenRefused || !isSlow) return;
    // If another request got a response in the meantime, the entry nodes are fine and only this component is hanging.
    const culprit = blame === 'entry' && lastResponseAt >= started ? 'part' : blame;
    // The breaker serves all tokens and paths, so it gets none of the response's text, and no kind such as "not found".
    const { kind, broken } = result instanceof ApiError ? result : product.toError(request, result);
    breaker.trip(request.route, culprit, kind === 'node-unreachable' ? { kind, broken } : undefined);
  }

  /**
   * Returns the response, or an error if there is none or its status would mislead. For example, a 401 from one node alone
   * means that the node is cut off from its cluster, and not that the token is wrong.
   */
  function interpretResponse(
    response: HostResponse | TransportError | ApiError,
    failedNode: ReturnType<typeof relayTargetOf>,
    route: Route,
    waitedMs: number,
  ): HostResponse | ApiError {
    if (response instanceof TransportError) return noResponseError(failedNode ?? { label: route.part }, response);
    if (response instanceof ApiError || failedNode === undefined) return response;
    if (isGivenUp(response)) return noResponseError(failedNode, timeoutError('timeout', waitedMs));
    const cutOff = response.status === 401 ? product.relay?.cutOffNode(failedNode.name) : undefined;
    return cutOff === undefined ? response : new ApiError('node-unreachable', `Node ${cutOff.what}.`, { broken: cutOff });
  }

  function noResponseError({ label, outage }: Dependency, cause: TransportError): ApiError {
    const retryHint = `It won't be tried again for ${SILENCE_MS / 1000} s. ${product.help.prefix}_TIMEOUT sets the timeout for each request.`;
    return new ApiError('timeout', phrase`${label}: ${cause.words}.`, { hint: outage?.next ?? retryHint, broken: outage, cause });
  }

  return {
    product,
    name,
    address: { urls, fingerprints: tls.fingerprints },
    stateFolder,
    origin: settings.origin,
    ledger,
    isForReport,
    secrets,
    clock,
    send,
    closeAfter(work) {
      workBeforeClose = work;
    },
    close: () =>
      Promise.all([waitAtMost(clock, LIMIT_MS.close, workBeforeClose), blockingRequests.close()]).then(() => sender.close()),
  };
}

function queueKeyOf({ node, lane }: Route): string | undefined {
  return node ?? lane;
}
