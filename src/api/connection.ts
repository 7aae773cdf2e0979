import { headerSecrets } from '../config/secrets.ts';
import type { ConnectionSettings } from '../config/settings.ts';
import { type KnownSecrets, knownSecrets } from '../redact/fields/known-secrets.ts';
import { type Clock, systemClock, waitAtMost } from '../util/time/clock.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { phrase } from '../util/words/phrase.ts';
import type { Params, Query } from './allow-list.ts';
import { isGivenUp } from './blame.ts';
import { createBreaker, type Dependency, nodeIn, SILENCE_MS } from './breaker.ts';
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
const SLOW_MS = 1_500;
/** How many times as long an unhurried connection waits. By default that is 30 s, after which a node's own proxy gives up. */
const UNHURRIED = 3;
/** A queue outlasts the timeout of the request ahead by this factor, so that a disk that spins up costs only its own data. */
const QUEUE_PATIENCE = 1.4;

interface SessionRequest extends Omit<ApiRequest, 'route'>, SlotOptions {
  readonly params: Params;
  readonly query: Query;
  readonly clearance: Clearance | undefined;
  /** The name of the caller, if they supplied their own token and the API hasn't accepted it yet. */
  readonly unverifiedCaller: string | undefined;
  /** Called when the request leaves the queue; throws if it should no longer be sent. */
  throwIfRefused(): void;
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
  readonly ledger: NodeLedger;
  readonly isUnhurried: boolean;
  /** What must not appear in a response, besides the token that it was read with. */
  readonly secrets: KnownSecrets;
  readonly clock: Clock;
  send(request: SessionRequest): Promise<HostResponse>;
  /** Gives `work` some time to end before `close` cancels its requests. Only the latest counts. */
  closeAfter(work: Promise<unknown>): void;
  close(): Promise<void>;
}

