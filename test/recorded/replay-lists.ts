import { z } from 'zod';
import type { EndpointFacts } from '../contract/api/facts.ts';
import { type QueryValues, type Recording, type RecordingSet, rowsOf } from './recording-set.ts';

export interface ReplayRequest {
  /** Decoded path below `/api2/json`. */
  readonly path: string;
  readonly query: QueryValues;
  readonly template: string;
  readonly params: Readonly<Record<string, string>>;
  readonly facts: EndpointFacts;
}

/**
 * Lists a node's tasks, newest first. By default it returns finished tasks, 50 per page. `total` counts all matches and is omitted
 * if nothing matches. A running task's result counts as `unknown`, so it matches `errors=1` and any `statusfilter` that includes
 * `unknown`.
 */
export function nodeTasks(set: RecordingSet, { path, query }: ReplayRequest): Recording | undefined {
  const everything = set.find(path, { limit: '500', source: 'all' });
  const rows = rowsOf(everything);
  if (!everything || !rows) return undefined;
  const source = query.source ?? 'archive';
  const wantedResults = query.statusfilter?.split(/[,;\s]+/);
  const matches = rows.filter((row) => {
    const running = row.status === 'RUNNING';
    const start = Number(row.starttime);
    return (
      (source === 'all' || (source === 'active') === running) &&
      (query.errors !== '1' || row.status !== 'OK') &&
      (wantedResults === undefined || wantedResults.includes(running ? 'unknown' : taskResult(String(row.status)))) &&
      (query.vmid === undefined || row.id === query.vmid) &&
      (query.typefilter === undefined || row.type === query.typefilter) &&
      (query.userfilter === undefined || String(row.user).toLowerCase().includes(query.userfilter.toLowerCase())) &&
      (query.since === undefined || start >= Number(query.since)) &&
      (query.until === undefined || start <= Number(query.until))
    );
  });
  const first = Number(query.start ?? 0);
  const page = matches.slice(first, first + Number(query.limit ?? 50));
  return { ...everything, body: { data: page, ...(matches.length > 0 ? { total: matches.length } : {}) } };
}

/**
 * Derives a task's status from the node's task list. If the token can't see any tasks, returns the 403 that was recorded for the
 * `noacl` token.
 */
export function taskStatus(set: RecordingSet, { path, query, params }: ReplayRequest): Recording | undefined {
  const list = set.find(`/nodes/${params.node}/tasks`, { limit: '500', source: 'all' });
  const rows = rowsOf(list);
  if (list === undefined || rows === undefined) return undefined;
  const row = rows.find(({ upid }) => upid === params.upid);
  if (row === undefined) {
    if (rows.length > 0) return undefined;
    const message = `Permission check failed (/nodes/${params.node}, Sys.Audit)`;
    return { path, params: query, status: 403, reason: message, body: { data: null, message: `${message}\n` } };
  }
  const { status, endtime, saved, ...task } = row;
  const state = status === 'RUNNING' ? { status: 'running' } : { status: 'stopped', exitstatus: status };
  return { ...list, path, params: query, body: { data: { ...task, ...state } } };
}

function taskResult(status: string): string {
  if (status === 'OK') return 'ok';
  if (status === 'unexpected status') return 'unknown';
  return /^WARNINGS: \d+$/.test(status) ? 'warning' : 'error';
}

export const LogBody = z.object({ data: z.array(z.object({ n: z.number(), t: z.string() })), total: z.number() });

/**
 * Slices a log page (50 lines by default) from the longest recording, or returns undefined if the recording is too short. For a
 * missing or empty log, the API returns the same single line on every page.
 */
export function logPage(set: RecordingSet, { path, query }: ReplayRequest): Recording | undefined {
  if (!only(query, ['start', 'limit']) || query.limit === '0') return undefined;
  const recorded = set.find(path, { limit: '5000' }) ?? set.find(path);
  const log = LogBody.safeParse(recorded?.body);
  if (!recorded || !log.success) return undefined;
  const { data, total } = log.data;
  const only1 = data.length === 1 ? data[0]?.t : undefined;
  if (only1 === 'no content' || only1?.startsWith('unable to open file')) return recorded;
  const first = Number(query.start ?? 0);
  const end = Math.min(first + Number(query.limit ?? 50), total);
  if (end > data.length) return undefined;
  return { ...recorded, body: { data: data.slice(first, end), total } };
}

