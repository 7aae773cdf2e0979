/** In seconds since the epoch. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

export function lengthOf({ from, to }: Period): number {
  return to - from;
}

/** The part of a period that lies within `limits`. If they lie apart, it ends before it begins. */
export function clip({ from, to }: Period, limits: Period): Period {
  return { from: Math.max(from, limits.from), to: Math.min(to, limits.to) };
}

/** The seconds that two periods share; negative if they lie apart. */
export function overlapOf(a: Period, b: Period): number {
  return lengthOf(clip(a, b));
}

export function widened({ from, to }: Period, by: number): Period {
  return { from: from - by, to: to + by };
}

/** From the start of the first to the end of the last. */
export function periodOf(periods: readonly Period[]): Period {
  return { from: periods[0]?.from ?? 0, to: periods.at(-1)?.to ?? 0 };
}

export function during<T extends Period>(items: readonly T[], period: Period): readonly T[] {
  return items.filter((item) => overlapOf(item, period) > 0);
}
