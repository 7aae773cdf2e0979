import { z } from 'zod';
import { objectOf, type Recording, type RecordingSet } from './recording-set.ts';
import { LogBody, only, type ReplayRequest } from './replay-lists.ts';

// "office" has its whole journal recorded as a response. All of its lines are from the winter of 2026, in the time of Berlin.

const timeOfLine = (line: string): number => Date.parse(`${line.slice(0, 6)} 2026 ${line.slice(7, 15)} +0100`) / 1000;

function wholeJournal(set: RecordingSet, node = ''): string[] | undefined {
  if (!set.role.startsWith('office-')) return undefined;
  const log = LogBody.safeParse(set.find(`/nodes/${node}/syslog`, { limit: '5000' })?.body);
  return log.success ? log.data.data.map(({ t }) => t) : undefined;
}

/** The recordings of the lab have only the end of a journal, in UTC. */
function journalEnd(set: RecordingSet, path: string): string[] | undefined {
  const body = z.object({ data: z.array(z.string()) }).safeParse(set.find(path, { lastentries: '500' })?.body);
  return body.success ? body.data.data.slice(1, -1) : undefined;
}

/** The last lines before a time or a cursor. They are always text, because no structured entries were recorded. */
export function journalWindow(set: RecordingSet, { path, query, params }: ReplayRequest): Recording | undefined {
  const whole = wholeJournal(set, params.node);
  const lines = whole ?? journalEnd(set, path);
  if (!lines || !only(query, ['lastentries', 'until', 'endcursor', 'structured'])) return undefined;
  const times = lines.map((line) => timeOfLine(line) + (whole ? 0 : 3_600));
  const cursor = (at: number): string => `s=1;i=${at.toString(16)};b=1;t=${((times[at] ?? 0) * 1e6).toString(16)}`;
  const atCursor = /;i=(\w+)/.exec(query.endcursor ?? '')?.[1];
  const until = Number(query.until ?? Number.POSITIVE_INFINITY);
  const end = atCursor === undefined ? times.findLastIndex((time) => time < until) + 1 : Number.parseInt(atCursor, 16);
  const start = end - Number(query.lastentries);
  if (start < 0 && !whole) return undefined;
  const first = Math.max(start, 0);
  const data = [cursor(first), ...lines.slice(first, end), cursor(Math.min(end, lines.length - 1))];
  return { path, params: query, status: 200, reason: 'OK', body: { data } };
}

/** A node's status names its version. */
export function nodeVersion(set: RecordingSet, { path, params }: ReplayRequest): Recording | undefined {
  const version = String(objectOf(set.find(`/nodes/${params.node}/status`))?.['pveversion']).split('/')[1];
  return version === undefined ? undefined : { path, params: {}, status: 200, reason: 'OK', body: { data: { version } } };
}
