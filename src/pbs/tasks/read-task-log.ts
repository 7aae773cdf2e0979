import { toApiError } from '../../api/errors.ts';
import { fanOut } from '../../api/fan-out.ts';
import { intOf, rowsOf, textOf } from '../../api/lenient.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { excerptText, type LogLine } from '../../logs/log-excerpt.ts';
import { unique } from '../../util/collections/unique.ts';
import type { ServerCall } from '../api/call.ts';
import { reasonsIn, taskExcerpt } from './reasons.ts';

export interface TaskLog {
  /** The lines, without their time stamps. */
  readonly lines: readonly LogLine[];
  readonly total: number;
  /** When the last line was written, in seconds since the epoch. */
  readonly lastWritten: number | undefined;
}

/** Only this many lines at the beginning and the end of a log are searched for reasons. */
const SEARCHED_LINES = { head: 3_000, tail: 1_000 };

const TIME_PREFIX = /^(\d{4}-\d\d-\d\dT[\d:+Z-]+): /;

async function readLogLines(call: ServerCall, upid: string, start: number, limit: number): Promise<TaskLog> {
  const { data, total } = await call.get('/nodes/localhost/tasks/{upid}/log', { upid }, { start, limit });
  const raw = rowsOf(data).map((row, index) => ({ n: intOf(row['n']) ?? start + index, text: textOf(row['t']) ?? '' }));
  const lines = raw.map(({ n, text }) => ({ n, text: text.replace(TIME_PREFIX, '') }));
  const lastWrittenMs = Date.parse(raw.flatMap(({ text }) => TIME_PREFIX.exec(text)?.[1] ?? []).at(-1) ?? '');
  return {
    lines,
    total: total ?? lines.at(-1)?.n ?? 0,
    lastWritten: Number.isNaN(lastWrittenMs) ? undefined : lastWrittenMs / 1000,
  };
}

/** Reads the lines of a log that are worth searching. Returns undefined if the server no longer has the log. */
export async function readLog(call: ServerCall, upid: string): Promise<TaskLog | undefined> {
  try {
    const head = await readLogLines(call, upid, 1, SEARCHED_LINES.head);
    if (head.total <= SEARCHED_LINES.head) return head;
    const tail = await readLogLines(
      call,
      upid,
      Math.max(SEARCHED_LINES.head, head.total - SEARCHED_LINES.tail) + 1,
      SEARCHED_LINES.tail,
    );
    return { lines: [...head.lines, ...tail.lines], total: head.total, lastWritten: tail.lastWritten };
  } catch (thrown) {
    if (toApiError(thrown).kind === 'not-found') return undefined;
    throw thrown;
  }
}

/** Reads the logs of some tasks, by task id. A log that is gone is left out. */
export async function readLogs(call: ServerCall, upids: readonly string[]): Promise<Reading<ReadonlyMap<string, TaskLog>>> {
  const { results, gaps } = await fanOut(
    call,
    unique(upids),
    () => ({}),
    (upid) => readLog(call, upid),
  );
  return withGaps(new Map(results.flatMap(({ item, data }) => (data === undefined ? [] : [[item, data] as const]))), gaps);
}

export function reasonsOf({ lines }: TaskLog): readonly string[] {
  return reasonsIn(lines.map(({ text }) => text));
}

/** Reads what the logs of some tasks say went wrong, by task id. */
export async function readReasons(
  call: ServerCall,
  upids: readonly string[],
): Promise<Reading<ReadonlyMap<string, readonly string[]>>> {
  const { data, ...gaps } = await readLogs(call, upids);
  return withGaps(new Map([...data].map(([upid, log]) => [upid, reasonsOf(log)])), gaps);
}

/** Reads the lines of a task's log that matter, as the text of a section, unless the settings forbid excerpts. */
export async function readExcerpt(call: ServerCall, upid: string): Promise<Reading<string | undefined>> {
  const { data, ...gaps } = await readLogs(call, call.logExcerpts ? [upid] : []);
  const [log] = data.values();
  return withGaps(log && excerptText(taskExcerpt(log.lines)), gaps);
}
