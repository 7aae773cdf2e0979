/** HTTP server metrics in Prometheus text format. They never include caller, guest or node names. */

import { systemClock } from '../util/time/clock.ts';
import { type CallRecord, outcomeLabel } from './audit-log.ts';

/** Upper bounds of the duration buckets, in seconds. */
const BUCKETS = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 20] as const;

export interface Metrics {
  /** Counts a finished tool call. */
  call(call: CallRecord): void;
  /** Counts a response from the MCP endpoint. */
  answered(status: number): void;
  /**
   * Counts a request that was rejected before it reached the MCP layer. `reason` is `host`, `origin`, `unauthenticated`, `rate`,
   * ...
   */
  refused(reason: string): void;
  /** Increments or decrements the number of requests in flight. */
  inFlight(change: 1 | -1): void;
  render(): string;
}

interface Durations {
  readonly buckets: number[];
  sum: number;
  count: number;
}

export function createMetrics(): Metrics {
  // Each counter is keyed by its labels, such as `{status="200"}`.
  const calls = new Map<string, number>();
  const upstreamRequests = new Map<string, number>();
  const answers = new Map<string, number>();
  const refusals = new Map<string, number>();
  const durations = new Map<string, Durations>();
  let inFlightCount = 0;

  const add = (counts: Map<string, number>, labels: string, amount = 1): void => {
    counts.set(labels, (counts.get(labels) ?? 0) + amount);
  };

  return {
    call(call) {
      // An unknown tool's name is arbitrary client input, so it isn't used as a label.
      const tool = call.outcome === undefined ? 'unknown' : call.tool;
      const outcome = outcomeLabel(call.outcome);
      add(calls, `{tool=${quote(tool)},outcome=${quote(outcome)}}`);
      add(upstreamRequests, `{cluster=${quote(clusterLabel(call))}}`, call.outcome?.stats.requests ?? 0);
      recordDuration(durations, tool, (call.finished - call.started) / 1000);
    },
    answered: (status) => add(answers, `{status="${status}"}`),
    refused: (reason) => add(refusals, `{reason=${quote(reason)}}`),
    inFlight: (change) => {
      inFlightCount += change;
    },
    render() {
      const lines = [
        ...formatMetric('mcp_proxmox_calls_total', 'counter', 'Tool calls by tool and outcome.', calls),
        ...formatMetric('mcp_proxmox_upstream_requests_total', 'counter', 'Requests sent to Proxmox VE.', upstreamRequests),
        ...formatMetric('mcp_proxmox_http_answers_total', 'counter', 'MCP endpoint responses by status.', answers),
        ...formatMetric('mcp_proxmox_http_refused_total', 'counter', 'Requests refused before they reached MCP.', refusals),
        ...formatMetric('mcp_proxmox_http_in_flight', 'gauge', 'Requests in progress.', new Map([['', inFlightCount]])),
        ...formatMetric('process_resident_memory_bytes', 'gauge', 'Resident memory.', new Map([['', process.memoryUsage.rss()]])),
        ...formatMetric(
          'process_uptime_seconds',
          'gauge',
          'Time since the server started.',
          new Map([['', Math.round(systemClock.elapsed() / 1000)]]),
        ),
        ...formatHistogram('mcp_proxmox_call_duration_seconds', 'Duration of tool calls.', durations),
      ];
      return `${lines.join('\n')}\n`;
    },
  };
}

function clusterLabel({ outcome }: CallRecord): string {
  const clusters = outcome?.clusters ?? [];
  if (clusters.length > 1) return 'all';
  return clusters[0] ?? 'none';
}

function recordDuration(byTool: Map<string, Durations>, tool: string, seconds: number): void {
  const entry = byTool.get(tool) ?? { buckets: BUCKETS.map(() => 0), sum: 0, count: 0 };
  BUCKETS.forEach((bound, i) => {
    if (seconds <= bound) entry.buckets[i] = (entry.buckets[i] ?? 0) + 1;
  });
  entry.sum += seconds;
  entry.count += 1;
  byTool.set(tool, entry);
}

/** A label's value, quoted and escaped. */
function quote(text: string): string {
  return `"${text.replace(/[\\"]/g, '\\$&').replace(/\n/g, '\\n')}"`;
}

function formatMetric(name: string, type: string, help: string, values: ReadonlyMap<string, number>): string[] {
  const rows = [...values].sort(([a], [b]) => (a < b ? -1 : 1)).map(([labels, value]) => `${name}${labels} ${value}`);
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...rows];
}

function formatHistogram(name: string, help: string, byTool: ReadonlyMap<string, Durations>): string[] {
  const rows = [...byTool]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([tool, { buckets, sum, count }]) => [
      ...BUCKETS.map((bound, i) => `${name}_bucket{tool=${quote(tool)},le="${bound}"} ${buckets[i] ?? 0}`),
      `${name}_bucket{tool=${quote(tool)},le="+Inf"} ${count}`,
      `${name}_sum{tool=${quote(tool)}} ${sum.toFixed(3)}`,
      `${name}_count{tool=${quote(tool)}} ${count}`,
    ]);
  return [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`, ...rows];
}
