import { isOutOfTime } from '../../api/call.ts';
import { intOf, listOf, textOf } from '../../api/lenient.ts';
import type { LogLine } from '../../logs/log-excerpt.ts';
import { cleanText, repairMojibake } from '../../redact/plain-text.ts';
import { scrubFreeText } from '../../redact/text/scrub-text.ts';
import type { Call } from '../api/call.ts';

/** Maximum number of lines per request. */
const PAGE_LINES = 5_000;
/** Maximum number of lines to search, counting back from the end of the log. */
const MAX_SEARCHED_LINES = 20_000;
/**
 * The tasks that can log a VM's notes: a change of settings, and a migration from another cluster. Their logs are read from the
 * start, because only the first line of the notes shows what the others are.
 */
const LOGS_NOTES = /:(?:qmconfig|qmtunnel):/;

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
  const firstPage = await readPage(call, node, upid, 0, LOGS_NOTES.test(upid) ? Math.max(count, PAGE_LINES) : count);
  if (firstPage.total <= firstPage.lines.length) return { ...firstPage, lines: firstPage.lines.slice(-count) };
  return readPage(call, node, upid, Math.max(0, firstPage.total - count), count);
}

export function readTaskLogHead(call: Call, node: string, upid: string, count: number): Promise<TaskLog> {
  return readPage(call, node, upid, 0, count);
}

/**
 * Reads whole pages from the start until `maxLines` is reached. If time runs out after the first page, returns the lines so
 * far without an error, because the node did respond.
 */
export async function readTaskLogUpTo(call: Call, node: string, upid: string, maxLines: number): Promise<TaskLog> {
  const firstPage = await readPage(call, node, upid, 0, PAGE_LINES);
  const lines = [...firstPage.lines];
  try {
    for (let start = lines.length; start < Math.min(firstPage.total, maxLines); start += PAGE_LINES)
      lines.push(...(await readPage(call, node, upid, start, PAGE_LINES)).lines);
  } catch (thrown) {
    if (!isOutOfTime(call)) throw thrown;
  }
  return { ...firstPage, lines };
}

/** Reads the whole log, or only its last `MAX_SEARCHED_LINES` if it exceeds that by more than a page. */
export async function readTaskLogForSearch(call: Call, node: string, upid: string): Promise<TaskLog> {
  const firstPage = await readPage(call, node, upid, 0, PAGE_LINES);
  if (firstPage.total <= firstPage.lines.length) return firstPage;
  const tailStart = firstPage.total - MAX_SEARCHED_LINES;
  const skipsLines = tailStart > firstPage.lines.length;
  // Keep the first page only if the rest follows it directly.
  const lines = skipsLines ? [] : [...firstPage.lines];
  const from = skipsLines ? tailStart : firstPage.lines.length;
  for (let start = from; start < firstPage.total && call.remaining() > 0; start += PAGE_LINES) {
    lines.push(...(await readPage(call, node, upid, start, PAGE_LINES)).lines);
  }
  return { lines, total: firstPage.total, gone: false };
}

async function readPage(call: Call, node: string, upid: string, start: number, limit: number): Promise<TaskLog> {
  const response = await call.get('/nodes/{node}/tasks/{upid}/log', { node, upid }, { start, limit });
  return parseTaskLog(response.data, response.total, start);
}

/** Parses a page of a log. If the file is missing, the API returns an error message as the only line. */
function parseTaskLog(data: unknown, total: number | undefined, start: number): TaskLog {
  const lines = listOf(data, 'the task log').map((row, index) => ({
    n: intOf(row['n']) ?? start + index + 1,
    text: cleanLine(textOf(row['t']) ?? ''),
  }));
  const [firstLine] = lines;
  if (lines.length === 1 && firstLine !== undefined && /^unable to open file - /.test(firstLine.text))
    return { lines: [], total: 0, gone: true };
  if (lines.length === 1 && firstLine?.text === 'no content') return { lines: [], total: 0, gone: false };
  return { lines, total: total ?? start + lines.length, gone: false };
}

/**
 * Cleans a line, and redacts it again if that changed it: turning tabs and line breaks into spaces can bring a label and its
 * secret together.
 */
function cleanLine(line: string): string {
  const cleaned = cleanText(repairMojibake(line));
  return cleaned === line ? line : scrubFreeText(cleaned).text;
}
