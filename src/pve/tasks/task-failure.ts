/**
 * Works out from a task's log why it failed and, for a backup, how each guest fared. A task's `status` is its final message,
 * and its `state` our category for that. A task has "died" if its log ends without a result.
 */

import { shortList } from '../../answer/units.ts';
import { messageOf, plainWordsOf, shortenError } from '../../logs/error-line.ts';
import { shapeOf } from '../../logs/log-excerpt.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Words } from '../../util/words/phrase.ts';
import { labelled } from '../inventory/guest-names.ts';
import type { Guest } from '../inventory/inventory.ts';
import { explanationOf, LOCAL_IMAGE } from './explanations.ts';
import { failureReason, firstWarning, isHarmless, needsLog } from './failure-reason.ts';
import { migrationTarget } from './involved.ts';
import type { LogLine, TaskLog } from './read-task-log.ts';
import { MAX_STATUS_CHARS, type Task } from './read-tasks.ts';

/** One guest's result in a backup task. */
export interface GuestOutcome {
  readonly vmid: number;
  readonly result: 'ok' | 'failed' | 'unfinished';
  /** The reason, if the guest's backup failed. */
  readonly why: string | undefined;
  /** Set if the backup was written whole, although its run didn't get through the later steps, such as pruning or a hook. */
  readonly isSaved?: true;
  /** The time of the snapshot that the run began on a backup server, in seconds since the epoch. */
  readonly snapshotTime?: number;
  /** For how many seconds a successful backup suspended or stopped the guest, if that was a minute or more. */
  readonly downtime?: number;
  /** The mode in which a backup was made, if it interrupts a running guest. It can differ from the job's. */
  readonly mode?: string;
}

type Ending = Pick<Task, 'state' | 'status'>;

/** The analysis of a failed task's log. */
export interface FailureAnalysis {
  /** The line that says why the task failed. Undefined if it died, or if a backup's guests have reasons of their own. */
  readonly reason: string | undefined;
  /** The last line of a task that died. */
  readonly stopsAt: string | undefined;
  /** What the reasons mean, for those that are recognised. */
  readonly explanations: readonly Words[];
}

const MAX_REASON_CHARS = 400;

/** Searches the whole log for the reason of a failure, because the last line is often just a generic error. */
export function explainFailure(lines: readonly LogLine[], { state, status }: Ending): FailureAnalysis {
  const texts = lines.map(({ text }) => text);
  const guestReasons = backupOutcomes(lines).flatMap(({ why }) => why ?? []);
  const hasDied = state === 'unknown';
  const reason = hasDied || guestReasons.length > 0 ? undefined : failureReason(texts, status);
  const reasons = reason === undefined ? guestReasons : [reason];
  return {
    reason: reason && shortenError(reason, MAX_REASON_CHARS),
    stopsAt: hasDied ? lastMessage(texts) : undefined,
    explanations: unique(reasons.flatMap((text) => explanationOf(text) ?? [])),
  };
}

/** Matches errors whose cause lies outside the task, such as a timeout or a signal. */
const EXTERNAL_CAUSE =
  /time[d ]*out|signal|killed|interrupt|input\/output|i\/o error|broken pipe|connect|not (?:running|online)|memory|read-only|quorum|\block\b/i;

/** Whether the log shows only the effect of something else, or no reason at all. */
export function leavesCauseOpen({ reason }: Pick<FailureAnalysis, 'reason'>, outcomes: readonly GuestOutcome[]): boolean {
  const reasons = reason === undefined ? outcomes.flatMap(({ why }) => why ?? []) : [reason];
  return reasons.length === 0 || reasons.some((text) => needsLog(text) || EXTERNAL_CAUSE.test(plainWordsOf(text)));
}

function lastMessage(lines: readonly string[]): string | undefined {
  const last = lines.findLast((line) => messageOf(line) !== '');
  return last && shortenError(messageOf(last), MAX_STATUS_CHARS);
}

/** A line that begins or ends a guest's part of a backup log. */
interface BackupStep {
  readonly vmid: number;
  readonly step: 'started' | 'finished' | 'failed';
  /** The rest of the line, if it failed. */
  readonly failure: string;
}

