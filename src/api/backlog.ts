/** Tracks what a scheduled report had no time to read. The next report reads that first, so nothing is skipped every time. */

export const BACKLOG_KINDS = ['disks', 'backups', 'groups', 'guests', 'agents'] as const;
export type BacklogKind = (typeof BACKLOG_KINDS)[number];

/** The names of the unread objects of each kind, those that have waited longest first. */
export type Unreached = Partial<Record<BacklogKind, readonly string[]>>;

export interface Backlog {
  /** What the previous report left unread. */
  readonly earlier: Unreached;
  /** What this report has left unread so far. */
  readonly today: Unreached;
}

/** Moves what the last report didn't reach to the front. */
export function backlogFirst<T>(
  backlog: Backlog | undefined,
  kind: BacklogKind,
  items: readonly T[],
  nameOf: (item: T) => string,
): readonly T[] {
  const earlier = backlog?.earlier[kind];
  if (earlier === undefined) return items;
  const ranks = new Map(earlier.map((name, rank) => [name, rank]));
  const rankOf = (item: T): number => ranks.get(nameOf(item)) ?? earlier.length;
  return items.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/**
 * Records objects that this report didn't reach, those that the previous one missed too first. Does nothing outside a
 * report.
 */
export function addToBacklog(backlog: Backlog | undefined, kind: BacklogKind, names: readonly string[]): void {
  if (backlog === undefined || names.length === 0) return;
  backlog.today[kind] = backlogFirst(backlog, kind, [...(backlog.today[kind] ?? []), ...names], String);
}
