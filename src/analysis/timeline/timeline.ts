import { formatBytes, formatDuration, shortList, wholePercent } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import { type HaStatus, silentFor } from '../../pve/ha/read-ha.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import type { Guest, Node } from '../../pve/inventory/read-inventory.ts';
import type { ClusterLogEntry } from '../../pve/logs/read-node-log.ts';
import { holesOf } from '../../pve/metrics/metrics-digest.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';
import { startTicks, type Task } from '../../pve/tasks/read-tasks.ts';

export const GRADES = ['error', 'warning', 'info'] as const;
export type Grade = (typeof GRADES)[number];

export const EVENT_SOURCES = ['kernel', 'metrics', 'ha', 'boot', 'task', 'replication', 'log'] as const;
type EventSource = (typeof EVENT_SOURCES)[number];

export interface TimelineEvent {
  /** In seconds since the epoch. */
  readonly time: number;
  readonly source: EventSource;
  readonly grade: Grade;
  readonly node: string | undefined;
  readonly vmid: number | undefined;
  readonly what: string;
  readonly upid?: string;
}

/** An inclusive time range, in seconds since the epoch. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Merges all events within the span in time order. On a tie, causes (kernel, metrics, HA) come before consequences. */
export function mergeEvents(span: Span, ...lists: readonly (readonly TimelineEvent[])[]): readonly TimelineEvent[] {
  const rank = (e: TimelineEvent): number => EVENT_SOURCES.indexOf(e.source);
  return lists
    .flat()
    .filter((e) => e.time >= span.from && e.time <= span.to)
    .sort(
      (a, b) =>
        a.time - b.time ||
        rank(a) - rank(b) ||
        byText(a.node, b.node) ||
        startTicks(a.upid) - startTicks(b.upid) ||
        byText(a.what, b.what),
    );
}

/** Identical messages that are at most this many seconds apart are merged into one event. */
const REPEAT_S = 600;
const SAME_ENTRY = ['node', 'tag', 'user', 'message'] as const;

const UNQUOTED: Readonly<Record<Grade, string>> = {
  error: 'logged an error',
  warning: 'logged a warning',
  info: 'logged a message',
};

/**
 * Converts cluster log entries to events. Task entries are skipped unless they report a failure that is missing from `tasks`.
 *
 * @param quotes false gives only an entry's severity, in place of its text
 */
export function logEvents(entries: readonly ClusterLogEntry[], tasks: readonly Task[], quotes = true): readonly TimelineEvent[] {
  const known = new Set(tasks.map(({ upid }) => upid));
  const isNews = ({ message, priority }: ClusterLogEntry): boolean => {
    const upid = /\bUPID:\S+/.exec(message)?.[0];
    return upid === undefined || (gradeOf(priority) === 'error' && !known.has(upid));
  };
  const relevant = entries
    .filter((e) => e.time !== undefined && isNews(e))
    .map((e) => ({ ...e, time: e.time ?? 0, message: quotes ? e.message : UNQUOTED[gradeOf(e.priority)] }))
    .sort((a, b) => a.time - b.time);
  const events: { time: number; last: number; count: number; entry: (typeof relevant)[number] }[] = [];
  for (const entry of relevant) {
    const same = events.findLast((e) => SAME_ENTRY.every((field) => e.entry[field] === entry[field]));
    if (same !== undefined && entry.time - same.last <= REPEAT_S) {
      same.count += 1;
      same.last = entry.time;
    } else events.push({ time: entry.time, last: entry.time, count: 1, entry });
  }
  return events.map(({ time, last, count, entry }) => ({
    time,
    source: 'log' as const,
    grade: gradeOf(entry.priority),
    node: entry.node,
    vmid: undefined,
    what: `${entry.tag ?? 'log'}${entry.user === undefined ? '' : ` (${entry.user})`}: ${entry.message}${count === 1 ? '' : ` (${count} times in ${formatDuration(last - time)})`}`,
  }));
}

/** The severity of a syslog priority: 3 (error) and lower are errors, 4 is a warning. */
function gradeOf(priority: number | undefined): Grade {
  if (priority === undefined) return 'info';
  return priority <= 3 ? 'error' : priority === 4 ? 'warning' : 'info';
}

/** Guests that start on the same node within this many seconds of each other are reported as one event. */
const MERGE_WINDOW_S = 120;