/**
 * Matches `INFO: Starting Backup of VM 100`, and its `Finished` and `failed` counterparts. Only vzdump's own wording counts,
 * because hook scripts write to the same log.
 */
const BACKUP_STEP = /(?:^|INFO: |ERROR: )(?:(Starting|Finished) )?Backup of (?:VM|CT) (\d+)( failed.*)?/;

export function backupStepOf(line: string): BackupStep | undefined {
  const [, word, id, failure] = BACKUP_STEP.exec(line) ?? [];
  if (failure !== undefined) return { vmid: Number(id), step: 'failed', failure };
  if (word === undefined) return undefined;
  return { vmid: Number(id), step: word === 'Starting' ? 'started' : 'finished', failure: '' };
}

/** Extracts the per-guest results from a backup log. The task status only says that there was an error. */
export function backupOutcomes(lines: readonly LogLine[]): readonly GuestOutcome[] {
  const outcomes = new Map<number, GuestOutcome>();
  /** Where the lines about the current guest begin. */
  let sectionStart = 0;
  let lastBoundary: BackupStep | undefined;
  for (const [index, { text }] of lines.entries()) {
    const boundary = backupStepOf(text);
    if (boundary === undefined) continue;
    const guestLines = lines.slice(sectionStart, index);
    const { vmid, step } = boundary;
    if (step === 'started') outcomes.set(vmid, unfinishedOutcome(vmid));
    else if (step === 'finished') outcomes.set(vmid, successfulOutcome(vmid, guestLines));
    else outcomes.set(vmid, failedOutcome(boundary, guestLines, lines[index + 1]));
    sectionStart = index + 1;
    lastBoundary = boundary;
  }
  // If the log ends in the middle of a guest's backup, add how far that got.
  if (lastBoundary?.step === 'started') {
    const { vmid } = lastBoundary;
    outcomes.set(vmid, { ...unfinishedOutcome(vmid), ...findProgress(lines.slice(sectionStart)) });
  }
  return [...outcomes.values()].sort((a, b) => a.vmid - b.vmid);
}

function unfinishedOutcome(vmid: number): GuestOutcome {
  return { vmid, result: 'unfinished', why: undefined };
}

function successfulOutcome(vmid: number, guestLines: readonly LogLine[]): GuestOutcome {
  return { vmid, result: 'ok', why: undefined, ...findSnapshotTime(guestLines), ...findInterruption(guestLines) };
}

function failedOutcome(
  { vmid, failure }: BackupStep,
  guestLines: readonly LogLine[],
  nextLine: LogLine | undefined,
): GuestOutcome {
  // If the line ends in a colon, its reason is on the next one.
  const wholeFailure = failure.endsWith(':') ? `${failure} ${messageOf(nextLine?.text ?? '')}` : failure;
  return { vmid, result: 'failed', why: guestReason(guestLines, wholeFailure), ...findProgress(guestLines, failure) };
}

const SNAPSHOT_BEGUN = /^INFO: creating Proxmox Backup Server archive '\w+\/\d+\/([^']+)'/;
/**
 * Matches the summary that QEMU or the backup client prints once the server has accepted the snapshot. A progress of 100%
 * comes before that.
 */
