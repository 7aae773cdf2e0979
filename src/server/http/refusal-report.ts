/** Each reason is logged at most once per interval, however many requests are refused. */
const EVERY_MS = 10_000;

/** Logs rejected requests and connections, throttled so that clients can't flood the log. */
export interface RefusalReport {
  refused(reason: string, from: string | undefined): void;
  close(): void;
}

export function createRefusalReport(printLine: (line: string) => void): RefusalReport {
  const counts = new Map<string, { count: number; from: string }>();
  let timer: NodeJS.Timeout | undefined;

  function flush(): void {
    timer = undefined;
    for (const [reason, { count, from }] of counts) printLine(`http: ${count} refused (${reason}), the last from ${from}`);
    counts.clear();
  }

  return {
    refused(reason, from = 'unknown') {
      counts.set(reason, { count: (counts.get(reason)?.count ?? 0) + 1, from });
      timer ??= setTimeout(flush, EVERY_MS).unref();
    },
    close() {
      clearTimeout(timer);
      flush();
    },
  };
}
