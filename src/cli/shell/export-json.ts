/** `call --output json` for the lists of what a cluster has: joins all pages into one answer. */
import { sentences } from '../../answer/summary.ts';
import { rawOf } from '../../api/lenient.ts';
import type { ToolOutcome } from '../../toolkit/run-tool.ts';

type Structured = Readonly<Record<string, unknown>>;

/** The tools whose lists are bounded by the cluster's size, unlike tasks and logs, which go back as far as anyone pages. */
export const INVENTORY_TOOLS: ReadonlySet<string> = new Set(['list_guests', 'list_node_network', 'list_storage_content']);

/** Worst first. */
const COVERAGES = ['partial', 'unknown', 'complete'];

/**
 * Reads all pages, and merges their rows and gaps. Returns the failed call instead if any page fails, because half a list
 * would pass for the whole.
 *
 * @param readPage must return tables too, and structured answers that no length limit has cut
 */
export async function exportJson(readPage: (cursor: string | undefined) => Promise<ToolOutcome>): Promise<ToolOutcome> {
  const firstOutcome = await readPage(undefined);
  const pagedTable = firstOutcome.tables?.tables.find((table) => table.paged)?.name;
  if (firstOutcome.structured?.['cursor'] === undefined || pagedTable === undefined) return firstOutcome;
  const pages: Structured[] = [firstOutcome.structured];
  for (let cursor = firstOutcome.tables?.cursor; cursor !== undefined; ) {
    const next = await readPage(cursor);
    if (next.structured === undefined) return next;
    pages.push(next.structured);
    cursor = next.tables?.cursor;
  }
  return { ...firstOutcome, structured: mergePages(pages, pagedTable, firstOutcome.tables?.headline) };
}

/** Returns the first page, with the rows, gaps and notes of all pages, and without the two fields about paging. */
function mergePages(pages: readonly Structured[], pagedTable: string, headline: string | undefined): Structured {
  const { cursor: _cursor, shown: _shown, ...firstPage } = pages[0] ?? {};
  const fromAllPages = (key: string): readonly unknown[] => pages.flatMap((page) => page[key] ?? []);
  const notes = pages.flatMap((page) => notesToKeep(page, pagedTable));
  // The headline mentions only the first page's gaps, so later ones need a sentence of their own.
  const hasLaterGaps = gapCount(pages) > gapCount([firstPage]);
  return {
    ...firstPage,
    summary: sentences([headline, hasLaterGaps && "Some data couldn't be read"]),
    [pagedTable]: fromAllPages(pagedTable),
    coverage: COVERAGES.find((coverage) => fromAllPages('coverage').includes(coverage)),
    coverage_why: distinct(fromAllPages('coverage_why')).join('; ') || undefined,
    problems: distinct(fromAllPages('problems')),
    hidden: distinct(fromAllPages('hidden')),
    redacted: fromAllPages('redacted').reduce((sum: number, count) => sum + Number(count), 0),
    notes: distinct(notes),
  };
}

/** Drops the first note of an unfinished page, which says only that it is unfinished. */
function notesToKeep(page: Structured, pagedTable: string): readonly unknown[] {
  const notes = [page['notes'] ?? []].flat();
  const progress = rawOf(rawOf(page['shown'])[pagedTable]);
  const isUnfinished = Boolean(progress['so_far']);
  return isUnfinished ? notes.slice(1) : notes;
}

function gapCount(pages: readonly Structured[]): number {
  return distinct(pages.flatMap(({ problems = [], hidden = [] }) => [problems, hidden].flat())).length;
}

function distinct(items: readonly unknown[]): readonly unknown[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
