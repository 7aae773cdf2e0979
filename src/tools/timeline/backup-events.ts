/** Turns the runs of backup jobs for several guests into the events of one guest. */

import { formatDuration } from '../../answer/units.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { Grade, TimelineEvent } from '../../models/incidents/timeline.ts';
import { minuteOf } from '../../models/metrics/observation-text.ts';
import { backupFigures } from '../../pve/backups/backup-figures.ts';
import type { LogLine } from '../../pve/tasks/read-task-log.ts';
import { FAILURES, MAX_STATUS_CHARS, type Task } from '../../pve/tasks/read-tasks.ts';
import { backupOutcomes, type GuestOutcome } from '../../pve/tasks/task-failure.ts';
import type { Period } from '../../util/time/period.ts';
import { timesText } from '../tasks/repeats.ts';

/** One guest's part in a run of a backup job. */
export interface JobBackup extends GuestOutcome {
  readonly task: Task;
  /** How long the guest's own backup took, if its log says so. */
  readonly seconds: number | undefined;
}

/** Undefined if the log doesn't name the guest. */
export function jobBackupOf(task: Task, lines: readonly LogLine[], vmid: number): JobBackup | undefined {
  const outcome = backupOutcomes(lines).find((one) => one.vmid === vmid);
  return outcome && { ...outcome, task, seconds: backupFigures(lines).get(vmid)?.took };
}

/** Each stands where its job began, which can be before the guest's turn. The successful runs stand once, at the longest. */
export function jobBackupEvents(backups: readonly JobBackup[], span: Period): readonly TimelineEvent[] {
  const event = ({ task: { start = 0, node, upid }, vmid }: JobBackup, grade: Grade, what: string): TimelineEvent => ({
    time: Math.max(start, span.from),
    source: 'task',
    grade,
    node,
    vmid,
    what: shortenError(what, MAX_STATUS_CHARS),
    upid,
  });
  const unmade = backups.flatMap((backup) => {
    const { result, task, vmid, why } = backup;
    if (result === 'ok') return [];
    if (result === 'failed' || FAILURES.includes(task.state))
      return [{ ...event(backup, 'error', `a backup job missed ${vmid}: ${why ?? 'not finished'}`), reason: why }];
    return task.state === 'running' ? [event(backup, 'info', `a job is still backing up ${vmid}`)] : [];
  });
  const made = backups.filter(({ result }) => result === 'ok');
  const [longest] = made.toSorted((a, b) => (b.seconds ?? 0) - (a.seconds ?? 0));
  return longest === undefined ? unmade : [...unmade, event(longest, 'info', madeText(longest, made))];
}

function madeText({ vmid, seconds, downtime }: JobBackup, made: readonly JobBackup[]): string {
  const runs = made.map(({ task }) => task);
  const upTo = runs.length === 1 ? '' : 'up to ';
  const last = minuteOf(Math.max(...runs.map(({ start = 0 }) => start)));
  const times = runs.length === 1 ? '' : ` ${timesText(runs)}, last at ${last}`;
  const took = seconds === undefined ? '' : `, in ${upTo}${formatDuration(seconds)}`;
  const offline = downtime === undefined ? '' : `; the guest was offline for ${formatDuration(downtime)}`;
  return `guest ${vmid} was backed up${times}${took}${offline}`;
}
