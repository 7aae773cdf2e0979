/** Finds where a period begins in a journal that is read backwards, even if the node's clock was wrong for a while. */

import type { JournalEntry } from '../../logs/journal-entry.ts';
import { HOUR, MINUTE } from '../../util/time/durations.ts';

/**
 * A running node logs at least cron's hourly job, so a longer pause within a boot probably means that the clock jumped (a
 * step).
 */
const LONGEST_PAUSE_S = HOUR + 5 * MINUTE;
/** More than a node logs from its boot until its clock is set. */
const MAX_MISDATED_LINES = 10_000;

/**
 * Decides which entries belong to the period. It starts at the oldest entry that is dated within it, and includes every
 * entry after that one whatever its date, so that lines logged while the clock was wrong are kept.
 */
export class PeriodStart {
  readonly #since: number;
  /** The oldest entry that is dated within the period. */
  #oldest: JournalEntry | undefined;
  /** The entries before `#oldest`, held back in case a still earlier one is dated within the period. */
  #held: readonly JournalEntry[] = [];

  constructor(since: number) {
    this.#since = Math.floor(since);
  }

  /** Takes the next page, and returns the entries that are now known to belong to the period. Both are newest first. */
  admit(page: readonly JournalEntry[]): readonly JournalEntry[] {
    const entries = this.#held.concat(page);
    const end = entries.findLastIndex(({ time }) => time >= this.#since) + 1;
    const admitted = entries.slice(0, end);
    this.#oldest = admitted.at(-1) ?? this.#oldest;
    this.#held = entries.slice(end);
    return admitted;
  }

  /**
   * The time to which the clock seems to have jumped, if a long pause precedes `#oldest`. The held entries may then be
   * misdated, so the reader must go on to find the period's start.
   */
  get suspectedStep(): number | undefined {
    const afterPause = this.#oldest;
    const [beforePause] = this.#held;
    if (afterPause === undefined || beforePause === undefined || this.#held.length >= MAX_MISDATED_LINES) return undefined;
    const isStep = beforePause.boot === afterPause.boot && afterPause.time - beforePause.time > LONGEST_PAUSE_S;
    return isStep ? afterPause.time : undefined;
  }
}
