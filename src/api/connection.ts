/**
 * Sends requests to one cluster or server without overloading it. A request passes these stages:
 *
 * 1. If it can block one of a node's three API workers, it waits for a slot. A node has two (workers/limiter.ts).
 * 2. It queues under the concurrency limits (limits.ts).
 * 3. The circuit breaker refuses it if its target has just timed out (breaker.ts).
 * 4. It goes to an entry node, which is a node at one of the configured URLs (entry-nodes.ts).
 * 5. Its outcome updates the limits and the breaker (failure-tracker.ts).
 */

import { headerSecrets } from '../config/secrets.ts';
import type { ConnectionSettings } from '../config/settings.ts';
import { type KnownSecrets, knownSecrets } from '../redact/fields/known-secrets.ts';
import { type Clock, systemClock, waitAtMost } from '../util/time/clock.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { phrase } from '../util/words/phrase.ts';
import type { Params, Query } from './allow-list.ts';
import { createBreaker, type SilentDependency } from './breaker.ts';
import { type ApiRequest, createEntryNodes, type EntryNodes } from './entry-nodes.ts';
import { ApiError, cancelledError } from './errors.ts';
import { createFailureTracker } from './failure-tracker.ts';
import { createSender, type OpenSender } from './http-client.ts';
import { createLimits, queueKeyOf } from './limits.ts';
import type { Clearance, HostResponse, Product, Route } from './product.ts';
import { blockingTimeouts, connectTimeoutMs, REPORT_TIMEOUT_FACTOR } from './timeouts.ts';
import { createUrlBackoff } from './url-backoff.ts';
import { createBlockingRequests } from './workers/blocking-requests.ts';
import type { SlotOptions } from './workers/limiter.ts';
import { createNodeLedger, type NodeLedger } from './workers/node-ledger.ts';

interface SessionRequest extends Omit<ApiRequest, 'route'>, SlotOptions {
  readonly params: Params;
  readonly query: Query;
  /** The session's permission to send a request that can block. Its `despite` lists the node's lost requests. */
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
  /** Where the settings came from, so that an error can say what to correct. */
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
  const sendAndTrack = createFailureTracker(product, breaker, limits, clock, timeoutMs);
  const connectMs = connectTimeoutMs(product, settings) * timeoutFactor;
  const help = { ...product.help, origin: settings.origin };
  const sender = openSender({ tls, headers, connectMs, help, clock });
  const entryNodes = createEntryNodes(product, createUrlBackoff(urls, clock.now), sender, clock, timeoutMs, timeoutFactor);
  const ledger = createNodeLedger(settings, clock);
  const blockingRequests = createBlockingRequests(entryNodes, ledger, clock);
  let workBeforeClose: Promise<unknown> = Promise.resolve();

  /** Sends a request. An unverified token first waits in a separate queue, so that bad tokens can't hold up the others. */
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
    const { pathAndQuery: key, signal, shouldLeaveQueue } = request;
    const clearance = request.clearance ?? { node: route.node ?? '', despite: [] };
    const { overdueMs, waitMs } = blockingTimeouts(settings, request, route);
    // If a lost request holds the first slot, abandoning this one would use up the node's last. So it is added to the call's
    // `inSecondSlot` set, which the call awaits before it returns.
    const hasLostRequest = clearance.despite.length > 0;
    const inSecondSlot = hasLostRequest ? request.inSecondSlot : undefined;
    const claim = { blocking, clearance, key, signal, overdueMs, shouldLeaveQueue, inSecondSlot };
    const response = blockingRequests.withSlot(claim, waitMs, (ask) => sendQueued(request, route, ask));
    inSecondSlot?.add(response);
    return response;
  }

  /** Waits in the queue, consults the circuit breaker, and then sends the request with `ask`. */
  function sendQueued(request: SessionRequest, route: Route, ask: EntryNodes['ask']): Promise<HostResponse> {
    return limits.run(queueKeyOf(route), async () => {
      if (request.signal.aborted) throw cancelledError();
      request.throwIfRefused();
      // Check the breaker after queueing, not before, because a request ahead of this one may have just timed out.
      breaker.throwIfTripped(route);
      // Once a tripped breaker's pause is over, the first request is a probe: it tests whether the target has recovered.
      const probedTarget = breaker.claimProbe(route);
      const response = sendAndTrack({ ...request, route }, ask);
      return probedTarget === undefined ? response : awaitProbe(response, route, probedTarget);
    });
  }

  /**
   * Waits only briefly for a probe, since its target is probably still down. The probe then goes on in the background, so that
   * even a slow response resets the circuit breaker.
   */
  async function awaitProbe(response: Promise<HostResponse>, route: Route, target: SilentDependency): Promise<HostResponse> {
    const quickResponse = await waitAtMost(clock, LIMIT_MS.recovery, response);
    if (quickResponse !== undefined) return quickResponse;
    limits.countBackgroundRequest(queueKeyOf(route), response);
    throw new ApiError(target.kind, phrase`${target.label} is still not responding.`, { outage: target.outage });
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
