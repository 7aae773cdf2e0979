/** Counts a journal's lines as they arrive, by what they say and when. */

import type { SealedText } from '../redact/sealed-text.ts';
import { MINUTE } from '../time/durations.ts';
import type { Period } from '../time/period.ts';
import type { JournalEntry } from './journal-entry.ts';
import { createSorter, type Template } from './templates.ts';

/** The lines of one template within a minute. */
export interface Bucket {
  readonly template: Template;
  readonly boot: number;
  /** The process that the lines are from or about, where that tells which guest they concern. */
  readonly process: number | undefined;
  /** The places of the first and the last line in the journal. Unlike times, places stay in order when the clock is set. */
  place: number;
  readonly lastPlace: number;
  first: number;
  readonly last: number;
  count: number;
  /** The first line's. */
  message: SealedText;
}

interface Tally {
  /** Takes a journal's entries, newest first. */
  add(entry: JournalEntry): void;
  /** Oldest first. */
  buckets(): readonly Bucket[];
}

export function createTally(period: Period): Tally {
  const templateOf = createSorter();
  const openBuckets = new Map<Template, Bucket>();
  const buckets: Bucket[] = [];
  let place = 0;

  function continues(bucket: Bucket, { time, boot }: JournalEntry, process: number | undefined): boolean {
    const isSameSide = time < period.from === bucket.last < period.from;
    return bucket.boot === boot && bucket.process === process && isSameSide && Math.abs(bucket.last - time) < MINUTE;
  }

  function add(entry: JournalEntry): void {
    place -= 1;
    const { time, boot, message } = entry;
    const template = templateOf(entry);
    const process = template.family === 'guests' ? entry.pid : template.process;
    const bucket = openBuckets.get(template);
    if (bucket !== undefined && continues(bucket, entry, process)) {
      bucket.place = place;
      bucket.first = time;
      bucket.count += 1;
      bucket.message = message;
      return;
    }
    const begun: Bucket = { template, boot, process, place, lastPlace: place, first: time, last: time, count: 1, message };
    openBuckets.set(template, begun);
    buckets.push(begun);
  }

  return { add, buckets: () => buckets.toSorted((a, b) => a.place - b.place) };
}
