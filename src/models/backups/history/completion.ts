/**
 * Judges whether a snapshot on a backup server was written whole.
 *
 * Some tokens can list backups only through a dry run of pruning with keep-all, in which an unfinished snapshot looks like any
 * other. So the snapshot is matched to the backup task (the *run*) that was active at its time. For VM 100's snapshot of 02:00:
 *
 *     the run at 02:00                              completion
 *     succeeded                                     whole
 *     failed, but its log shows that 100 was saved  whole
 *     failed, and its log shows that 100 failed     failed
 *     is still saving 100                           running
 *     failed, and its log wasn't read               unconfirmed
 *     there is none                                 untraced
 *
 * Backup files need no such check, because a file gets its name once it is complete.
 */

import type { Guest } from '../../../pve/inventory/inventory.ts';
import type { Backup } from '../../../pve/storage/read-backups.ts';
import { hasSucceeded, taskVmid, timeOfTask } from '../../../pve/tasks/read-tasks.ts';
import { unique } from '../../../util/collections/unique.ts';
import type { GuestResult } from './history.ts';
import { type BackupHistory, type BackupRun, lacksWholeLog } from './history.ts';

/**
 * - `whole`, `running`, `failed`: what the run that made the snapshot shows
 * - `unconfirmed`: it may be unfinished, and no log settles that
 * - `untraced`: no visible run made it. It may have been synced, or be older than the task list.
 */
export type Completion = 'whole' | 'running' | 'failed' | 'unconfirmed' | 'untraced';

export interface TracedSnapshot {
  readonly snapshot: Backup;
  readonly completion: Completion;
  /** The runs that may have made it. */
  readonly runs: readonly BackupRun[];
}

/**
 * Finds the runs behind each snapshot, and judges whether it is complete. Once a usable snapshot is found (`whole` or
 * `untraced`), older ones may be left out of the result.
 *
 * @param guest undefined if no visible guest has the snapshots' VMID
 * @param snapshots one guest's on one storage, newest first
 */
export function traceSnapshots(
  history: BackupHistory,
  guest: Guest | undefined,
  snapshots: readonly Backup[],
): readonly TracedSnapshot[] {
  const traced: TracedSnapshot[] = [];
  for (const snapshot of snapshots) {
    const runs = runsDuring(history, snapshot, guest);
    const byRuns = judgeCompletion(snapshot, runs, guest);
    const completion = byRuns === 'untraced' && isUntracedInDoubt(traced, guest, history) ? 'unconfirmed' : byRuns;
    traced.push({ snapshot, completion, runs });

    // Say that a nightly job saves VM 100, and then always fails on VM 101. Judging each of 100's snapshots would cost a log, so
    // stop at such a run once a usable snapshot is known. A snapshot that has itself failed doesn't end the search.
    const needsLog = !haveAllSucceeded(runs);
    if (needsLog && completion !== 'failed' && traced.some(isUsable)) break;
  }
  return traced;
}

function isUsable({ completion }: TracedSnapshot): boolean {
  return completion === 'whole' || completion === 'untraced';
}

/** A snapshot that no visible run made usually counts as finished. These are the exceptions. */
function isUntracedInDoubt(newer: readonly TracedSnapshot[], guest: Guest | undefined, { listedSince }: BackupHistory): boolean {
  // It is the newest, and a task that can't be seen is backing the guest up now. `listedSince` is infinite for an unread node.
  if (newer.length === 0) return guest?.lock === 'backup' && !Number.isFinite(listedSince.get(guest.node));
  // No newer snapshot is usable, and one may be of a failed run. The unlisted run behind this one may have failed as well.
  return !newer.some(isUsable) && newer.some(mayBeOfFailedRun);
}

function mayBeOfFailedRun({ completion, runs }: TracedSnapshot): boolean {
  const hasRunEnded = runs.some(({ task }) => task.state !== 'running');
  return hasRunEnded && (completion === 'failed' || completion === 'unconfirmed');
}

function haveAllSucceeded(runs: readonly BackupRun[]): boolean {
  return runs.every(({ task }) => hasSucceeded(task));
}

/** Returns the runs that were active at a snapshot's time, those on the guest's node first. The guest may have moved since. */
function runsDuring({ runs }: BackupHistory, { vmid, time = 0 }: Backup, guest: Guest | undefined): readonly BackupRun[] {
  const activeRuns = runs.filter(({ task }) => {
    const { from, to } = timeOfTask(task);
    const wasActive = from <= time && (task.state === 'running' || time <= to);
    if (!wasActive) return false;
    const onlyVmid = taskVmid(task);
    return onlyVmid === undefined || onlyVmid === vmid;
  });
  return unique([...activeRuns.filter(({ task }) => task.node === guest?.node), ...activeRuns]);
}

