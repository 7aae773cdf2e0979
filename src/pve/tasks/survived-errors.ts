/**
 * Finds and classifies the errors that a task logged without failing, such as a failed freeze of a guest's file systems. The
 * task's status doesn't show them, because it is OK all the same. No other module decides this.
 */

import { messageOf, plainWordsOf, shortenError } from '../../logs/error-line.ts';
import type { LogLine } from './read-task-log.ts';
import { MAX_STATUS_CHARS } from './read-tasks.ts';
import { backupStepOf } from './task-failure.ts';

/**
 * The kinds of error, most severe first. `bearsOn` says what an error can harm: the running `guest`, the task's `result`,
 * such as a backup, or `neither`.
 */
const KINDS = {
  thaw: { bearsOn: 'guest', means: 'file systems may still be frozen' },
  freeze: { bearsOn: 'result', means: "file systems weren't frozen, so the copy is like a disk after a power cut" },
  error: { bearsOn: 'result', means: 'a step failed' },
  'no-freeze': { bearsOn: 'neither', means: "the guest agent doesn't allow freezing file systems" },
  program: { bearsOn: 'neither', means: 'a script or another program reported an error' },
  'clean-up': { bearsOn: 'neither', means: 'tidying up afterwards failed' },
  vanished: { bearsOn: 'neither', means: 'files were deleted while they were being copied' },
  notification: { bearsOn: 'neither', means: "a notification wasn't sent" },
} as const;

type Kind = keyof typeof KINDS;

export interface SurvivedError {
  readonly kind: Kind;
  readonly bearsOn: (typeof KINDS)[Kind]['bearsOn'];
  /** The error's meaning, in our own words. */
  readonly means: string;
  /** Shortened to fit a table cell. */
  readonly line: LogLine;
  /** In a backup's log, the guest that was being backed up. */
  readonly vmid: number | undefined;
}

/** The prefix of Proxmox VE's own errors. Migrations put the time before it. */
const PVE_ERROR = /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d )?ERROR: /;

/** If an earlier run failed to thaw a guest, the next run logs this line instead of an error. */
const STILL_FROZEN = /\bskipping guest \w+ freeze - already frozen/;

const HOOK_ERROR = /^hookscript error for \d+ on /;

/** Snapshots, clones, starts, removals and bulk actions log their errors without the `ERROR:` prefix. */
const UNMARKED_ERRORS: readonly RegExp[] = [
  /fsfreeze-\w+'? (?:failed|problems)|\bunable to (?:freeze|thaw) guest|\bfreezing guest fs failed/,
  /^Starting (?:VM|CT) \d+ failed/,
  /\bskip VM \d+ - precondition check failed|^Could not remove disk /,
  STILL_FROZEN,
  HOOK_ERROR,
];

/** A long line is shortened in its middle, so only its start can be compared. */
const COMPARED_CHARS = 40;

