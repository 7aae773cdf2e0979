import type { Clock } from '../../util/time/clock.ts';
import type { Refusal } from './refusal.ts';

/** Each reason is logged at most once per interval, however many requests are refused. */
const INTERVAL_MS = 10_000;
/**
 * Maximum number of distinct details logged per interval. Clients without a valid token can't produce this many, so they
 * can't crowd out the details about other callers.
 */
const MAX_DETAILS = 20;

/** Records a refusal. `from` is the client's address. */
export type Refused = (refusal: Pick<Refusal, 'reason' | 'detail'>, from: string | undefined) => void;

/** Logs rejected requests and connections, throttled so that clients can't flood the log. */
export interface RefusalReport {
  readonly refused: Refused;
  close(): void;
}

export function createRefusalReport(printLine: (line: string) => void, clock: Clock): RefusalReport {
  const counts = new Map<string, { count: number; from: string }>();
  const loggedDetails = new Set<string>();
  let cancelFlush: (() => void) | undefined;

  function flush(): void {
    cancelFlush = undefined;
    for (const [reason, { count, from }] of counts) printLine(`http: ${count} refused (${reason}), the last from ${from}`);
    counts.clear();
    loggedDetails.clear();
  }

  return {
    refused({ reason, detail }, from = 'unknown') {
      counts.set(reason, { count: (counts.get(reason)?.count ?? 0) + 1, from });
      cancelFlush ??= clock.after(INTERVAL_MS, flush, { inBackground: true });
      if (detail === undefined || loggedDetails.has(detail) || loggedDetails.size >= MAX_DETAILS) return;
      loggedDetails.add(detail);
      printLine(`http: refused ${from} (${reason}): ${detail}`);
    },
    close() {
      cancelFlush?.();
      flush();
    },
  };
}