/**
 * Judges a snapshot by the runs that span its time. There can be several: one on each node, and those waiting for a node's
 * backup lock. What a log says about the guest outranks a guess from a task's state.
 */
function judgeCompletion(snapshot: Backup, runs: readonly BackupRun[], guest: Guest | undefined): Completion {
  if (runs.length > 0 && haveAllSucceeded(runs)) return 'whole';
  const candidates = runs
    .map((run) => toCandidate(run, snapshot))
    .filter((candidate) => mayHaveMade(candidate, snapshot, runs.length));
  return judgeByLogs(candidates) ?? guessFromTasks(candidates, guest);
}

/** A run that may have made a snapshot. */
interface Candidate {
  readonly run: BackupRun;
  /** The part of its log about the snapshot's guest, if there is one. */
  readonly guestPart: GuestResult['log'];
  /** Whether that part names this very snapshot. */
  readonly namesSnapshot: boolean;
}

function toCandidate(run: BackupRun, snapshot: Backup): Candidate {
  const guestPart = run.log?.guests.find(({ vmid }) => vmid === snapshot.vmid);
  return { run, guestPart, namesSnapshot: guestPart?.snapshotTime !== undefined && guestPart.snapshotTime === snapshot.time };
}

/**
 * Rules out a run that wrote to another storage and, if there are several runs, one that logged another snapshot of the guest.
 */
function mayHaveMade({ run, guestPart, namesSnapshot }: Candidate, snapshot: Backup, runCount: number): boolean {
  if (namesSnapshot) return true;
  const hasOtherStorage = run.target !== undefined && run.target !== snapshot.storage;
  if (hasOtherStorage) return false;
  const namesOtherSnapshot = guestPart?.snapshotTime !== undefined;
  const isOnlyRun = runCount === 1;
  return isOnlyRun || !namesOtherSnapshot;
}

/** Returns undefined if no run's log mentions the guest. */
function judgeByLogs(candidates: readonly Candidate[]): Completion | undefined {
  const mentioningGuest = candidates.filter(({ guestPart }) => guestPart !== undefined);
  // A log that names this very snapshot settles whose it is, so the runs after it are ignored.
  const namingIndex = mentioningGuest.findIndex(({ namesSnapshot }) => namesSnapshot);
  const considered = namingIndex === -1 ? mentioningGuest : mentioningGuest.slice(0, namingIndex + 1);
  if (considered.some(hasSavedGuest)) return 'whole';
  const last = considered.at(-1);
  if (last === undefined) return undefined;
  const isStillWriting = last.guestPart?.result === 'unfinished' && last.run.task.state === 'running';
  return isStillWriting ? 'running' : 'failed';
}

/** `isSaved`: the backup was written whole, even if a later step failed. */
function hasSavedGuest({ run, guestPart }: Candidate): boolean {
  return guestPart?.result === 'ok' || guestPart?.isSaved === true || hasSucceeded(run.task);
}

/** Returns the guess from the first run that may have made the snapshot. */
function guessFromTasks(candidates: readonly Candidate[], guest: Guest | undefined): Completion {
  const guesses = candidates.map(({ run }) => guessFromTask(run, guest));
  return guesses.find((guess) => guess !== 'untraced') ?? 'untraced';
}

/**
 * Judges by a run whose log doesn't name the guest, or wasn't read. Returns `untraced` if the snapshot isn't taken to be
 * this run's.
 */
function guessFromTask(run: BackupRun, guest: Guest | undefined): Completion {
  const { task } = run;
  // A task has an id only if it is for a single guest, and `runsDuring` has dropped those for other guests.
  const isForThisGuestAlone = task.id !== undefined;
  const isOnGuestNode = task.node === guest?.node;
  // A task in the state `unknown` died without a result. If its node crashed, the end of the log is lost.
  const isLogComplete = !lacksWholeLog(run) && task.state !== 'unknown';
  // The whole log is known and doesn't name the guest, so this run didn't back it up.
  if (isLogComplete && !isForThisGuestAlone) return 'untraced';
  // A success counts if the run was for this guest, or at least on its node.
  if (hasSucceeded(task)) return isForThisGuestAlone || isOnGuestNode ? 'whole' : 'untraced';
  const isWriting = isForThisGuestAlone || (isOnGuestNode && guest?.lock === 'backup');
  return task.state === 'running' && isWriting ? 'running' : 'unconfirmed';
}
