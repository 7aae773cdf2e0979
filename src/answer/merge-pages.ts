/**
 * Merges several clusters' paged tables into one, and turns that table's cursor back into a position for each cluster.
 *
 * A *paged* table sorts its rows by a key, and the cursor holds the last key shown. The merge appends the cluster to each key. If
 * alpha has the guests 100 and 102, and beta has a guest 100, the keys are:
 *
 *     [100, '@alpha'], [100, '@beta'], [102, '@alpha']
 *
 * To fit in a cursor, a key is *folded*: the end of a long string or key is replaced with a hash.
 */

import { byText } from '../api/lenient.ts';
import { nonEmpty } from '../util/collections/non-empty.ts';
import { type ClusterData, labelRow } from './cluster-rows.ts';
import { inOrder, pageOf, withKeys } from './page.ts';
import type { Row } from './sections.ts';
import { compareFolded, compareSortKeys, foldKey } from './sort-key.ts';
import type { Paged, SortKey } from './spec.ts';

/** The start and size of a page. `after` is the sort key of the last row shown, with its cluster appended. */
export interface PageWindow {
  readonly after?: SortKey;
  readonly limit?: number;
}

/** Default row limit per cluster. It is higher than the number of rows that could fit in an answer. */
const MAX_ROWS = 500;

/** Returns the sort key element for a cluster. The `@` prefix distinguishes it from the key's other elements. */
function clusterKeyPart(cluster: string): string {
  return `@${cluster}`;
}

/** A table is `unfinished` if reading stopped before its end, as when time ran out. */
export function mergePaged(perCluster: readonly ClusterData<Paged<Row>>[], pageWindow: PageWindow): Paged<Row> {
  return perCluster.some(({ data }) => data.unfinished !== undefined)
    ? mergePartlyRead(perCluster)
    : mergeFullyRead(perCluster, pageWindow);
}

/**
 * Takes at most a page of rows from each cluster, because copying all rows of large clusters would be slow.
 *
 * With `limit` 2, alpha's rows 1, 2, 3 and beta's rows 8, 9 give the page 1, 2. Beta's rows must wait, because a cursor at 9 would
 * skip alpha's 3.
 */
function mergeFullyRead(perCluster: readonly ClusterData<Paged<Row>>[], { after, limit = MAX_ROWS }: PageWindow): Paged<Row> {
  const keyByRow = new Map<Row, SortKey>();
  let earlierRowCount = 0;
  let laterRowCount = 0;
  // The key of the last row taken from each cluster that has more.
  const cutOffKeys: SortKey[] = [];
  for (const { cluster, data } of perCluster) {
    const page = pageOf<Row>({ ...data, key: (row) => [...data.key(row), clusterKeyPart(cluster)] }, { after, limit });
    for (const { row, key } of page.rows) keyByRow.set(labelRow(cluster, row), key);
    // `before` counts the cluster's rows before the cursor, and `available` those after it.
    earlierRowCount += page.before;
    laterRowCount += page.available - page.rows.length;
    if (page.available > page.rows.length) cutOffKeys.push(...page.rows.slice(-1).map(({ key }) => key));
  }
  // End the page at the earliest of those keys.
  const [end] = cutOffKeys.sort(compareFolded);
  const rows = [...keyByRow].flatMap(([row, key]) => (end === undefined || compareFolded(key, end) <= 0 ? [row] : []));
  laterRowCount += keyByRow.size - rows.length;
  return { rows, key: (row) => keyByRow.get(row) ?? [], rowsBefore: earlierRowCount, rowsAfter: laterRowCount };
}

/**
 * Merges paged tables of which at least one was only partly read. The page ends at the earliest point where reading stopped, since
 * the next page would otherwise skip that cluster's remaining rows.
 */
function mergePartlyRead(perCluster: readonly ClusterData<Paged<Row>>[]): Paged<Row> {
  const keyedRows = perCluster.flatMap(({ cluster, data }) =>
    data.rows.map((row) => [labelRow(cluster, row), [...data.key(row), clusterKeyPart(cluster)]] as const),
  );
  const ends = perCluster.flatMap(({ cluster, data }) => findStopPosition(cluster, data) ?? []);
  const [earliestEnd] = ends.sort((a, b) => compareSortKeys(a.after, b.after));
  return withKeys(keyedRows, earliestEnd);
}

