/** Turns the runs of backup jobs for several guests, and the deletions of backups, into the events of one guest. */

import { greatest } from 'd3-array';
import { formatDuration, isoMinute } from '../../answer/units.ts';
import type { Level } from '../../logs/digest.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { GuestResult } from '../../models/backups/history/history.ts';
import { type BackupEvents, reasonsOfEvents } from '../../models/backups/history/read-guest-events.ts';
import type { TimelineEvent } from '../../models/incidents/timeline.ts';
import { MAX_STATUS_CHARS, type Task } from '../../pve/tasks/read-tasks.ts';
import type { Period } from '../../util/time/period.ts';
import { timesText } from '../tasks/repeats.ts';
import { taskEvents } from './task-events.ts';

/**
 * Returns one event for a running job, one per failed run, one for all successful runs, and the deletions. A run is dated to
 * the start of its job, which can be before the job reached this guest. The successful runs are dated by the longest of
 * them.
 */
export function jobBackupEvents(events: BackupEvents, vmid: number, span: Period): readonly TimelineEvent[] {
  const { results, running, deletions } = events;
  const toEvent = ({ start = 0, node, upid }: Task, level: Level, what: string): TimelineEvent => ({
    kind: 'run',
    time: Math.max(start, span.from),
    source: 'task',
    level,
    node,
    vmid,
    what: shortenError(what, MAX_STATUS_CHARS),
    upid,
  });
  const failedResults = results.filter(({ ok }) => !ok);
  const successfulResults = results.filter(({ ok }) => ok);
  const longest = greatest(successfulResults, ({ log }) => log?.took ?? 0);
  return [
    ...(running === undefined ? [] : [toEvent(running, 'info', `a job is still backing up ${vmid}`)]),
    ...failedResults.map(({ task, why }) => ({
      ...toEvent(task, 'error', `the backup of ${vmid} ${why === undefined ? "didn't finish" : `failed: ${why}`}`),
      reason: why,
    })),
    ...(longest === undefined ? [] : [toEvent(longest.task, 'info', describeSuccesses(vmid, longest, successfulResults))]),
    ...taskEvents(deletions, span, reasonsOfEvents(events)).map((deletion) => ({ ...deletion, vmid })),
  ];
}

function describeSuccesses(vmid: number, longestResult: GuestResult, successfulResults: readonly GuestResult[]): string {
  const { took: seconds, downtime } = longestResult.log ?? {};
  const runs = successfulResults.map(({ task }) => task);
  const upTo = runs.length === 1 ? '' : 'up to ';
  const last = isoMinute(Math.max(...runs.map(({ start = 0 }) => start)));
  const times = runs.length === 1 ? '' : ` ${timesText(runs)}, last at ${last}`;
  const took = seconds === undefined ? '' : `, in ${upTo}${formatDuration(seconds)}`;
  const offline = downtime === undefined ? '' : `; the guest was offline for ${formatDuration(downtime)}`;
  return `guest ${vmid} was backed up${times}${took}${offline}`;
}