/**
 * Derives node and guest boot events from their uptimes.
 *
 * @param readAt when the uptimes were read, by the cluster's clock, in seconds since the epoch
 */
export function bootEvents(nodes: readonly Node[], guests: readonly Guest[], readAt: number): readonly TimelineEvent[] {
  const events: TimelineEvent[] = [];
  for (const n of nodes) {
    if (n.status === 'online' && n.uptime !== undefined)
      events.push({
        time: Math.round(readAt - n.uptime),
        source: 'boot',
        grade: 'warning',
        node: n.node,
        vmid: undefined,
        what: `node ${n.node} started`,
      });
  }
  const starts = guests
    .flatMap((g) => (g.status === 'running' && g.uptime !== undefined ? [{ guest: g, time: Math.round(readAt - g.uptime) }] : []))
    .sort((a, b) => byText(a.guest.node, b.guest.node) || a.time - b.time || a.guest.vmid - b.guest.vmid);
  const groups: { time: number; guests: Guest[] }[] = [];
  for (const { guest, time } of starts) {
    const group = groups.at(-1);
    if (group !== undefined && group.guests[0]?.node === guest.node && time - group.time <= MERGE_WINDOW_S)
      group.guests.push(guest);
    else groups.push({ time, guests: [guest] });
  }
  for (const { time, guests: together } of groups) {
    const [first] = together;
    if (first === undefined) continue;
    const names = shortList(together.map(labelInSentence), 6);
    events.push({
      time,
      source: 'boot',
      grade: 'info',
      node: first.node,
      vmid: together.length === 1 ? first.vmid : undefined,
      what: together.length === 1 ? `guest ${names} started` : `${together.length} guests started: ${names}`,
    });
  }
  return events;
}

/**
 * Creates an event at the last heartbeat of each unresponsive HA manager. HA keeps no history, so no other past events are known.
 */
export function haEvents(status: HaStatus, nodes: readonly Node[], now: number): readonly TimelineEvent[] {
  return status.managers.flatMap((m): TimelineEvent[] => {
    const { heartbeat } = m;
    if (heartbeat === undefined || silentFor(m, status, now * 1000) === undefined) return [];
    const down = nodes.find((n) => n.node === m.node)?.status !== 'online';
    const role = m.role === 'master' ? 'HA master' : 'HA LRM';
    return [
      {
        time: heartbeat,
        source: 'ha',
        grade: 'error',
        node: m.node,
        vmid: undefined,
        what: `the ${role} on ${m.node} stopped sending heartbeats${down ? '; the node is offline now' : ', although the node is up'}`,
      },
    ];
  });
}

/** Lists the HA resources that currently have a problem, optionally filtered by `vmid`. */
export function haNow(status: HaStatus, vmid?: number): readonly string[] {
  return status.resources
    .filter((r) => (vmid === undefined || r.vmid === vmid) && ['error', 'fence', 'recovery', 'freeze'].includes(r.state))
    .map((r) => `${r.sid} ${r.state}`);
}

interface Watched {
  readonly name: string;
  readonly words: string;
  /** Name of the series that holds the total. If set, the value is tracked as a fraction of that total. */
  readonly of?: string;
  /** The smallest change that is reported as a jump, as a fraction of the total. */
  readonly jump?: number;
  /**
   * For data rates: the factor by which the rate must rise or fall to be reported. Changes are ignored if both rates are below
   * `least`.
   */
  readonly factor?: number;
  readonly least?: number;
}

const MIB = 2 ** 20;

/** The metrics that are checked for sudden changes ("jumps"), with their thresholds. */
const WATCHED: readonly Watched[] = [
  { name: 'cpu', words: 'CPU', jump: 0.35 },
  { name: 'iowait', words: 'IO delay', jump: 0.15 },
  { name: 'memused', words: 'memory', of: 'memtotal', jump: 0.15 },
  { name: 'mem', words: 'memory', of: 'maxmem', jump: 0.25 },
  { name: 'swapused', words: 'swap', of: 'swaptotal', jump: 0.2 },
  { name: 'rootused', words: 'root file system', of: 'roottotal', jump: 0.1 },
  { name: 'netin', words: 'incoming traffic', factor: 6, least: 30 * MIB },
  { name: 'netout', words: 'outgoing traffic', factor: 6, least: 30 * MIB },
];

