/** Derives a connection's time limits from the configured timeout of one request, which is 10 s by default. */

import type { ConnectionSettings } from '../config/settings.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import type { Clearance, Product, Route } from './product.ts';
import type { SlotOptions } from './workers/limiter.ts';

/** Multiplies the timeouts in a scheduled report. By default that gives 30 s, after which a node's own proxy gives up. */
export const REPORT_TIMEOUT_FACTOR = 3;
/** A queued request waits this many timeouts for the one ahead, so that a disk that spins up doesn't fail both. */
const QUEUE_TIMEOUT_FACTOR = 1.4;

type TimeSettings = Pick<ConnectionSettings, 'urls' | 'timeoutMs' | 'isForReport'>;

/** Returns how long connecting can take. The limit is shorter if there is another URL to try. */
export function connectTimeoutMs(product: Product, { urls, timeoutMs }: TimeSettings): number {
  const usualMs = urls.length > 1 ? LIMIT_MS.connect.several : LIMIT_MS.connect.only;
  return Math.min(timeoutMs, product.connectMs ?? usualMs);
}

interface BlockingTimeouts {
  /** A queued request gives up once the request ahead of it is this old. */
  readonly overdueMs: number;
  /** How long the request waits for its own response, once it is sent. */
  readonly waitMs: number;
}

/**
 * Returns the time limits of a request that can block one of a node's API workers. By default, they are:
 *
 * | request | `overdueMs` | `waitMs` |
 * | --- | --- | --- |
 * | in a chat | 14 s | 10 s |
 * | in a report, or the retry of a lost request | 77 s | 55 s |
 * | one that the answer can do without (`hasShortTimeout`) | 6 s | 6 s |
 */
export function blockingTimeouts(
  { timeoutMs, isForReport }: TimeSettings,
  { clearance, hasShortTimeout }: SlotOptions & { readonly clearance: Clearance | undefined },
  { timeouts: routeFactor = 1 }: Route,
): BlockingTimeouts {
  // Reports and retries must tell a hang from a slow disk, which only the request's end shows. So they wait longer than
  // `LIMIT_MS.listen` (45 s), by which time the node has answered, its proxy has given up, or the connection is dead.
  const waitsForTheEnd = isForReport || clearance?.isRetry;
  const responseMs = waitsForTheEnd ? LIMIT_MS.listen + timeoutMs : timeoutMs;
  const overdueMs = hasShortTimeout ? LIMIT_MS.impatient : responseMs * QUEUE_TIMEOUT_FACTOR;
  return { overdueMs, waitMs: Math.min(responseMs * routeFactor, overdueMs) };
}
