/** Decides how and when to respond to a request. Adds fault injection, delays and request logging to the API handlers. */
import { apiPathOf, createEngine, firstValues, type NodeState, type ParsedRequest } from './answer.ts';
import { knownTokenOf } from './authenticate.ts';
import type { ReleaseFacts } from './facts.ts';
import { faultReply, statusOnConnection } from './fault-effects.ts';
import { createFaultBoard, type FaultBoard } from './faults.ts';
import type { ActiveOutage } from './outages/visibility.ts';
import { bareReply, type Reply } from './reply.ts';
import type { DemoRelease, Fault, LoggedRequest, World } from './types.ts';

export interface ResponderOptions {
  readonly world: World;
  readonly stateOf: (node: string, outages: readonly ActiveOutage[]) => NodeState;
  readonly release: DemoRelease;
  readonly facts: ReleaseFacts;
  /** A delay added to every response. */
  readonly latencyMs?: number;
  /** Delay after a failed authentication; default 3000, like the real API. The other simulated API delays scale in proportion. */
  readonly authDelayMs?: number;
  /** Called if a handler fails because of a bug; by default, the error is printed to stderr. */
  readonly onCrash?: (error: unknown, path: string) => void;
  /** Freezes the clock at the data set's `now`, so that responses don't depend on the time of the request. */
  readonly frozenClock?: boolean | undefined;
}

/** Either a reply and its delay, or a connection-level fault. */
export type Outcome = { readonly reply: Reply; readonly delayMs: number } | { readonly reply: undefined; readonly fault: Fault };

export interface Responder {
  readonly faults: FaultBoard;
  /** All requests, oldest first. */
  readonly requests: LoggedRequest[];
  /** The cluster's clock, epoch milliseconds. */
  now(): number;
  respond(request: ParsedRequest): Outcome;
  /** Logs a request that goes unanswered because its connection was dropped. */
  drop(request: ParsedRequest): void;
  /** Logs a request that the HTTP server refuses before the engine sees it, and returns the given reply. */
  refuse(request: ParsedRequest, reply: Reply): Outcome;
}

/** How long the real API delays its response to an invalid token. */
const REAL_AUTH_DELAY_MS = 3000;

const METHODS: ReadonlySet<string> = new Set(['GET', 'POST', 'PUT', 'DELETE']);

/** @param time moves the cluster's clock, in milliseconds */
export function createResponder(options: ResponderOptions, time = (): number => Date.now()): Responder {
  const { world, release, latencyMs = 0, authDelayMs = REAL_AUTH_DELAY_MS } = options;
  const started = time();
  const now = options.frozenClock === true ? () => world.now : () => world.now + (time() - started);
  const onCrash = options.onCrash ?? ((error, path) => console.error(`embedded cluster, ${path}:`, error));
  const faults = createFaultBoard(now);
  const stateOf = (node: string) => options.stateOf(node, faults.outages());
  const engine = createEngine({ stateOf, release, facts: options.facts, now, onCrash });
  const requests: LoggedRequest[] = [];

  function log(request: ParsedRequest, status: number): void {
    const { node, method, headers } = request;
    const query = firstValues(request.values);
    requests.push({ node, method, path: shownPath(request), query, token: knownTokenOf(world, headers), status, at: Date.now() });
  }

  function finish(request: ParsedRequest, reply: Reply, delayMs = 0): Outcome {
    log(request, reply.status);
    const wait = ((reply.afterMs ?? 0) * authDelayMs) / REAL_AUTH_DELAY_MS;
    return { reply, delayMs: wait + delayMs + latencyMs };
  }

  return {
    faults,
    requests,
    now,
    refuse: finish,
    drop: (request) => log(request, 0),
    respond(request) {
      const fault = faults.take(shownPath(request));
      if (fault !== undefined) {
        const status = statusOnConnection(fault);
        if (status !== undefined) {
          log(request, status);
          return { reply: undefined, fault };
        }
        const reply = faultReply(fault, release, () => engine(request));
        if (reply !== undefined) return finish(request, reply, fault.delayMs);
      }
      const slowness = fault === undefined ? 0 : (fault.delayMs ?? 1000);
      if (!METHODS.has(request.method)) {
        return finish(request, bareReply(501, `method '${request.method}' not available`), slowness);
      }
      return finish(request, engine(request), slowness);
    },
  };
}

/** The path used for logging and fault matching: relative to `/api2/json`, or the full path for requests outside the API. */
function shownPath({ path }: ParsedRequest): string {
  return apiPathOf(path)?.path ?? path;
}