/** Number of data points averaged to get the baseline before a possible jump in a metric. */
const BEFORE = 5;
/** Number of points averaged after a possible jump. */
const AFTER = 3;
/** Minimum number of points between two jumps in the same series. */
const MIN_JUMP_DISTANCE = 8;
/** Gaps shorter than this many points are normal and aren't reported. */
const MIN_HOLE_POINTS = 3;

/** Detects jumps and gaps in metrics. A gap that began before the time range is reported at the start of the range. */
export function metricEvents(
  points: readonly Point[],
  place: { readonly node: string; readonly vmid?: number | undefined },
  span: Span,
): readonly TimelineEvent[] {
  const common = { source: 'metrics' as const, node: place.node, vmid: place.vmid };
  const subject = place.vmid === undefined ? place.node : `guest ${place.vmid}`;
  const step = Math.min(...points.slice(1).map((p, i) => p.time - (points[i]?.time ?? p.time)));
  const holes = holesOf(points)
    .filter((h) => h.to - h.from >= MIN_HOLE_POINTS * step)
    .map((h): TimelineEvent => {
      // A gap that starts at the first point may have begun earlier.
      const before = h.from === points[0]?.time || h.from < span.from;
      const lasts = points.at(-1)?.time === h.to;
      const words = lasts
        ? before
          ? 'during the whole period'
          : 'after this point'
        : before
          ? `for the first ${formatDuration(Math.max(0, h.to - span.from))} of the period`
          : `for ${formatDuration(h.to - h.from)}`;
      return {
        ...common,
        time: Math.max(h.from, h.to >= span.from ? span.from : h.from),
        grade: 'error',
        what: `no metrics from ${subject} ${words}`,
      };
    });
  const jumps = WATCHED.flatMap((watched) =>
    jumpsOf(points, watched).map(({ time, before, after }): TimelineEvent => {
      const isSevere = watched.jump !== undefined && after > before && after >= 0.9;
      return {
        ...common,
        time,
        grade: isSevere ? 'warning' : 'info',
        what: `${subject}: ${watched.words} went from ${formatValue(before, watched)} to ${formatValue(after, watched)}`,
      };
    }),
  );
  return [...holes, ...jumps];
}

interface Jump {
  readonly time: number;
  readonly before: number;
  readonly after: number;
}

function jumpsOf(points: readonly Point[], watched: Watched): readonly Jump[] {
  const values = points.map((p) => seriesShare(p, watched));
  const found: (Jump & { readonly index: number; readonly size: number })[] = [];
  for (let i = BEFORE; i + AFTER <= points.length; i += 1) {
    const before = mean(values.slice(i - BEFORE, i));
    const after = mean(values.slice(i, i + AFTER));
    const size = before === undefined || after === undefined ? 0 : sizeOf(before, after, watched);
    const time = points[i]?.time;
    if (before === undefined || after === undefined || time === undefined || size < 1) continue;
    // A sudden change also shows up in the neighbouring data points, so report only the point with the largest change.
    const last = found.at(-1);
    if (last === undefined || i - last.index > MIN_JUMP_DISTANCE) found.push({ index: i, size, time, before, after });
    else if (size > last.size) found[found.length - 1] = { index: i, size, time, before, after };
  }
  return found;
}

/** Returns the size of a change as a multiple of the metric's threshold. A result of 1 or more counts as a sudden jump. */
function sizeOf(before: number, after: number, { jump, factor, least }: Watched): number {
  if (jump !== undefined) return Math.abs(after - before) / jump;
  const high = Math.max(before, after);
  return factor === undefined || high < (least ?? 0) ? 0 : high / Math.max(1, Math.min(before, after)) / factor;
}

function seriesShare(point: Point, { name, of }: Watched): number | undefined {
  const value = point.values.get(name);
  if (value === undefined || of === undefined) return value;
  const whole = point.values.get(of);
  return whole === undefined || whole <= 0 ? undefined : value / whole;
}

/** Returns undefined if any value is missing, because an average across a gap would be misleading. */
function mean(values: readonly (number | undefined)[]): number | undefined {
  let sum = 0;
  for (const value of values) {
    if (value === undefined) return undefined;
    sum += value;
  }
  return values.length === 0 ? undefined : sum / values.length;
}

function formatValue(value: number, { jump }: Watched): string {
  return jump === undefined ? `${formatBytes(value)}/s` : wholePercent(value);
}
