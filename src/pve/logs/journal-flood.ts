/**
 * A flood is a stretch of a journal with more lines than a read can afford. The journal is read backwards, so this file
 * finds where a flood began, with a few small requests (probes), and the reader continues from there.
 */

import { isFromKernel, type JournalEntry } from '../../logs/journal-entry.ts';
import type { Cursor, JournalSource, Page } from './journal-page.ts';

const PROBE_LINES = 100;
/** Enough for a binary search to narrow a day down to a second. */
const MAX_PROBES = 17;
/** A stretch belongs to the flood if it has at least this share of the flood's lines per second. */
const MIN_RATE_SHARE = 0.2;
/** From `warning` to `emerg`. */
const PROBLEM_PRIORITIES = [4, 3, 2, 1, 0];

export function linesPerSecond({ entries }: Page): number {
  const seconds = (entries[0]?.time ?? 0) - (entries.at(-1)?.time ?? 0);
  return entries.length / Math.max(seconds, 1);
}

/** The share of a read's time that is kept for the probes and for a page or two from before a flood. */
const RESERVED_TIME_SHARE = 0.2;

export interface Progress {
  readonly lines: number;
  readonly msUsed: number;
  readonly msLeft: number;
}

/** Whether only the reserved time is left, and at the pace so far it is too short for the lines that are needed. */
export function runsOutOfTime(linesNeeded: number, { lines, msUsed, msLeft }: Progress): boolean {
  const reservedMs = (msUsed + msLeft) * RESERVED_TIME_SHARE;
  if (msLeft >= reservedMs) return false;
  const linesPerMs = lines / msUsed;
  return linesNeeded > linesPerMs * msLeft;
}

export interface Flood {
  /** The oldest entry that has been read. */
  readonly end: Cursor;
  /** Lines per second. */
  readonly rate: number;
}

/**
 * Finds an entry near the flood's start by binary search. If the flood began before `since`, returns an entry just before
 * that time. Returns undefined if no probe hit the flood.
 *
 * The entry is always of the same boot as `end`, so that skipping to it never passes a reboot.
 *
 * @param linesLeft how many more lines the read can afford
 */
export async function findFloodStart(
  source: JournalSource,
  { end, rate }: Flood,
  since: number,
  linesLeft: number,
): Promise<Cursor | undefined> {
  /** Reads a few lines before `time`, and returns the oldest if they belong to the flood. */
  async function probe(time: number): Promise<Cursor | undefined> {
    const page = await source.page({ lines: PROBE_LINES, before: time, boot: 0 });
    const { oldest } = page;
    if (oldest === undefined || oldest.bootId !== end.bootId) return undefined;
    const probedRate = PROBE_LINES / Math.max(time - oldest.time, 1);
    // A probe can't measure more than `PROBE_LINES` per second.
    const floodRate = Math.min(rate, PROBE_LINES);
    return probedRate >= floodRate * MIN_RATE_SHARE ? oldest : undefined;
  }

  const linesForProbes = linesLeft / 2;
  const maxProbes = Math.min(MAX_PROBES, Math.floor(linesForProbes / PROBE_LINES));
  if (maxProbes < 1) return undefined;
  // The flood's start lies between these two, and each probe halves the distance.
  let earliestInFlood = await probe(since);
  let lastQuietTime = since;
  for (let probes = 1; probes < maxProbes; probes += 1) {
    const unsearchedSeconds = (earliestInFlood ?? end).time - lastQuietTime;
    const isRestCheapToRead = unsearchedSeconds * rate <= linesLeft / 10;
    if (unsearchedSeconds < 2 || isRestCheapToRead) break;
    const middle = Math.round(lastQuietTime + unsearchedSeconds / 2);
    const entry = await probe(middle);
    if (entry === undefined) lastQuietTime = middle;
    else earliestInFlood = entry;
  }
  return earliestInFlood;
}

/** Counts the lines from one entry up to another. Undefined unless the journal has numbered both in one series. */
export function linesBetween(older: Cursor, newer: Cursor): number | undefined {
  return older.series === newer.series && newer.number >= older.number ? newer.number - older.number : undefined;
}

/** The filters that leave out most of a flood's lines, so that the remaining ones can still be read. */
export interface FloodFilters {
  /** The least severe priority that works as such a filter, from `warning` up. Undefined if none does. */
  readonly priority: number | undefined;
  /** True if the filter for the kernel's lines works. */
  readonly hasKernel: boolean;
}

export const NO_FLOOD_FILTERS: FloodFilters = { priority: undefined, hasKernel: false };

/** Chooses the filters that keep less than a twentieth of a sample of the flood. */
export function chooseFloodFilters(flood: readonly JournalEntry[]): FloodFilters {
  const keepsFew = (keeps: (entry: JournalEntry) => boolean): boolean => flood.filter(keeps).length < flood.length / 20;
  return {
    priority: PROBLEM_PRIORITIES.find((wanted) => keepsFew(({ priority = 0 }) => priority <= wanted)),
    hasKernel: keepsFew(isFromKernel),
  };
}
