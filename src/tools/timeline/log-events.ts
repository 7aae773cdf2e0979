/** Turns the cluster log into events. */

import { formatDuration } from '../../answer/units.ts';
import type { Level } from '../../logs/digest.ts';
import { problemName } from '../../logs/faults.ts';
import { quotablePartOf } from '../../logs/quoted-programs.ts';
import type { TimelineEvent } from '../../models/incidents/timeline.ts';
import { type ClusterLogEntry, cleanLine } from '../../pve/logs/read-node-log.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';

/** Identical messages that are at most this many seconds apart are merged into one event. */
const REPEAT_S = 600;
const IDENTIFYING_FIELDS = ['node', 'tag', 'user', 'message'] as const;
const SYSLOG_ERROR = 3;
const SYSLOG_WARNING = 4;

type DatedEntry = ClusterLogEntry & { readonly time: number };

interface RepeatedEntry {
  /** The first occurrence. */
  readonly entry: DatedEntry;
  lastTime: number;
  count: number;
}

const UNQUOTED: Readonly<Record<Level, string>> = {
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
  const knownUpids = new Set(tasks.map(({ upid }) => upid));
  const addsInformation = ({ message, priority }: ClusterLogEntry): boolean => {
    const upid = /\bUPID:\S+/.exec(message)?.[0];
    return upid === undefined || (levelOf(priority) === 'error' && !knownUpids.has(upid));
  };
  const relevant = entries
    .filter((e) => e.time !== undefined && addsInformation(e))
    .map((e) => ({
      ...e,
      time: e.time ?? 0,
      message: quotes ? cleanLine(quotablePartOf('proxmox', e.message)) : UNQUOTED[levelOf(e.priority)],
    }))
    .sort((a, b) => a.time - b.time);
  return mergeRepeats(relevant).map(toEvent);
}

/** @param entries oldest first */
function mergeRepeats(entries: readonly DatedEntry[]): readonly RepeatedEntry[] {
  const groups: RepeatedEntry[] = [];
  for (const entry of entries) {
    const previous = groups.findLast((group) => IDENTIFYING_FIELDS.every((field) => group.entry[field] === entry[field]));
    if (previous !== undefined && entry.time - previous.lastTime <= REPEAT_S) {
      previous.count += 1;
      previous.lastTime = entry.time;
    } else groups.push({ entry, lastTime: entry.time, count: 1 });
  }
  return groups;
}

function toEvent({ entry, lastTime, count }: RepeatedEntry): TimelineEvent {
  const level = levelOf(entry.priority);
  const user = entry.user === undefined ? '' : ` (${entry.user})`;
  const repeats = count === 1 ? '' : ` (${count} times in ${formatDuration(lastTime - entry.time)})`;
  return {
    kind: 'other',
    time: entry.time,
    source: 'log',
    level,
    node: entry.node,
    vmid: undefined,
    name: eventName(entry),
    isRoutine: level === 'info',
    what: `${entry.tag ?? 'log'}${user}: ${entry.message}${repeats}`,
  };
}

function eventName({ message, tag = '', priority }: ClusterLogEntry): string | undefined {
  if (message.startsWith('authentication failure')) return 'failed logins';
  return levelOf(priority) === 'info' ? undefined : problemName({ fault: undefined, family: 'proxmox', program: tag });
}

/** Converts a syslog priority, in which lower is more severe. */
function levelOf(priority: number | undefined): Level {
  if (priority === undefined) return 'info';
  if (priority <= SYSLOG_ERROR) return 'error';
  return priority === SYSLOG_WARNING ? 'warning' : 'info';
}
