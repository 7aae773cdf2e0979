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

/** The occurrences of one message, oldest first. */
type Occurrences = [DatedEntry, ...DatedEntry[]];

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
function mergeRepeats(entries: readonly DatedEntry[]): readonly Occurrences[] {
  const groups: Occurrences[] = [];
  for (const entry of entries) {
    const previous = groups.findLast(([first]) => IDENTIFYING_FIELDS.every((field) => first[field] === entry[field]));
    if (previous !== undefined && entry.time - lastTimeOf(previous) <= REPEAT_S) previous.push(entry);
    else groups.push([entry]);
  }
  return groups;
}

function lastTimeOf(occurrences: Occurrences): number {
  return (occurrences.at(-1) ?? occurrences[0]).time;
}

function toEvent(occurrences: Occurrences): TimelineEvent {
  const [entry] = occurrences;
  const span = lastTimeOf(occurrences) - entry.time;
  const level = levelOf(entry.priority);
  const user = entry.user === undefined ? '' : ` (${entry.user})`;
  const repeats = occurrences.length === 1 ? '' : ` (${occurrences.length} times in ${formatDuration(span)})`;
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
