/** An in-process cluster: the same responses as the HTTPS server, but through function calls instead of the network. */
import { setImmediate } from 'node:timers/promises';
import { localNode } from './answer.ts';
import type { OutageName } from './outages/outages.ts';
import { parseTarget } from './request-target.ts';
import { createResponder, type Responder, type ResponderOptions } from './respond.ts';
import { shownReason } from './send.ts';
import { createSimulatedClock, type SimulatedClock } from './simulated-clock.ts';
import type { FaultKind } from './types.ts';

/** A response as an HTTP client would see it. */
export interface ReadAnswer {
  readonly status: number;
  readonly reason: string;
  readonly contentType: string;
  readonly body: string;
  /** The Date header, epoch milliseconds. */
  readonly date: number;
}

/** The client's timeout. */
export interface Wait {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

export interface InProcess extends Pick<Responder, 'faults' | 'requests' | 'now'> {
  /** Its delays pass on this clock. A client that uses it too never waits for real. */
  readonly clock: SimulatedClock;
  /**
   * Performs a GET for a target such as `/api2/json/nodes?x=1`. Resolves to undefined if a simulated delay exceeds the timeout or a
   * fault prevents the response. Real elapsed time is ignored, so machine load doesn't affect the result.
   */
  get(target: string, authorization: string, wait?: Wait): Promise<ReadAnswer | undefined>;
}

const NEED_A_CONNECTION: ReadonlySet<FaultKind | OutageName> = new Set([
  'reset',
  'drip',
  'cut',
  'huge',
  'entry-node-dies',
  'certificate-renewed',
]);

export function createInProcess(options: ResponderOptions): InProcess {
  const clock = createSimulatedClock(options.world.now);
  const { faults, requests, now, respond } = createResponder(options, clock.now);
  const node = localNode(options.world);
  return {
    faults: {
      ...faults,
      add(fault) {
        const name = typeof fault === 'string' ? fault : fault.kind;
        if (NEED_A_CONNECTION.has(name)) throw new Error(`"${name}" needs a connection: use startDemoCluster`);
        return faults.add(fault);
      },
    },
    requests,
    now,
    clock,
    async get(target, authorization, { timeoutMs, signal } = { timeoutMs: 30_000 }) {
      const { path, query } = parseTarget(target);
      // Responds in a later turn of the event loop, as a socket would, so that timers can run first.
      await setImmediate(undefined, { signal });
      const answer = respond({ node, method: 'GET', path, values: query, headers: { authorization } });
      const delayMs = answer.reply === undefined ? Number.POSITIVE_INFINITY : answer.delayMs;
      if (delayMs > 0) await clock.sleep(Math.min(delayMs, timeoutMs), signal);
      if (answer.reply === undefined || delayMs >= timeoutMs) return undefined;
      const { status, reason, contentType = '', body = '' } = answer.reply;
      return { status, reason: shownReason(reason), contentType, body, date: Math.floor(now() / 1000) * 1000 };
    },
  };
}
