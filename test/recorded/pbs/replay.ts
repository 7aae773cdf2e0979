/**
 * Replays a real Proxmox Backup Server 4.2.0, whose company, names and secrets are made up. `responses.jsonl` holds each distinct
 * unfiltered response once, with the tokens that got it; filters and paging are applied here. Planted secrets start with `FAKE-`.
 */
import { readFileSync } from 'node:fs';
import { createCallContext } from '../../../src/api/call.ts';
import { createConnection } from '../../../src/api/connection.ts';
import type { OpenSender } from '../../../src/api/http-client.ts';
import { createSession, type Session } from '../../../src/api/session.ts';
import type { HealthSettings } from '../../../src/config/settings.ts';
import { backupServersOf, type ServerCall } from '../../../src/pbs/api/call.ts';
import { pbs } from '../../../src/pbs/api/product.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { clockShowing } from '../../support/clocks.ts';
import type { Harness } from '../../support/harness.ts';
import { toolNamed } from '../../support/tool-named.ts';

/** The time of the recording, in seconds since the epoch. */
export const PBS_AT = 1_798_224_693;
const PBS_FINGERPRINT = 'FE:88:70:E1:C8:5E:E6:7F:73:E6:1B:F2:B4:BC:E9:21:46:CD:AC:54:58:88:CA:4C:0E:54:6C:8C:F0:54:79:3F';

export const PBS_TOKENS = {
  admin: 'admin@pbs!all', // Admin on /
  auditplus: 'auditplus@pbs!mcp', // Audit, RemoteAudit and TapeAudit on /
  audit: 'audit@pbs!mcp', // Audit on /
  masked: 'masked@pbs!mcp', // Audit on /, but NoAccess on /datastore/main/lab
  dsaudit: 'dsaudit@pbs!mcp', // DatastoreAudit on /datastore
  nsaudit: 'nsaudit@pbs!mcp', // DatastoreAudit on /datastore/main/office
  backup: 'pve-office@pbs!backup', // DatastoreBackup on /datastore/main/office
  live: 'pve-live@pbs!backup', // DatastorePowerUser on /datastore/main
  noacl: 'audit@pbs!noacl', // the user has Audit, the token nothing
  nouser: 'nobody@pbs!mcp', // the token has Audit, the user nothing
  expired: 'audit@pbs!expired',
  disabled: 'audit@pbs!disabled',
} as const;
export type PbsToken = keyof typeof PBS_TOKENS;

/** For routes that weren't recorded with a token: another token with the same rights there. */
const LIKE: Partial<Record<PbsToken, PbsToken>> = {
  admin: 'audit',
  auditplus: 'audit',
  masked: 'audit',
  live: 'backup',
  nouser: 'noacl',
};
const SEES_TASKS: readonly PbsToken[] = ['admin', 'auditplus', 'audit', 'masked'];
const TASKS = '/nodes/localhost/tasks';

// biome-ignore lint/suspicious/noExplicitAny: tests read and change the recorded JSON freely
type Json = any;
export interface Reply {
  readonly status?: number;
  readonly error?: string;
  readonly data?: Json;
  readonly total?: number;
}

const RECORDED: readonly (Reply & { path: string; tokens: string[] })[] = readFileSync(
  new URL('responses.jsonl', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line));

/** Returns an unfiltered response, such as that for `/admin/datastore/main/groups?ns=office`. */
export function recorded(token: PbsToken, path: string): Reply | undefined {
  const like = LIKE[token];
  return RECORDED.find((row) => row.path === path && row.tokens.includes(token)) ?? (like && recorded(like, path));
}

function reply(token: PbsToken, path: string, query: URLSearchParams): Reply {
  if (token === 'expired' || token === 'disabled') return { status: 401, error: 'authentication failed' };
  if (path.startsWith(TASKS)) return taskReply(token, path, query);
  // Every namespace that doesn't exist gets the response that was recorded for one.
  if (query.get('ns')?.includes('mcp-proxmox-probe')) return recorded('audit', '/admin/datastore/main/snapshots?ns=nosuch') ?? {};
  if (path.endsWith('/active-operations')) return { data: { read: 0, write: 0 } };
  if (path === '/ping') return { data: { pong: true } };
  const found = recorded(token, query.has('ns') ? `${path}?ns=${query.get('ns')}` : path);
  if (found === undefined) throw new Error(`not recorded: ${path}?${query}`);
  if (!Array.isArray(found.data)) return found;
  const rows = found.data.filter((row) =>
    ['backup-type', 'backup-id', 'store'].every((key) => !query.has(key) || row[key] === query.get(key)),
  );
  return {
    data: path === '/admin/sync' && !query.has('sync-direction') ? rows.filter((row) => row['sync-direction'] !== 'push') : rows,
  };
}

