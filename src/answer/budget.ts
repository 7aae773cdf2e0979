/** Decides how much of an answer fits into its character limit. */
import { sum } from 'd3-array';

/** The usual values of `Part.weight`. */
export const WEIGHT = { pagedTable: 4, section: 3, gaps: 2, notes: 1 } as const;

/** A part of an answer that can be truncated after any of its units (rows, lines, entries). Sizes are in characters. */
export interface Part {
  /** This part's relative share of the available space if not everything fits. */
  readonly weight: number;
  /** Size of the fixed text around the rows or lines, such as a title or brackets. */
  readonly fixedChars: number;
  /** The length of each row, line or entry. The list can stop at the last item that could possibly fit. */
  readonly sizes: readonly number[];
  /** The total number of rows, lines or entries. */
  readonly units: number;
  /** Minimum number of rows, lines or entries to show. */
  readonly minUnits: number;
  /** Returns the length of the truncation notice if only `shown` items are included. The notice is longest when `shown` is 0. */
  noticeChars(shown: number): number;
}

/** Builds rows, lines or entries until their total size exceeds `room`, so that a huge table is never rendered in full. */
export function buildUpTo<T, U>(
  room: number,
  items: readonly T[],
  build: (item: T, index: number) => U,
  sizeOf: (unit: U) => number,
): readonly U[] {
  const units: U[] = [];
  let size = 0;
  for (const item of items) {
    const unit = build(item, units.length);
    units.push(unit);
    size += sizeOf(unit);
    if (size > room) break;
  }
  return units;
}

/** Maximum number of attempts to fit an answer within its limit. Two or three are normally enough. */
const MAX_ATTEMPTS = 12;

/**
 * Returns the most complete draft that fits in `maxChars`. The surrounding text, such as the cursor, depends on how many units are
 * shown, so a draft that turns out too long is rebuilt with a smaller budget.
 *
 * @param compose creates a draft that shows the given number of units of each part
 * @returns the draft, which can exceed `maxChars` if even the required text doesn't fit
 */
export function fitToBudget<T extends { readonly text: string }>(
  parts: readonly Part[],
  maxChars: number,
  compose: (shown: readonly number[]) => T,
): T {
  let room = maxChars;
  for (let attempt = 1; ; attempt += 1) {
    const shown = unitsWithin(room, parts);
    const draft = compose(shown);
    const excess = draft.text.length - maxChars;
    if (excess <= 0 || attempt === MAX_ATTEMPTS) return draft;
    const used = sum(parts, (part, index) => sizeOf(part, shown[index] ?? 0));
    room = Math.min(room, used) - excess;
  }
}

/** Returns how many rows, lines or entries of each part to show so that the total fits in `room` characters. */
function unitsWithin(room: number, parts: readonly Part[]): readonly number[] {
  const claims = parts.map((part) => {
    const full = sizeOf(part, part.sizes.length);
    return { min: Math.min(full, sizeOf(part, Math.min(part.minUnits, part.sizes.length))), full, weight: part.weight };
  });
  const grants = allocate(room, claims);
  return parts.map((part, index) => unitsThatFit(part, grants[index] ?? 0));
}

function unitsThatFit(part: Part, room: number): number {
  const { sizes, units, minUnits } = part;
  if (sizes.length === units && sizeOf(part, units) <= room) return units;
  let size = part.fixedChars + part.noticeChars(0);
  const firstTooLong = sizes.findIndex((unitSize) => {
    size += unitSize;
    return size > room;
  });
  return Math.max(firstTooLong < 0 ? sizes.length : firstTooLong, Math.min(minUnits, sizes.length));
}

function sizeOf(part: Part, shown: number): number {
  const units = sum(part.sizes.slice(0, shown));
  return part.fixedChars + units + (shown < part.units ? part.noticeChars(shown) : 0);
}

/** The space that one part of an answer needs, in characters. */
interface Claim {
  /** Space that is always reserved for the part's title, required rows or lines, and truncation notice. */
  readonly min: number;
  /** Size of the untruncated part. */
  readonly full: number;
  readonly weight: number;
}

/**
 * Divides `room` characters among the parts. Small parts get all they need, and the others share the rest by weight, so that a huge
 * part can't squeeze out another.
 *
 * @returns the characters granted to each claim, in order; never less than its `min`, even if `room` is too small
 */
export function allocate(room: number, claims: readonly Claim[]): number[] {
  const grants = claims.map((claim) => claim.min);
  let left = Math.max(0, room - sum(grants));
  const smallestFirst = claims
    .map((claim, index) => ({ index, extra: Math.max(0, claim.full - claim.min), weight: claim.weight }))
    .sort((a, b) => a.extra / a.weight - b.extra / b.weight || a.index - b.index);
  let weights = sum(smallestFirst, ({ weight }) => weight);
  for (const { index, extra, weight } of smallestFirst) {
    const share = Math.min(extra, Math.floor((left * weight) / weights));
    grants[index] = (grants[index] ?? 0) + share;
    left -= share;
    weights -= weight;
  }
  return grants;
}
