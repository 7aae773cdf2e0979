/** Words what standard output lacks, for standard error. A filter such as grep drops the answer's own lines about that. */

import type { ToolOutcome } from '../../toolkit/run-tool.ts';

const ONE_PAGE_OF_JSON = 'this is only one page of the answer; its "cursor" or "next" leads to the rest';
const ONE_PAGE_OF_ROWS = 'this is only one page, and more rows follow; --output csv writes them all';
const SOME_FINDINGS = 'there are more findings than the text shows; --output csv --table findings writes them all';
const PARTS_CUT = 'some of the answer was cut to fit; its last line has the call that shows more';
const INCOMPLETE = 'some data is missing';
const PART_OF_LOG = 'this may be only a part of the log; --lines shows more';

type Arguments = Readonly<Record<string, unknown>>;

export function wantsAllRows(args: Arguments): boolean {
  return !Number(args['limit']) && args['cursor'] === undefined;
}

/** Returns the lines for an answer as JSON, or as text in a pipe. A part that the arguments asked for needs none. */
export function describeMissingParts(outcome: ToolOutcome, args: Arguments, isPiped: boolean): readonly string[] {
  if (outcome.structured !== undefined) return describeMissingJson(outcome, args);
  return isPiped ? [...describeCutText(outcome, args), ...describeGaps(outcome)] : [];
}

/**
 * Limit: if only a value was cut from the JSON of tasks or a log, standard error says nothing. `next` has the call that shows it.
 */
function describeMissingJson(outcome: ToolOutcome, args: Arguments): readonly string[] {
  if (args['cursor'] !== undefined) return [];
  if (!wantsAllRows(args)) return outcome.cut === 'rows' ? [ONE_PAGE_OF_JSON] : [];
  const { cursor, shown } = outcome.structured ?? {};
  if (cursor !== undefined || shown !== undefined) return [ONE_PAGE_OF_JSON];
  return describeCutLog(outcome, args);
}

function describeCutText(outcome: ToolOutcome, args: Arguments): readonly string[] {
  if (outcome.cut === 'rows') return [ONE_PAGE_OF_ROWS];
  if (outcome.omits === 'findings') return [SOME_FINDINGS];
  return outcome.cut === undefined ? describeCutLog(outcome, args) : [PARTS_CUT];
}

function describeCutLog({ omits }: ToolOutcome, args: Arguments): readonly string[] {
  return omits === 'log lines' && args['lines'] === undefined ? [PART_OF_LOG] : [];
}

/** The answer itself names the data, and an agent reads both streams, so this doesn't repeat it. */
function describeGaps({ unexpectedGaps = [] }: ToolOutcome): readonly string[] {
  return unexpectedGaps.length === 0 ? [] : [INCOMPLETE];
}
