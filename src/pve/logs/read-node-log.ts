/** Reads the logs other than the journal: those of Ceph, of the firewall and of the cluster. */

import { lineOf } from '../../answer/shown-text.ts';
import { isoTime } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { byText, intOf, listOf, numberOf, textOf, timeOf } from '../../api/lenient.ts';
import { capGaps, hiddenGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import { PRIORITIES } from '../../logs/journal-entry.ts';
import type { Call } from '../api/call.ts';
import { userIdOf } from '../api/user-ids.ts';
import type { Guest } from '../inventory/inventory.ts';

/** Maximum number of lines that a search reads, newest first. */
export const MAX_SEARCHED = 5_000;
const MAX_LINE_CHARS = 500;
/** The cluster log is a ring of 128 KiB. With so many entries, it may have dropped older ones. */
const FULL_CLUSTER_LOG_ENTRIES = 500;

/** What to read from a log. Times are seconds since the epoch. */
export interface LogQuery {
  readonly node: string;
  /** Maximum number of lines to return from the end of the log. */
  readonly lines: number;
  readonly since: number | undefined;
  readonly until: number | undefined;
}

/** Lines of a log, newest first, with recognisable secrets redacted. */
export interface LogPart {
  readonly lines: readonly string[];
  /** The total number of lines in the time range, if known. */
  readonly total: number | undefined;
  /** Start of the time range that was read, if there is one. */
  readonly since: number | undefined;
}

/**
 * Reads the tail of the Ceph log from a monitor node.
 *
 * Source: GET /nodes/{node}/ceph/log (Sys.Syslog on the node; at most two requests).
 */
export async function readCephLog(call: Call, { node, lines }: LogQuery): Promise<LogPart> {
  const part = await readTail((start, limit) => call.get('/nodes/{node}/ceph/log', { node }, { start, limit }), lines);
  return { ...part, since: undefined };
}

/**
 * Reads the tail of a guest's firewall log.
 *
 * Source: GET /nodes/{node}/{qemu|lxc}/{vmid}/firewall/log (VM.Console on the guest; at most two requests).
 */
export async function readGuestFirewallLog(
  call: Call,
  { vmid, type }: Pick<Guest, 'vmid' | 'type'>,
  { node, lines, since, until }: LogQuery,
): Promise<LogPart> {
  const where = { node, vmid };
  const part = await readTail(
    (start, limit) => call.get(`/nodes/{node}/${type}/{vmid}/firewall/log`, where, { since, until, start, limit }),
    lines,
  );
  return { ...part, since };
}

/**
 * Reads the tail of a node's firewall log.
 *
 * Source: GET /nodes/{node}/firewall/log (Sys.Syslog on the node; at most two requests).
 */
export async function readFirewallLog(call: Call, query: LogQuery): Promise<LogPart> {
  const { node, since, until } = query;
  const part = await readTail(
    (start, limit) => call.get('/nodes/{node}/firewall/log', { node }, { since, until, start, limit }),
    query.lines,
  );
  return { ...part, since };
}

export type Page = (start: number, limit: number) => Promise<{ readonly data: unknown; readonly total: number | undefined }>;

/** Reads the tail of a log, newest line first. The API pages from the oldest line, so a long log takes a second request. */
export async function readTail(page: Page, lines: number): Promise<Pick<LogPart, 'lines' | 'total'>> {
  const first = await page(0, lines);
  const total = first.total ?? 0;
  const newest = total > lines ? await page(total - lines, lines) : first;
  const parsed = parseLogPage(newest.data);
  return { lines: [...parsed].reverse().map(cleanLine), total: parsed.length === 0 ? 0 : Math.max(total, parsed.length) };
}

/** Parses `{n, t}` rows into lines, oldest first. Drops the placeholder line that the API returns for an empty log. */
export function parseLogPage(data: unknown): readonly string[] {
  const lines = [...listOf(data, 'log lines')]
    .sort((a, b) => (intOf(a['n']) ?? 0) - (intOf(b['n']) ?? 0))
    .flatMap((row) => textOf(row['t']) ?? []);
  const [firstLine] = lines;
  return lines.length === 1 && firstLine !== undefined && /^(?:no content$|unable to open file - )/.test(firstLine) ? [] : lines;
}

export interface ClusterLogQuery extends Omit<LogQuery, 'node'> {
  /** Filters the entries by node. */
  readonly node: string | undefined;
}

/**
 * Reads the latest cluster log entries (logins, tasks, changes).
 *
 * Source: GET /cluster/log (the caller's entries, or all entries with Sys.Syslog on /).
 */
export async function readClusterLog(
  call: Call,
  query: ClusterLogQuery,
): Promise<{ readonly part: LogPart; readonly gaps: Gaps }> {
  const isFiltered = query.node !== undefined || query.since !== undefined || query.until !== undefined;
  const max = isFiltered ? MAX_SEARCHED : query.lines;
  const [response, gaps] = await Promise.all([call.get('/cluster/log', {}, { max }), clusterLogCoverage(call)]);
  const entries = parseClusterLog(response.data);
  const oldest = entries.at(-1)?.time ?? 0;
  const earliestWanted = query.since ?? query.until;
  const hasDropped = entries.length >= FULL_CLUSTER_LOG_ENTRIES && earliestWanted !== undefined && oldest > earliestWanted;
  const lines = entries
    .filter(
      (entry) =>
        (query.node === undefined || entry.node === query.node) &&
        (query.since === undefined || (entry.time ?? 0) >= query.since) &&
        (query.until === undefined || (entry.time ?? 0) <= query.until),
    )
    .map((entry) => entry.line);
  return {
    part: {
      lines: lines.slice(0, query.lines),
      total: isFiltered || lines.length < max ? lines.length : undefined,
      since: query.since,
    },
    gaps: mergeGaps(gaps, capGaps(hasDropped, 'older log entries', `the cluster log only goes back to ${isoTime(oldest)}`)),
  };
}

/** Without Sys.Syslog on /, the API silently returns only the token's own entries. */
export async function clusterLogCoverage(call: Call): Promise<Gaps> {
  const hasSyslog = await attempt({}, () => call.rights.has('Sys.Syslog', '/'));
  if (hasSyslog.data !== false) return mergeGaps(hasSyslog);
  const hidden = [{ what: "other users' cluster log entries", privilege: 'Sys.Syslog', path: '/' }];
  return hiddenGaps(hidden);
}

export interface ClusterLogEntry {
  /** In seconds since the epoch. */
  readonly time: number | undefined;
  readonly node: string | undefined;
  readonly user: string | undefined;
  /** The program that logged the entry. */
  readonly tag: string | undefined;
  /** Syslog priority: 3 is an error, 4 a warning, 6 information. */
  readonly priority: number | undefined;
  /** The whole message. Shortening could remove the words in its middle which show that its end must be withheld. */
  readonly message: string;
  /** The entry formatted as a single line. */
  readonly line: string;
}

/** Parses a `/cluster/log` response, newest entry first. */
export function parseClusterLog(data: unknown): readonly ClusterLogEntry[] {
  return listOf(data, 'the cluster log')
    .flatMap((row) => {
      const message = textOf(row['msg']);
      if (message === undefined) return [];
      const time = timeOf(row['time']);
      const node = textOf(row['node']);
      const user = userIdOf(row['user']);
      const tag = textOf(row['tag']);
      const priority = intOf(row['pri']);
      const priorityName = priority === undefined ? undefined : PRIORITIES[priority];
      const head = [time === undefined ? undefined : isoTime(time), node, user, tag]
        .filter((part) => part !== undefined)
        .join(' ');
      const line = priorityName === undefined ? `${head}: ${message}` : `${head} [${priorityName}]: ${message}`;
      const uid = numberOf(row['uid']) ?? 0;
      return [{ time, node, user, tag, priority, message: lineOf(message), uid, line: cleanLine(line) }];
    })
    .sort((a, b) => (b.time ?? 0) - (a.time ?? 0) || b.uid - a.uid || byText(a.line, b.line));
}

export function cleanLine(line: string): string {
  return shortenError(lineOf(line), MAX_LINE_CHARS);
}
