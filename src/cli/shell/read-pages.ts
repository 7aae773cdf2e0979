/** Follows an answer's cursor for an export. */
import type { Tables } from '../../answer/render-tables.ts';
import type { ToolOutcome } from '../../toolkit/run-tool.ts';

/** Calls the tool for one page, with its tables. */
export type ReadPage = (cursor: string | undefined) => Promise<ToolOutcome>;

export type ExportedPage = ToolOutcome & { readonly tables: Tables };

/**
 * Returns the first page and those after it. Returns the failed call instead if any page fails, because half a list would pass
 * for the whole.
 *
 * @param isEnough says whether the pages so far will do
 */
export async function readPages(
  first: ExportedPage,
  readPage: ReadPage,
  isEnough: (pages: readonly ExportedPage[]) => boolean = () => false,
): Promise<readonly ExportedPage[] | ToolOutcome> {
  const pages = [first];
  for (let { cursor } = first.tables; cursor !== undefined && !isEnough(pages); ) {
    const { tables, ...next } = await readPage(cursor);
    if (tables === undefined || next.errorKind !== undefined) return { ...next, isError: true };
    pages.push({ ...next, tables });
    cursor = tables.cursor;
  }
  return pages;
}