/** If a cluster was only partly read, returns the position where reading stopped, as a sort key for the merged table. */
function findStopPosition(cluster: string, data: Paged<Row>): { after: SortKey; why: string } | undefined {
  const { rows, key } = data;
  const unfinished = data.unfinished ?? findEndOfSlice(data);
  if (unfinished === undefined) return undefined;
  const end = foldKey(unfinished.after);
  const endsOnRow = rows.some((row) => compareFolded(foldKey(key(row)), end) === 0);
  // In the merged table, a row's key ends with its cluster. Append that here too, or the row would sort after the end.
  return { after: endsOnRow ? [...end, clusterKeyPart(cluster)] : end, why: `cluster ${cluster}: ${unfinished.why}` };
}

/** If the tool returned only some of its rows, and counted the later ones (`rowsAfter`), returns where its rows end. */
function findEndOfSlice({ rows, key, rowsAfter = 0 }: Paged<Row>): Paged<Row>['unfinished'] {
  const lastRow = rowsAfter === 0 ? undefined : inOrder(rows, key).at(-1);
  return lastRow && { after: key(lastRow), why: 'more rows follow' };
}

/**
 * Converts the merged table's cursor to the key after which one cluster resumes; undefined means from the beginning.
 *
 * For `[100, '@beta']`, alpha and beta resume after `[100]`. Gamma sorts after beta, so its own row 100 hasn't been shown yet, and
 * it resumes just before that. Some rows may be read twice, which is harmless because the renderer skips those already shown.
 */
export function resumeAt(after: SortKey | undefined, cluster: string): SortKey | undefined {
  if (after === undefined) return undefined;
  // A merged key is `[...rowKey, '@cluster']`, followed by a sequence number if several rows have the same key.
  const hasSequenceNumber = typeof after.at(-1) === 'number';
  const clusterIndex = hasSequenceNumber ? after.length - 2 : after.length - 1;
  const cursorCluster = after[clusterIndex];
  // The key names no cluster, as when reading stopped between two rows. It then holds for every cluster.
  if (typeof cursorCluster !== 'string' || !cursorCluster.startsWith('@')) return after;
  const rowKey = after.slice(0, clusterIndex);
  const order = byText(clusterKeyPart(cluster), cursorCluster);
  // The cursor is in this very cluster, so its sequence number still applies.
  if (order === 0) return nonEmpty([...rowKey, ...after.slice(clusterIndex + 1)]);
  const hasShownItsRow = order < 0;
  return nonEmpty(hasShownItsRow ? rowKey : justBefore(rowKey));
}

/** Lengths at which a string is certain to be short enough for `foldKey` to leave it as it is. */
const UNFOLDED_CHARS = { ascii: 40, other: 14 };

/**
 * Returns a key that sorts immediately before `key`. It has to be close: a tool that reads a fixed number of rows per page could
 * otherwise keep rereading the same rows.
 */
function justBefore(key: SortKey): SortKey {
  const prefix = key.slice(0, -1);
  const last = key.at(-1);
  if (typeof last === 'number') {
    // Subtract a tiny amount that still changes the number: 100 becomes 99.99999999999997.
    const before = last - Math.max(Number.MIN_VALUE, Math.abs(last) * Number.EPSILON);
    return Number.isFinite(before) ? [...prefix, before] : prefix;
  }
  // Truncate the string so that `foldKey` won't replace its end with a hash, which would change the sort order.
  const lastText = last ?? '';
  const isAscii = /^[\x20-\x7e]*$/.test(lastText);
  const start = lastText.slice(0, isAscii ? UNFOLDED_CHARS.ascii : UNFOLDED_CHARS.other);
  // Lower the last character by one, and append the highest one: `abc` becomes `abb\uffff`.
  const code = start.charCodeAt(start.length - 1);
  return start === '' || code === 0 ? prefix : [...prefix, `${start.slice(0, -1)}${String.fromCharCode(code - 1)}\uffff`];
}
