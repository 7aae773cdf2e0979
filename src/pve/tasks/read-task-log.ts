import { isOutOfTime } from '../../api/call.ts';
import { intOf, listOf, textOf } from '../../api/lenient.ts';
import type { LogLine } from '../../logs/log-excerpt.ts';
import { cleanText, repairMojibake } from '../../redact/plain-text.ts';
import { scrubFreeText } from '../../redact/text/scrub-text.ts';
import type { Call } from '../api/call.ts';

/** Maximum number of lines per request. */
const PAGE = 5_000;
/** Maximum number of lines to search, counting back from the end of the log. */
const MAX_SEARCHED = 20_000;

export type { LogLine };

/** A part of a task's log. */
export interface TaskLog {
  readonly lines: readonly LogLine[];
  /** Total number of lines in the log. */
  readonly total: number;
  /** True if the log file no longer exists. Nodes delete old logs. */
  readonly gone: boolean;
}

/**
 * Reads the last lines of a task's log. The API paginates from the oldest line, so the total is needed first.
 *
 * Source: GET /nodes/{node}/tasks/{upid}/log (one request, two for a long log).
 */
export async function readTaskLogTail(call: Call, node: string, upid: string, count: number): Promise<TaskLog> {
  const first = await readPage(call, node, upid, 0, count);
  if (first.total <= first.lines.length) return first;
  return readPage(call, node, upid, Math.max(0, first.total - count), count);
}

export function readTaskLogHead(call: Call, node: string, upid: string, count: number): Promise<TaskLog> {
  return readPage(call, node, upid, 0, count);
}

/** Reads about `most` lines from the start. If time runs out on a later page, the log is long, and its node isn't silent. */
export async function readTaskLogUpTo(call: Call, node: string, upid: string, most: number): Promise<TaskLog> {
  const first = await readPage(call, node, upid, 0, PAGE);
  const lines = [...first.lines];
  try {
    for (let start = lines.length; start < Math.min(first.total, most); start += PAGE)
      lines.push(...(await readPage(call, node, upid, start, PAGE)).lines);
  } catch (thrown) {
    if (!isOutOfTime(call)) throw thrown;
  }
  return { ...first, lines };
}

/** The lines to search: the whole log, or its last `most` lines if it is more than a page longer. */
export async function readTaskLogForSearch(call: Call, node: string, upid: string, most = MAX_SEARCHED): Promise<TaskLog> {
  const first = await readPage(call, node, upid, 0, PAGE);
  if (first.total <= first.lines.length) return first;
  const from = Math.max(first.lines.length, first.total - most);
  const lines = first.total - most > first.lines.length ? [] : [...first.lines];
  for (let start = from; start < first.total && call.remaining() > 0; start += PAGE) {
    lines.push(...(await readPage(call, node, upid, start, PAGE)).lines);
  }
  return { lines, total: first.total, gone: false };
}

async function readPage(call: Call, node: string, upid: string, start: number, limit: number): Promise<TaskLog> {
  const response = await call.get('/nodes/{node}/tasks/{upid}/log', { node, upid }, { start, limit });
  return parseTaskLog(response.data, response.total, start);
}

/** Parses a page of a log. If the file is missing, the API returns an error message as the only line. */
function parseTaskLog(data: unknown, total: number | undefined, start: number): TaskLog {
  const lines = listOf(data, 'the task log').map((row, index) => ({
    n: intOf(row['n']) ?? start + index + 1,
    text: shownLine(textOf(row['t']) ?? ''),
  }));
  const [only] = lines;
  if (lines.length === 1 && only !== undefined && /^unable to open file - /.test(only.text))
    return { lines: [], total: 0, gone: true };
  if (lines.length === 1 && only?.text === 'no content') return { lines: [], total: 0, gone: false };
  return { lines, total: total ?? start + lines.length, gone: false };
}

/** Lines arrive redacted. Cleaning turns tabs and line breaks into spaces, which can bring a label and its secret together. */
function shownLine(line: string): string {
  const cleaned = cleanText(repairMojibake(line));
  return cleaned === line ? line : scrubFreeText(cleaned).text;
}