export function createConnection(
  product: Product,
  settings: Omit<ConnectionSettings, 'tokenId' | 'tokenSecret'>,
  clock: Clock = systemClock,
  open: OpenSender = createSender,
  secrets: KnownSecrets = knownSecrets(headerSecrets(settings)),
): Connection {
  const { name, urls, tls, headers, timeoutMs, stateFolder, isUnhurried = false } = settings;
  const stretch = isUnhurried ? UNHURRIED : 1;
  const limits = createLimits();
  const breaker = createBreaker(product, clock.now);
  const usualConnectMs = urls.length > 1 ? LIMIT_MS.connect.several : LIMIT_MS.connect.only;
  const connectMs = Math.min(timeoutMs, product.connectMs ?? usualConnectMs);
  const help = { ...product.help, origin: settings.origin };
  const sender = open({ tls, headers, connectMs: connectMs * stretch, help, clock });
  const entryNodes = createEntryNodes(product, createUrlBackoff(urls, clock.now), sender, clock, timeoutMs, stretch);
  const ledger = createNodeLedger(settings, clock);
  const blockingRequests = createBlockingRequests(entryNodes, ledger, clock);
  const slowMs = Math.min(timeoutMs * 0.5, SLOW_MS);
  const fairWaitMs = Math.min(timeoutMs * 0.8, LIMIT_MS.fairWait);
  /** When any request last got a response, by the stopwatch. */
  let lastResponseAt = Number.NEGATIVE_INFINITY;
  let awaited: Promise<unknown> = Promise.resolve();

  function send(request: SessionRequest): Promise<HostResponse> {
    return request.unverifiedCaller === undefined
      ? sendInSlot(request)
      : limits.runUnverified(request.unverifiedCaller, () => sendInSlot(request));
  }

  async function sendInSlot(request: SessionRequest): Promise<HostResponse> {
    const route = product.routeOf(request.path, request.params, request.query);
    const { blocking } = route;
    if (blocking === undefined) return sendQueued(request, route, entryNodes.ask);
    const { clearance = { node: route.node ?? '', despite: [] }, pathAndQuery: key, signal, leavesQueue } = request;
    // A report waits for the outcome, because only that tells a hang from a slow disk. Other reads depend on a retry's.
    const usualMs = isUnhurried || clearance.isRetry ? LIMIT_MS.listen + timeoutMs : timeoutMs;
    const overdueMs = request.isImpatient ? LIMIT_MS.impatient : usualMs * QUEUE_PATIENCE;
    const waitMs = Math.min(usualMs * (route.timeouts ?? 1), overdueMs);
    const inSecondSlot = clearance.despite.length > 0 ? request.inSecondSlot : undefined;
    const claim = { blocking, clearance, key, signal, overdueMs, leavesQueue, inSecondSlot };
    const response = blockingRequests.withSlot(claim, waitMs, (ask) => sendQueued(request, route, ask));
    inSecondSlot?.add(response);
    return response;
  }

  function sendQueued(request: SessionRequest, route: Route, ask: EntryNodes['ask']): Promise<HostResponse> {
    return limits.run(laneOf(route), async () => {
      if (request.signal.aborted) throw cancelledError();
      request.throwIfRefused();
      // Check the breaker after queueing, not before, because a request ahead of this one may have just timed out.
      const probed = breaker.check(route);
      const response = sendAndTrackFailures({ ...request, route }, ask);
      if (probed === undefined) return response;
      // Let the trial request finish in the background, so that even a slow response resets the circuit breaker.
      const quick = await waitAtMost(clock, LIMIT_MS.recovery, response);
      if (quick !== undefined) return quick;
      limits.linger(laneOf(route), response);
      throw new ApiError(probed.kind, phrase`${probed.label} is still not responding.`, { broken: probed.outage });
    });
  }

  /**
   * Sends the request and trips the circuit breaker for any node or component that doesn't respond. Fast failures don't trip it,
   * because repeating them costs little time. Nor does a refused token, because the other tokens still work.
   */
  async function sendAndTrackFailures(request: SessionRequest & ApiRequest, ask: EntryNodes['ask']): Promise<HostResponse> {
    const { route } = request;
    // The API delays each refusal, so a timeout proves nothing unless the token is known to be good.
    const isGoodToken = request.unverifiedCaller === undefined;
    const started = clock.elapsed();
    const waited = (): number => clock.elapsed() - started;
    const { blame, response } = await ask(request).catch((thrown: unknown) => {
      // The tool call ended before the response arrived. After a long wait, assume that the queried component (such as a storage)
      // is hanging. A dead node would have been detected earlier.
      breaker.releaseProbe(route);
      if (isGoodToken && waited() >= fairWaitMs) breaker.trip(route, 'part');
      throw thrown;
    });
    if (!(response instanceof Error)) lastResponseAt = clock.elapsed();
    const result = resultOf(response, blame === 'node' ? nodeIn(product, route) : undefined, route, waited());
    if (blame === 'nobody') {
      breaker.reset(route);
      limits.warm(laneOf(route));
    } else {
      breaker.releaseProbe(route);
      const isRefused = blame === 'entry' && !(response instanceof Error) && response.status === 401;
      // If another request got a response in the meantime, the entry nodes are fine and only this component is hanging.
      const silent = blame === 'entry' && lastResponseAt >= started ? 'part' : blame;
      // A request gives up early on a node that a recent check found silent, but that node hangs all the same.
      const isSlow = waited() >= slowMs || (blame === 'node' && response instanceof TransportError);
      if (isGoodToken && !isRefused && isSlow) {
        // The breaker serves all tokens and paths, so it gets none of the response's text, and no kind such as "not found".
        const { kind, broken } = result instanceof ApiError ? result : product.toError(request, result);
        breaker.trip(route, silent, kind === 'node-unreachable' ? { kind, broken } : undefined);
      }
      if (isGoodToken && blame !== 'entry') limits.cold(laneOf(route));
    }
    if (result instanceof ApiError) throw result;
    return result;
  }

  /** Returns an error where the status alone would be misread, and otherwise the response. */
  function resultOf(
    response: HostResponse | TransportError | ApiError,
    failedNode: ReturnType<typeof nodeIn>,
    route: Route,
    waitedMs: number,
  ): HostResponse | ApiError {
    if (response instanceof TransportError) return silentError(failedNode ?? { label: route.part }, response);
    if (response instanceof ApiError || failedNode === undefined) return response;
    if (isGivenUp(response)) return silentError(failedNode, timeoutError('timeout', waitedMs));
    const cutOff = response.status === 401 ? product.relay?.cutOffNode(failedNode.name) : undefined;
    return cutOff === undefined ? response : new ApiError('node-unreachable', `Node ${cutOff.what}.`, { broken: cutOff });
  }

  function silentError({ label, outage }: Dependency, cause: TransportError): ApiError {
    const wait = `It won't be tried again for ${SILENCE_MS / 1000} s. ${product.help.prefix}_TIMEOUT sets the timeout for each request.`;
    return new ApiError('timeout', phrase`${label}: ${cause.words}.`, { hint: outage?.next ?? wait, broken: outage, cause });
  }

  return {
    product,
    name,
    address: { urls, fingerprints: tls.fingerprints },
    stateFolder,
    origin: settings.origin,
    ledger,
    isUnhurried,
    secrets,
    clock,
    send,
    closeAfter(work) {
      awaited = work;
    },
    close: () => Promise.all([waitAtMost(clock, LIMIT_MS.close, awaited), blockingRequests.close()]).then(() => sender.close()),
  };
}

function laneOf({ node, lane }: Route): string | undefined {
  return node ?? lane;
}