const SNAPSHOT_ACCEPTED = /^INFO: (?:transferred .* seconds|backup was done incrementally|Duration: |End Time: )/;
const STEP_AFTER_SAVING = /^INFO: (?:archive file size|adding notes to backup|marking backup as protected|prune older backups)/;
const FAILURE_AFTER_SAVING = / - (?:error pruning backups|unable to set protected flag|command '.* backup-end)\b/;
/** Matches a backup through an external provider, which is informed of any failure and may then discard the backup. */
const EXTERNAL_PROVIDER = /^INFO: (?:starting external backup via |creating (?!vzdump |Proxmox Backup Server ).+ archive ')/;

function findSnapshotTime(guestLines: readonly LogLine[]): Pick<GuestOutcome, 'snapshotTime'> {
  const texts = guestLines.map(({ text }) => text);
  const time = firstCaptured(texts, SNAPSHOT_BEGUN);
  return time === undefined ? {} : { snapshotTime: Date.parse(time) / 1000 };
}

/** Works out how far a failed or unfinished backup got. */
function findProgress(guestLines: readonly LogLine[], failure = ''): Pick<GuestOutcome, 'snapshotTime' | 'isSaved'> {
  if (guestLines.some(({ text }) => EXTERNAL_PROVIDER.test(text))) return {};
  const snapshotIndex = guestLines.findIndex(({ text }) => SNAPSHOT_BEGUN.test(text));
  const isAccepted = snapshotIndex >= 0 && guestLines.slice(snapshotIndex).some(({ text }) => SNAPSHOT_ACCEPTED.test(text));
  const isSaved = isAccepted || FAILURE_AFTER_SAVING.test(failure) || guestLines.some(({ text }) => STEP_AFTER_SAVING.test(text));
  return { ...findSnapshotTime(guestLines), ...(isSaved && { isSaved }) };
}

/** Whether a backup run reached its end, but failed on some of its guests. */
export function hasJobErrors(task: Pick<Task, 'status'> | undefined): boolean {
  return task?.status === 'job errors';
}

/** Whether a run failed on each of several guests in the same way. That is one fault, such as a full storage, and not one each. */
export function allGuestsFailedAlike(outcomes: readonly GuestOutcome[]): boolean {
  const reasons = new Set(outcomes.map(({ why = '' }) => shapeOf(why)));
  return outcomes.length > 1 && reasons.size === 1 && outcomes.every(({ result }) => result === 'failed');
}

/** The lines of a backup log that are about one guest. All of them, if the run ended before it came to that guest. */
export function linesOfBackup(lines: readonly LogLine[], vmid: number): readonly LogLine[] {
  const vmidPerLine = lines.map(({ text }) => /\bBackup of (?:VM|CT) (\d+)/i.exec(text)?.[1]);
  const from = vmidPerLine.indexOf(String(vmid));
  if (from < 0) return lines;
  const to = vmidPerLine.findIndex((id, at) => at > from && id !== undefined && id !== String(vmid));
  return lines.slice(from, to < 0 ? undefined : to);
}

function findInterruption(guestLines: readonly LogLine[]): Pick<GuestOutcome, 'downtime' | 'mode'> {
  const texts = guestLines.map(({ text }) => text);
  const seconds = firstCaptured(texts, /(?:guest is online|resuming VM) again after (\d+) seconds/);
  const wasRunning = !guestLines.some(({ text }) => text.endsWith('status = stopped'));
  const mode = firstCaptured(texts.toReversed(), /\bbackup mode: (suspend|stop)$/);
  return { ...(Number(seconds) >= MINUTE && { downtime: Number(seconds) }), ...(wasRunning && mode !== undefined && { mode }) };
}

function guestReason(lines: readonly LogLine[], failure: string): string | undefined {
  const ending = /^ failed - (.+)/.exec(failure)?.[1];
  const reason = failureReason(
    lines.map(({ text }) => text),
    ending,
  );
  // The reason often starts with the guest's type and id.
  return reason && shortenError(reason.replace(/^(?:VM|CT) \d+ /, ''), MAX_STATUS_CHARS);
}

/** Maximum number of reasons that are listed, and of guests that are named for each. */
const MAX_REASONS = 3;
const MAX_GUESTS = 3;
/** No reason is shortened below this, however many share the room. */
const MIN_REASON_CHARS = 50;

/**
 * Guests that were not backed up, and why: `122 dc01, 124 dns: no space left on device; 123 web: not finished`. The
 * reasons are shortened so that the text takes about `MAX_STATUS_CHARS`.
 */
export function describeFailedGuests(
  outcomes: readonly GuestOutcome[],
  isLogWhole: boolean,
  guests: readonly Guest[],
): string | undefined {
  const missedGuests = outcomes.filter(({ result }) => result !== 'ok');
  const guestsByReason = [...groupBy(missedGuests, reasonForAnyGuest)];
  const listedGroups = guestsByReason.slice(0, MAX_REASONS).map(([why, sameReason]) => ({
    who: shortList(
      sameReason.map(({ vmid }) => labelled(vmid, guests)),
      MAX_GUESTS,
    ),
    /** A single guest keeps its exact reason, without the placeholder for its vmid. */
    why: sameReason.length === 1 ? (sameReason[0].why ?? why) : why,
  }));
  const unlistedGuests = guestsByReason.slice(MAX_REASONS).flatMap(([, sameReason]) => sameReason);
  const remarks = [
    ...(unlistedGuests.length > 0 ? [`${unlistedGuests.length} more for other reasons`] : []),
    ...(isLogWhole ? [] : ['its log is long, and only part of it was read']),
  ];
  const usedChars = [...listedGroups.map(({ who }) => `${who}: `), ...remarks].join('; ').length;
  const charsPerReason = Math.max(MIN_REASON_CHARS, Math.floor((MAX_STATUS_CHARS - usedChars) / listedGroups.length));
  return (
    [...listedGroups.map(({ who, why }) => `${who}: ${shortenError(why, charsPerReason)}`), ...remarks].join('; ') || undefined
  );
}

/**
 * Returns the reason with a placeholder for the vmid in disk and file names, so that guests with the same reason can be
 * grouped.
 */
function reasonForAnyGuest({ vmid, why = 'not finished' }: GuestOutcome): string {
  return why.replace(new RegExp(`(?<=[-/])${vmid}\\b`, 'g'), '<vmid>');
}

/** Says in one table cell what a task's log adds to its status. Returns undefined if it adds nothing. */
export function describeTaskCause(log: TaskLog, task: Ending, guests: readonly Guest[]): string | undefined {
  if (task.state === 'warning') {
    const warning = firstWarning(log.lines.map(({ text }) => text));
    return warning && shortenError(warning, MAX_STATUS_CHARS);
  }
  const details = listFailureDetails(log, task, guests).filter(Boolean).join('; ');
  const [targetNode] = log.lines.flatMap(({ text }) => migrationTarget(text) ?? []);
  if (details === '') return targetNode && `target ${targetNode}`;
  return shortenError(targetNode === undefined ? details : `${details}; target ${targetNode}`, MAX_STATUS_CHARS);
}

/** Lists the clauses that describe a failure. A clause that doesn't apply is undefined. */
function listFailureDetails({ lines, total }: TaskLog, task: Ending, guests: readonly Guest[]): readonly (string | undefined)[] {
  const { reason, stopsAt } = explainFailure(lines, task);
  const isLogWhole = lines.length >= total;
  const failedGuests = describeFailedGuests(backupOutcomes(lines), isLogWhole, guests);
  const hasDied = stopsAt !== undefined;
  if (hasDied) return [failedGuests, `the log stops at: ${stopsAt}`];

  const remedy = LOCAL_IMAGE.test(reason ?? '') ? 'it is an ISO image, so eject it' : undefined;
  const reasonAddsToStatus = reason !== undefined && shortenError(reason, MAX_STATUS_CHARS) !== task.status;
  if (reasonAddsToStatus) return [failedGuests, reason, remedy];

  const isExplained = failedGuests !== undefined || !needsLog(task.status);
  if (isExplained) return [failedGuests, remedy];

  // Fall back to the last output, as a hook script can give its reason in any words. It may be irrelevant, so keep the status too.
  const output = lastOutput(lines);
  if (output === undefined) return [remedy];
  return [shortenError(task.status ?? '', MAX_STATUS_CHARS / 2), remedy, `the log stops at: ${output}`];
}

/** Returns the last message that is neither the task's status nor known to be harmless. */
function lastOutput(lines: readonly LogLine[]): string | undefined {
  return lastMessage(lines.map(({ text }) => text).filter((text) => !text.startsWith('TASK ERROR') && !isHarmless(text)));
}

/** The pattern's first group, in the first line that matches. */
export function firstCaptured(texts: readonly string[], pattern: RegExp): string | undefined {
  return pattern.exec(texts.find((text) => pattern.test(text)) ?? '')?.[1];
}