/** Filtering by `vmid` keeps that guest's volumes, plus all `import` and `snippets` files. */
export function storageContent(set: RecordingSet, { path, query, params }: ReplayRequest): Recording | undefined {
  const whole = set.find(path);
  const narrowed = filtered(whole, (row) => {
    const wanted = query.content === undefined || row.content === query.content;
    const noGuest = row.content === 'import' || row.content === 'snippets';
    return wanted && (query.vmid === undefined || (row.vmid === undefined ? noGuest : String(row.vmid) === query.vmid));
  });
  // An error such as `not online`, `disabled` or `does not exist` applies to every request for the storage.
  return narrowed ?? (whole && whole.status !== 200 ? whole : disabledStorage(set, path, params.storage));
}

/**
 * Returns the error for a storage that is disabled in the configuration. In the API, this takes precedence over any other error.
 */
function disabledStorage(set: RecordingSet, path: string, storage = ''): Recording | undefined {
  const configured = rowsOf(set.find('/storage'))?.find((row) => row.storage === storage);
  if (Number(configured?.disable ?? 0) !== 1) return undefined;
  const message = `storage '${storage}' is disabled`;
  return { path, params: {}, status: 500, reason: message, body: { data: null, message: `${message}\n` } };
}

/** Filtering by `content` also excludes disabled storages. `format` and `target` aren't supported, because they change the rows. */
export function nodeStorages(set: RecordingSet, { path, query }: ReplayRequest): Recording | undefined {
  if (!only(query, ['content', 'enabled', 'storage'])) return undefined;
  const contents = query.content?.split(/[,;\s]+/);
  return filtered(set.find(path), (row) => {
    const offered = String(row.content).split(',');
    const enabled = Number(row.enabled ?? 0) === 1;
    return (
      (query.storage === undefined || row.storage === query.storage) &&
      (query.enabled !== '1' || enabled) &&
      (contents === undefined || (enabled && contents.some((content) => offered.includes(content))))
    );
  });
}

/** Derives a guest's prune preview from the one recorded for the whole storage. A recorded error is returned unchanged. */
export function prunePreview(set: RecordingSet, { path, query, params }: ReplayRequest): Recording | undefined {
  const paths = [path, ...nodesSharing(set, params).map((node) => path.replace(`/${params.node}/`, `/${node}/`))];
  const whole = paths.map((each) => set.find(each, pick(query, ['prune-backups']))).find((found) => found !== undefined);
  const narrowed = filtered(
    whole,
    (row) =>
      (query.vmid === undefined || String(row.vmid) === query.vmid) && (query.type === undefined || row.type === query.type),
  );
  // A backup server fails when asked for a group that doesn't exist.
  const isBackupServer = rowsOf(whole)?.some(({ volid }) => /:backup\/(?:vm|ct)\//.test(String(volid)));
  if (isBackupServer && query.vmid !== undefined && query.type !== undefined && rowsOf(narrowed)?.length === 0) {
    const reason = 'error pruning backups - check log';
    return { path, params: query, status: 500, reason, body: { data: null, message: `${reason}\n` } };
  }
  if (narrowed || (whole && whole.status !== 200)) return narrowed ?? whole;
  const plain = set.find(path);
  return messageOf(plain)?.includes('does not support backups') ? plain : undefined;
}

/** A shared storage has the same content on all nodes that reach it. */
function nodesSharing(set: RecordingSet, { node, storage }: ReplayRequest['params']): unknown[] {
  const rows = rowsOf(set.find('/cluster/resources')) ?? [];
  const nodes = rows
    .filter((row) => row.storage === storage && row.shared === 1 && row.status === 'available')
    .map((row) => row.node);
  return nodes.includes(node) ? nodes : [];
}

export const only = (query: QueryValues, names: readonly string[]): boolean =>
  Object.keys(query).every((name) => names.includes(name));

export function filtered(
  recording: Recording | undefined,
  keep: (row: Record<string, unknown>) => boolean,
): Recording | undefined {
  return mapRows(recording, (rows) => rows.filter(keep));
}

export function mapRows(
  recording: Recording | undefined,
  change: (rows: Record<string, unknown>[]) => Record<string, unknown>[],
): Recording | undefined {
  const rows = rowsOf(recording);
  const body = z.looseObject({}).safeParse(recording?.body);
  return recording && rows && body.success ? { ...recording, body: { ...body.data, data: change(rows) } } : undefined;
}

const ErrorBody = z.object({ message: z.string() });

export function messageOf(recording: Recording | undefined): string | undefined {
  const parsed = ErrorBody.safeParse(recording?.body);
  return parsed.success ? parsed.data.message : undefined;
}

export const pick = (query: QueryValues, names: readonly string[]): QueryValues =>
  Object.fromEntries(Object.entries(query).filter(([name]) => names.includes(name)));
