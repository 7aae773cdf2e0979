/**
 * Adds the table of findings to the text of `get_cluster_overview`, with as many rows as fit. If 8 of 56 do, a note says:
 *
 *     Note: check_health lists 48 more findings.
 *
 * Only the text is shortened here. The structured data and the graphical view keep their rows.
 */

import { MAX_CELL_CHARS } from '../../answer/text-sections.ts';
import { counted } from '../../answer/units.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { CELL_LIMITS, type FindingRow, type RowContext, textRows } from './finding-rows.ts';
import type { Problems } from './headline.ts';
import { longestThatFits, type Version } from './longest-that-fits.ts';
import { type Overview, overviewOutput } from './overview-output.ts';

/** Maximum length of the text. The least urgent findings are left out to keep it. */
const MAX_CHARS = 3_499;
/** Rows are dropped until this many are left. If the text is still too long, their cells get shorter instead. */
const TOP_ROWS = 8;
/** This many are shown even if the lines about what couldn't be read have used up the room. */
const MIN_ROWS = 3;
/** More than this many never fit. */
const MAX_ROWS = 24;

/** The overview with one possible table of findings. */
type OverviewVersion = Version<typeof overviewOutput>;

export function withFindingsInText(overview: Overview, problems: Problems, context: RowContext, now: number): Overview {
  const fitted = longestThatFits(overview, {
    output: overviewOutput,
    maxChars: MAX_CHARS,
    listVersions: () => tryCellLengths(overview, problems, context),
    now,
  });
  const fittedTable = fitted.sectionsForText?.findings;
  const fittedRows = Array.isArray(fittedTable) ? fittedTable : [];
  // The caller's own limit may be lower still. The renderer then picks from `shorterVersions`, which have fewer of these rows.
  return { ...fitted, shorterVersions: () => dropRowsOneByOne(overview, fittedRows, MIN_ROWS, problems.length) };
}

/** For each cell length, from long to short, starts with all rows and then drops the least urgent. */
function* tryCellLengths(overview: Overview, problems: Problems, context: RowContext): Iterable<OverviewVersion> {
  for (const cellChars of CELL_LIMITS) {
    const rows = textRows(problems.slice(0, MAX_ROWS), context, cellChars);
    yield* dropRowsOneByOne(overview, rows, rowsToKeepAt(cellChars), problems.length);
  }
}

/** Returns how many rows must stay at this cell length. If they don't fit, the cells get shorter instead. */
function rowsToKeepAt(cellChars: number): number {
  const isShortestLength = cellChars === CELL_LIMITS.at(-1);
  if (isShortestLength) return MIN_ROWS;
  // Extra-long cells are worth their room only if they push no row out.
  const isExtraLong = cellChars > MAX_CELL_CHARS;
  return isExtraLong ? Number.POSITIVE_INFINITY : TOP_ROWS;
}

function* dropRowsOneByOne(
  overview: Overview,
  rows: readonly FindingRow[],
  minRows: number,
  problemCount: number,
): Iterable<OverviewVersion> {
  for (let rowCount = rows.length; rowCount >= Math.min(minRows, rows.length); rowCount -= 1) {
    yield versionWithRows(overview, rows.slice(0, rowCount), problemCount - rowCount);
  }
}

function versionWithRows(overview: Overview, rows: readonly FindingRow[], omittedCount: number): OverviewVersion {
  const { sections, notes = [] } = overview;
  return {
    sections,
    sectionsForText: { findings: nonEmpty(rows) },
    omits: omittedCount > 0 ? 'findings' : undefined,
    notes: omittedCount > 0 ? [`check_health lists ${counted(omittedCount, 'more finding')}.`, ...notes] : notes,
  };
}