function taskReply(token: PbsToken, path: string, query: URLSearchParams): Reply {
  const visible = recorded('audit', TASKS)?.data.filter(
    (task: Json) => SEES_TASKS.includes(token) || task.user === PBS_TOKENS[token],
  );
  const limit = Number(query.get('limit') ?? 50) || Number.POSITIVE_INFINITY;
  if (path === TASKS) {
    const rows = visible.filter((task: Json) => matches(task, query)).slice(0, limit);
    return { data: rows, total: rows.length + Number(rows.length === limit) };
  }
  const task = visible.find(({ upid }: Json) => path.startsWith(`${TASKS}/${upid}/`));
  if (task === undefined && !SEES_TASKS.includes(token)) return { status: 400, error: 'task access not allowed' };
  const found = recorded('audit', path);
  if (path.endsWith('/status'))
    return (
      found ?? {
        data:
          task !== undefined && task.status === undefined
            ? { status: 'running' }
            : { status: 'stopped', exitstatus: task?.status ?? 'unknown' },
      }
    );
  // Only some tasks' logs were recorded. The others get the error for a log that was rotated away.
  if (found === undefined) return { status: 400, error: 'No such file or directory (os error 2)' };
  const from = Math.max(0, Number(query.get('start') ?? 0) - 1);
  return {
    data: found.data.map((t: string, index: number) => ({ n: index + 1, t })).slice(from, from + limit),
    total: found.data.length,
  };
}

function matches(task: Json, query: URLSearchParams): boolean {
  const store = task.worker_id?.split(':')[task.worker_type === 'syncjob' ? 2 : 0];
  return (
    task.starttime >= Number(query.get('since') ?? 0) &&
    task.starttime <= Number(query.get('until') ?? task.starttime) &&
    task.worker_type.includes(query.get('typefilter') ?? '') &&
    store === (query.get('store') ?? store) &&
    (query.get('errors') !== '1' || task.status !== 'OK') &&
    (query.get('running') !== '1' || task.status === undefined)
  );
}

export interface RecordedServerOptions {
  /** Its name in the settings; `pbs` by default. */
  readonly name?: string;
  readonly url?: string;
  /** In epoch milliseconds; the time of the recording by default. */
  readonly now?: () => number;
  readonly health?: HealthSettings;
  /** Returns another reply for a request, or throws a `TransportError`. It gets a copy of the recorded reply. */
  readonly change?: (path: string, reply: Reply, query: URLSearchParams) => Reply | undefined;
}

export interface RecordedServer extends Pick<Harness, 'call'> {
  /** Pass it to `runTool` beside a cluster's session. It needs no closing. */
  readonly session: Session;
  /** Decoded paths with their queries, oldest first. */
  readonly requests: readonly string[];
  /** Starts a call for a reader. */
  reader(): ServerCall;
}

/** The recorded server's address. */
export const PBS_CONNECTION = {
  name: 'pbs',
  urls: ['https://pbs1.example.test:8007'],
  tls: { verify: true, fingerprints: [PBS_FINGERPRINT] },
  timeoutMs: 10_000,
};

/** Returns the response to a URL, without its time. */
export function respondAs(token: PbsToken, url: string, change?: RecordedServerOptions['change']) {
  const { pathname, searchParams } = new URL(url);
  const path = decodeURIComponent(pathname).replace('/api2/json', '');
  const usual = reply(token, path, searchParams);
  const { status = 200, error, data, total } = change?.(path, structuredClone(usual), searchParams) ?? usual;
  return { status, reason: '', contentType: 'application/json', body: error ?? JSON.stringify({ data, total }) };
}

export function openRecordedServer(token: PbsToken = 'auditplus', options: RecordedServerOptions = {}): RecordedServer {
  const { name = 'pbs', url = PBS_CONNECTION.urls[0], now = () => PBS_AT * 1000, health, change } = options;
  const requests: string[] = [];
  const open: OpenSender = () => ({
    async get(target) {
      const { pathname, search } = new URL(target);
      requests.push(decodeURIComponent(pathname + search).replace('/api2/json', ''));
      return { ...respondAs(token, target, change), serverTime: now() };
    },
    close: async () => undefined,
  });
  const settings = { ...PBS_CONNECTION, name, urls: [url] };
  const session = createSession(
    createConnection(pbs, settings, clockShowing(now), open),
    PBS_TOKENS[token],
    '00000000-0000-4000-8000-000000000001',
    health && { health },
  );
  return {
    session,
    requests,
    call: (tool, args = {}, more = {}) => runTool(toolNamed(tool), args, session, { form: 'text', maxChars: 10_000, ...more }),
    reader() {
      const [call] = backupServersOf(createCallContext([session]));
      if (call === undefined) throw new Error('the session is not for a backup server');
      return call;
    },
  };
}
