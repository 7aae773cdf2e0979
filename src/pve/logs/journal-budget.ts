/**
 * The lines and the time that one backward read of a journal can still spend.
 *
 * A flood is a stretch with more lines than the read can afford. So that a flood can't use up everything, a budget can keep
 * a reserve: of 100,000 lines, 70,000 can go to the flood, and 30,000 are kept for what was logged before it.
 */

import { runsOutOfTime } from './journal-flood.ts';

export const MIN_PAGE_LINES = 500;
/** About 1.5 MB, a tenth of what a response can hold. */
export const MAX_PAGE_LINES = 10_000;
/** The share of the lines that a flood can use up. The rest is the reserve. */
const FLOOD_SHARE = 0.7;

interface BudgetOptions {
  readonly maxLines: number;
  readonly msLeft: () => number;
  readonly keepsReserve: boolean;
}

export class JournalBudget {
  readonly msLeft: () => number;
  readonly #keepsReserve: boolean;
  /** Includes the reserve. */
  #linesLeft: number;
  #reservedLines = 0;
  /** What was left when the reserve was last set. The pace of reading is measured from there. */
  #checkpoint = { linesLeft: 0, msLeft: 0 };

  constructor({ maxLines, msLeft, keepsReserve }: BudgetOptions) {
    this.msLeft = msLeft;
    this.#keepsReserve = keepsReserve;
    this.#linesLeft = maxLines;
    this.renewReserve();
  }

  get linesLeft(): number {
    return this.#linesLeft;
  }

  spend(lines: number): void {
    this.#linesLeft -= lines;
  }

  /** Leaves at most this many lines, with a reserve to match. */
  lowerTo(lines: number): void {
    if (lines >= this.#linesLeft) return;
    this.#linesLeft = lines;
    this.renewReserve();
  }

  /** Sets aside a share of the lines that are left now. */
  renewReserve(): void {
    if (!this.#keepsReserve) return;
    this.#reservedLines = Math.floor(this.#linesLeft * (1 - FLOOD_SHARE));
    this.#checkpoint = { linesLeft: this.#linesLeft, msLeft: this.msLeft() };
  }

  /** Lets the flood have all remaining lines. */
  releaseReserve(): void {
    this.#reservedLines = 0;
  }

  /** Returns the most that the next page can take. If the read needs more than is left, that page stops at the reserve. */
  affordableLines(linesNeeded: number): number {
    if (linesNeeded <= this.#linesLeft) return this.#linesLeft;
    const unreservedLines = this.#linesLeft - this.#reservedLines;
    return unreservedLines > 0 ? unreservedLines : this.#linesLeft;
  }

  /** Whether the read is about to run out of time or lines, but can still afford a page from before the flood. */
  shouldSkipFlood(linesNeeded: number): boolean {
    const msLeft = this.msLeft();
    const canReadAfterSkipping = this.#reservedLines >= MIN_PAGE_LINES && msLeft > 0;
    if (!canReadAfterSkipping) return false;
    return this.#isShortOfTime(linesNeeded, msLeft) || this.#isShortOfLines(linesNeeded);
  }

  #isShortOfTime(linesNeeded: number, msLeft: number): boolean {
    const needsSeveralPages = linesNeeded > MAX_PAGE_LINES;
    const linesUsed = this.#checkpoint.linesLeft - this.#linesLeft;
    const msUsed = this.#checkpoint.msLeft - msLeft;
    return needsSeveralPages && runsOutOfTime(linesNeeded, { lines: linesUsed, msUsed, msLeft });
  }

  #isShortOfLines(linesNeeded: number): boolean {
    const isDownToReserve = this.#linesLeft <= this.#reservedLines;
    return isDownToReserve && linesNeeded > this.#linesLeft;
  }
}
