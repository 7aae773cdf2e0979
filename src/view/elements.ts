/** The small elements that most views use. */

import { type Child, type Element, h } from './tree.ts';

/** Small grey text within a line. */
export function muted(...content: readonly Child[]): Element {
  return h('small', content);
}

export function mutedLine(...content: readonly Child[]): Element {
  return h('p.muted', content);
}

/** A muted line with some space above it. */
export function footnote(...content: readonly Child[]): Element {
  return h('p.muted.footnote', content);
}

/** Hides the content until the reader clicks the summary. */
export function foldedUnder(summary: string, ...content: readonly Child[]): Element {
  return h('details.fold', h('summary', summary), content);
}

/** Draws the first entries with `list`, and folds the others. */
export function listWithFold<T>(entries: readonly T[], maxUnfolded: number, list: (group: readonly T[]) => Child): Child {
  const overflow = entries.slice(maxUnfolded);
  return [list(entries.slice(0, maxUnfolded)), overflow.length > 0 && foldedUnder(`${overflow.length} more`, list(overflow))];
}
