/** Counts a journal's lines as they arrive, by what they say and when. */

import type { SealedText } from '../redact/sealed-text.ts';
import { MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import type { JournalEntry } from './journal-entry.ts';
import { backupStepIn, isTaskLine } from './line-shape.ts';
import { createTemplateSorter, type Template } from './templates.ts';

/** Up to a minute of lines of one template, that is, lines of one program that differ only in their numbers. */
export interface Bucket {
  readonly template: Template;
  /** How many boots ago the lines were logged. 0 is the newest boot that was read. */
  readonly boot: number;
  /** The PID of a guest's process that logged the lines, or of the process that the kernel names in them. */
  readonly process: number | undefined;
  /** The PID of the logging program, if that program runs tasks. It links the lines to a task, as `process` does to a guest. */
  readonly pid: number | undefined;
  /** Set if a task's worker logged them. */
  readonly task?: { readonly vmid: number | undefined };
  /** True if a client's request caused them. */
  readonly isProvoked?: boolean;
  /** The places of the first and the last line in the journal. Unlike times, places stay in order when the clock is set. */
  place: number;
  readonly lastPlace: number;
  /** The times of the first and the last line, in seconds since the epoch. */
  first: number;
  readonly last: number;
  count: number;
  /** The message of the first line. */
  message: SealedText;
  readonly lastMessage: SealedText;
}

interface Tally {
  /** Takes a journal's entries, newest first. */
  add(entry: JournalEntry): void;
  /** Oldest first. */
  buckets(): readonly Bucket[];
}

/** A task's worker logs under the name of the program that started it. */
const RUNS_TASKS = /^(?:pvedaemon|pveproxy|pvescheduler|pve-guests|pve-ha-lrm|pvesh|pvesr|qm|pct|vzdump)$/;

export function createTally(period: Period): Tally {
  const templateOf = createTemplateSorter();
  // The buckets that can still take lines. Programs that run tasks have a set for each PID.
  const openBuckets = new Map<Template, Bucket>();
  const openByPid = new Map<number, Map<Template, Bucket>>();
  const buckets: Bucket[] = [];
  // Counts down, so that older entries get lower places.
  let place = 0;

  function fitsBucket(bucket: Bucket, { time, boot }: JournalEntry, process: number | undefined): boolean {
    // A bucket never spans the start of the period.
    const isEntryBeforePeriod = time < period.from;
    const isBucketBeforePeriod = bucket.last < period.from;
    const isSameSide = isEntryBeforePeriod === isBucketBeforePeriod;
    return bucket.boot === boot && bucket.process === process && isSameSide && Math.abs(bucket.last - time) < MINUTE;
  }

  function openBucketsOf(pid: number | undefined): Map<Template, Bucket> {
    if (pid === undefined) return openBuckets;
    const open = openByPid.get(pid) ?? new Map<Template, Bucket>();
    openByPid.set(pid, open);
    return open;
  }

  function add(entry: JournalEntry): void {
    place -= 1;
    const { time, boot, message } = entry;
    const template = templateOf(entry);
    const process = template.family === 'guests' ? entry.pid : template.process;
    const pid = RUNS_TASKS.test(entry.program) ? entry.pid : undefined;
    // Close the tasks' buckets here: beyond this line, the same words from the same PID can be about another guest.
    if (pid !== undefined && beginsOrEndsWork(template)) openByPid.clear();
    const open = openBucketsOf(pid);
    const bucket = open.get(template);
    // Entries arrive newest first, so each becomes the first line of its bucket.
    if (bucket !== undefined && fitsBucket(bucket, entry, process)) {
      bucket.place = place;
      bucket.first = time;
      bucket.count += 1;
      bucket.message = message;
      return;
    }
    const lastLine = { lastPlace: place, last: time, lastMessage: message };
    const newBucket: Bucket = { template, boot, process, pid, place, first: time, count: 1, message, ...lastLine };
    open.set(template, newBucket);
    buckets.push(newBucket);
  }

  return { add, buckets: () => buckets.toSorted((a, b) => a.place - b.place) };
}

/** Whether a line marks the start or end of a task, or of one guest's backup within a job. */
function beginsOrEndsWork({ text }: Template): boolean {
  return isTaskLine(text) || backupStepIn(text) !== undefined;
}