/** Classifies an error by its own text. The first match counts. */
const BY_WORDS: readonly (readonly [RegExp, Kind])[] = [
  [/^could not notify\b/, 'notification'],
  [HOOK_ERROR, 'program'],
  [STILL_FROZEN, 'thaw'],
  [/fsfreeze.*(?:command is not allowed|disabled for this instance|has not been found)/, 'no-freeze'],
  // Windows thaws by itself after ten seconds, and says so only when it is asked to thaw.
  [/\bcouldn't hold writes\b/, 'freeze'],
  [/fsfreeze-thaw|\bthaw guest\b/, 'thaw'],
  [/fsfreeze-(?:freeze|status)|\bfreez(?:e|ing) guest\b/, 'freeze'],
  [/\b(?:file|directory) has vanished\b|\bsome files vanished\b/, 'vanished'],
  [/^prune |\b(?:umount|nbd-server-stop|backup-access-teardown|fstrim)\b|\badd notes\b|\bbackup task log\b/, 'clean-up'],
];

/** Classifies any other error by the last ordinary line before it, which says what the task was doing. */
const BY_STEP: readonly (readonly [RegExp, Kind])[] = [
  [/'fs-thaw' command/, 'thaw'],
  [/'fs-freeze' command/, 'freeze'],
  [/\bBackup job finished\b|\bnotified via\b/, 'notification'],
];

/**
 * Returns the errors in the log of a task that succeeded, most severe first. Also accepts the log of a backup that failed
 * for some guests; of their errors, it returns only those that can still harm the guest.
 */
export function survivedErrors(lines: readonly LogLine[]): readonly SurvivedError[] {
  const errors: SurvivedError[] = [];
  // A backup's log has a section for each guest, whose last line names the guest and its result.
  let errorsInSection: SurvivedError[] = [];
  let lastOrdinaryLine = '';
  for (const { n, text } of lines) {
    const boundary = backupStepOf(text);
    if (boundary !== undefined) {
      for (const error of attributeToGuest(errorsInSection, boundary)) errors.push(error);
      errorsInSection = [];
      lastOrdinaryLine = text;
      continue;
    }
    const kind = classifyLine(text, lastOrdinaryLine);
    if (kind === undefined) lastOrdinaryLine = text;
    else errorsInSection.push({ kind, ...KINDS[kind], line: { n, text: shortenError(text, MAX_STATUS_CHARS) }, vmid: undefined });
  }
  const order = Object.keys(KINDS);
  return [...errors, ...errorsInSection].sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
}

/** A line that says that a guest's backup has started, finished or failed. */
type Boundary = NonNullable<ReturnType<typeof backupStepOf>>;

/** Gives the errors before a boundary their guest's vmid. Those before a start lie between two guests, and get none. */
function attributeToGuest(errors: readonly SurvivedError[], { step, vmid, failure }: Boundary): readonly SurvivedError[] {
  if (step === 'started') return errors;
  const relevantErrors = step === 'failed' ? errors.filter((error) => outlastsFailure(error, failure)) : errors;
  return relevantErrors.map((error) => ({ ...error, vmid }));
}

/**
 * Whether an error can harm the guest, and isn't merely the backup's failure itself. That can look like a failed thaw: if
 * QEMU can't start a backup, vzdump thaws the guest first, and only then logs the error.
 */
function outlastsFailure({ bearsOn, line }: SurvivedError, failure: string): boolean {
  if (bearsOn !== 'guest') return false;
  const message = messageOf(line.text);
  const isClassifiedByOwnWords = BY_WORDS.some(([words]) => words.test(message));
  const repeatsFailure = failure.includes(message.slice(0, COMPARED_CHARS));
  return isClassifiedByOwnWords || !repeatsFailure;
}

/** Returns the kind of error that a line reports, or undefined if it reports none. */
function classifyLine(line: string, lastOrdinaryLine: string): Kind | undefined {
  const isFromPve = PVE_ERROR.test(line) || UNMARKED_ERRORS.some((words) => words.test(line));
  if (!isFromPve) return isErrorOfOtherProgram(line) ? 'program' : undefined;
  const message = messageOf(line);
  const match = BY_WORDS.find(([words]) => words.test(message)) ?? BY_STEP.find(([words]) => words.test(lastOrdinaryLine));
  return match?.[1] ?? 'error';
}

/** Whether a hook script or another program printed an error. Their output is logged as information, whatever it says. */
function isErrorOfOtherProgram(line: string): boolean {
  // apt uses these prefixes, and succeeds even if it could fetch nothing.
  if (/^(?:E:|W: Failed) /.test(line)) return true;
  if (!line.includes('ERROR') || /^TASK |\b(?:VM|CT) Name: /.test(line)) return false;
  return /\bERROR\b/.test(plainWordsOf(line));
}

export function isHarmful({ bearsOn }: SurvivedError): boolean {
  return bearsOn !== 'neither';
}

/** Returns the error's meaning, followed by its text in brackets. */
export function describeError({ means, line }: SurvivedError, maxChars = MAX_STATUS_CHARS): string {
  return `${means} (${shortenError(messageOf(line.text), maxChars)})`;
}
