/** What the logs of backup tasks say about each guest. The task list names neither a job's guests nor its storage. */

import { MINUTE } from '../../util/time/durations.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/read-inventory.ts';
import { type LogLine, readTaskLogForSearch, readTaskLogPage } from '../tasks/read-task-log.ts';
import { hasSucceeded, type Task, taskVmid } from '../tasks/read-tasks.ts';
import { type SurvivedError, survivedErrors } from '../tasks/survived-errors.ts';
import { backupOutcomes, type GuestOutcome } from '../tasks/task-failure.ts';
import { savedGuests } from './saved-guests.ts';

const HEAD_LINES = 10;
/** Enough for a run of a thousand VMs. */
export const MAX_BACKUP_LINES = 150_000;

export type BackupLog = Readonly<Awaited<ReturnType<typeof readBackupLog>>>;

/** The result of a backup run for one guest. */
export interface GuestRun {
  readonly task: Task;
  /** In seconds since the epoch. */
  readonly time: number;
  readonly ok: boolean;
  readonly why: string | undefined;
  /** The backup's storage, if the log was read and mentions it. */
  readonly storage: string | undefined;
  /** True if the log shows that it was written outside the storages. */
  readonly isOutside?: boolean | undefined;
  /** Those in the guest's part of the log, most severe first; undefined if the log wasn't read. */
  readonly errors?: readonly SurvivedError[] | undefined;
}

/** Each guest's runs, newest first, by vmid. */
export type RunsByGuest = ReadonlyMap<number, readonly GuestRun[]>;

/** Source: GET /nodes/{node}/tasks/{upid}/log; one request for every 5,000 lines, which is about 70 VMs. */
export async function readBackupLog(call: Call, task: Task) {
  const { lines, total } = await readTaskLogForSearch(call, task.node, task.upid, MAX_BACKUP_LINES);
  const isWhole = lines.length >= total;
  // The search of a very long log leaves out its beginning, which the session has cached.
  const head = (isWhole ? lines : (await readTaskLogPage(call, task.node, task.upid)).lines).slice(0, HEAD_LINES);
  const option = (name: string) => new RegExp(` --${name} (\\S+)`).exec(commandIn(head))?.[1];
  // Where the reading stopped, a guest only seems unfinished.
  const guests = backupOutcomes(lines).filter(({ result }) => isWhole || result !== 'unfinished');
  return {
    task,
    /** Its first lines, which hold the command. */
    head,
    guests,
    saved: savedGuests(task, lines, guests),
    errors: survivedErrors(lines),
    storage: option('storage'),
    /** True if it wrote to a directory or to another program, and not to a storage. */
    // The command that is logged can leave out --stdout.
    isOutside:
      option('dumpdir') !== undefined ||
      option('stdout') === '1' ||
      lines.some(({ text }) => text === 'INFO: sending archive to stdout'),
    isWhole,
    /** The number of lines that were read. */
    length: lines.length,
  };
}

/** The line with a backup's command. A run that had to wait for another says so first. */
export function commandIn(lines: readonly LogLine[]): string {
  return lines.find(({ text }) => text.includes('starting new backup job'))?.text ?? '';
}

/** @param tasks ended backup tasks, newest first. One of several guests counts only if its log is among `logs` */
export function runsByGuest(tasks: readonly Task[], logs: readonly BackupLog[]): RunsByGuest {
  const byUpid = new Map(logs.map((log) => [log.task.upid, log]));
  const byGuest = new Map<number, GuestRun[]>();
  for (const task of tasks) {
    const { start: time } = task;
    if (time === undefined) continue;
    const log = byUpid.get(task.upid);
    for (const { vmid, ok, why } of resultsOf(task, log?.guests ?? [])) {
      const errors = log?.errors.filter((error) => error.vmid === vmid);
      const run = { task, time, ok, why, errors, storage: log?.storage, isOutside: log?.isOutside };
      byGuest.set(vmid, [...(byGuest.get(vmid) ?? []), run]);
    }
  }
  return byGuest;
}

/** Whether a backup task may hold a guest's backup. Only its log names the guests of one that has several. */
export function mayHold(task: Task, { vmid, node }: Guest): boolean {
  return task.id === undefined ? task.node === node : taskVmid(task) === vmid;
}

/** Whether a backup task may have made the guest's backup of this time, in seconds since the epoch. */
export function mayHaveMade(task: Task, guest: Guest, time: number): boolean {
  const { start = time, end = time } = task;
  return mayHold(task, guest) && start - MINUTE <= time && time <= end;
}

/** The errors of a task that still bear on a guest. One that has been stopped or started since is no longer frozen. */
export function errorsThatStand(
  { task, errors = [] }: Pick<GuestRun, 'task' | 'errors'>,
  { status, uptime }: Guest,
  now: number,
): readonly SurvivedError[] {
  const hasRestarted = status === 'stopped' || (status === 'running' && uptime !== undefined && now - uptime > (task.end ?? now));
  return errors.filter(({ bearsOn }) => bearsOn !== 'guest' || !hasRestarted);
}

function resultsOf(task: Task, guests: readonly GuestOutcome[]) {
  const vmid = taskVmid(task);
  if (vmid === undefined) return guests.map((guest) => ({ ...guest, ok: guest.result === 'ok' }));
  const own = guests.find((guest) => guest.vmid === vmid);
  // A task also fails after its backup is made, for example in a hook script that sends a message.
  if (hasSucceeded(task) || own?.result === 'ok') return [{ vmid, ok: true, why: undefined }];
  return [{ vmid, ok: false, why: own?.why ?? task.status }];
}
