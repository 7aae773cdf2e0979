/**
 * Keeps a timeline from saying the same thing twice. There are two cases:
 *
 * - A journal line only repeats a task, which has its own row. `pvedaemon: start VM 140: UPID:…` is such an *echo*.
 * - Several nodes log the same line at once. They get one row: `corosync-qdevice: Connect timeout (also on hv01)`.
 *
 * An event from the journal has `lines`: a group of similar lines, with their `count` and one `example`. The example is
 * undefined if the text is withheld, and `fault` is set for an unmistakable error, such as a disk error.
 */

import { shortList } from '../../answer/units.ts';
import { quotablePartOf } from '../../logs/quoted-programs.ts';
import { type Task, taskVmid, timeOfTask } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { type JournalEvent, linesOf, type TimelineEvent } from './timeline.ts';

/** The records of one event, on any node, lie within this many seconds. */
const SAME_MOMENT_SECONDS = 5;
const GUEST_STARTED = /^Started (?:\d+\.scope|pve-container@)|^VM \d+ started with PID/;

/**
 * Whether a journal line only says that one of these tasks began, ended or failed. A line from while it ran is kept, because
 * it can show that the task hangs.
 */
export function isEchoOfTask(event: JournalEvent, tasks: readonly Task[]): boolean {
  const { level, lines: similarLines } = event;
  const text = similarLines.example;
  const isSingleQuotedLine = text !== undefined && similarLines.count === 1;
  if (!isSingleQuotedLine) return false;
  const { fault, first: loggedAt } = similarLines;
  // An error or warning may repeat a task's error. An unmistakable fault always keeps its row.
  if (level !== 'info') return fault === undefined && tasks.some((task) => repeatsErrorOf(task, event, text));
  // A line such as `Started 140.scope` names no task, so it is matched by its guest and time.
  if (GUEST_STARTED.test(text)) return isDuringStartTask(event, tasks);
  return announcesTask(text, loggedAt, tasks);
}

/** Whether a line has a task's id (`upid`), and was logged as that task began or ended. */
function announcesTask(line: string, loggedAt: number, tasks: readonly Task[]): boolean {
  const task = tasks.find(({ upid }) => line.includes(upid));
  return [task?.start, task?.end].some((time) => time !== undefined && isSameMoment(time, loggedAt));
}

function isDuringStartTask({ node, vmid, time }: TimelineEvent, tasks: readonly Task[]): boolean {
  const starts = tasks.filter((task) => isTaskType(task, 'start') && task.node === node && taskVmid(task) === vmid);
  return starts.map(timeOfTask).some(({ from, to }) => from <= time && time <= to);
}

/** Whether the task failed on this node just then, and the line says the same as its `status` (its error message). */
function repeatsErrorOf(task: Task, { node, time }: TimelineEvent, line: string): boolean {
  if (task.state !== 'failed' || task.node !== node || task.end === undefined || !task.status) return false;
  if (!isSameMoment(task.end, time)) return false;
  const loggedError = line.replace(/^Starting (?:VM|CT) \d+ failed: /, '');
  // The line has already lost the parts that aren't safe to quote, so the status is cut by the same rules.
  const taskError = quotablePartOf('proxmox', task.status);
  return loggedError === taskError;
}

/**
 * Merges a line that several nodes logged at the same time into one event. Lines whose text is withheld stay apart, because
 * they only look alike.
 *
 * @param events in time order
 */
export function foldNodes(events: readonly TimelineEvent[]): readonly TimelineEvent[] {
  const quoted = events.filter((event) => linesOf(event)?.example !== undefined);
  // `what` is the text of the event's row.
  const quotedByText = groupBy(quoted, ({ what }) => what);
  const mergedAway = new Set<TimelineEvent>();
  const result: TimelineEvent[] = [];
  for (const event of events) {
    if (mergedAway.has(event)) continue;
    const sameText = event.kind === 'journal' ? (quotedByText.get(event.what) ?? []) : [];
    const copies = sameText.filter((other) => other.node !== event.node && isSameMoment(other.time, event.time));
    for (const copy of copies) mergedAway.add(copy);
    const otherNodes = copies.flatMap(({ node }) => node ?? []);
    result.push(copies.length === 0 ? event : { ...event, what: `${event.what} (also on ${shortList(otherNodes)})` });
  }
  return result;
}

function isSameMoment(a: number, b: number): boolean {
  return Math.abs(a - b) <= SAME_MOMENT_SECONDS;
}
