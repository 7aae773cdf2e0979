import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { parseTarget, segmentsOf } from 'fake-proxmox/request-target.ts';
import { createServerIdentity } from 'fake-proxmox/tls.ts';
import type { LoggedRequest } from 'fake-proxmox/types.ts';
import { endpointsOf, matchTemplate, parameterProblems } from '../contract/api/facts.ts';
import { ALL_ROLES, clusterOf, loadRecordings, type QueryValues, type RecordedRole } from './recording-set.ts';
import { replay } from './replay.ts';

/** An HTTPS server that replays the recorded responses of a real Proxmox API. */
export interface ReplayServer {
  /** In the form `https://127.0.0.1:port`. */
  readonly url: string;
  /** PEM of the certificate authority that signed the server's certificate. */
  readonly ca: string;
  /** SHA-256 of the server's certificate, `AA:BB:...`. */
  readonly fingerprint: string;
  token(role: RecordedRole): RecordedToken;
  /** All requests, oldest first, whatever the method. */
  readonly requests: LoggedRequest[];
  /** Requests that had no recording (`GET /nodes/pve1/x?y=1 as readonly`). Tests should expect this to be empty. */
  readonly missing: string[];
  close(): Promise<void>;
}

interface RecordedToken {
  /** In the form `user@realm!name`. */
  readonly id: string;
  readonly secret: string;
}

export interface ReplayOptions {
  /** The delay on failed authentication, in milliseconds. The real API waits 3000 ms. */
  readonly authDelayMs?: number;
  /** The cluster's clock, in epoch milliseconds. Defaults to the system clock. */
  readonly now?: () => number;
  /** Whether the prune preview is refused, as an updated cluster does for an auditor. Asked at each request. */
  readonly refusesPreview?: () => boolean;
}

export const TOKENS: Readonly<Record<RecordedRole, RecordedToken>> = {
  full: { id: 'root@pam!full', secret: '11111111-1111-4111-8111-111111111111' },
  readonly: { id: 'mcp@pve!readonly', secret: '22222222-2222-4222-8222-222222222222' },
  noacl: { id: 'mcp@pve!noacl', secret: '33333333-3333-4333-8333-333333333333' },
  admin: { id: 'root@pam!admin', secret: 'a1a1a1a1-0001-4a01-8a01-a1a1a1a1a101' },
  audit: { id: 'watch@pve!audit', secret: 'a1a1a1a1-0002-4a02-8a02-a1a1a1a1a102' },
  saver: { id: 'saver@pve!two', secret: 'a1a1a1a1-0007-4a07-8a07-a1a1a1a1a107' },
  'office-admin': { id: 'root@pam!admin', secret: 'b2b2b2b2-0001-4b01-8b01-b2b2b2b2b201' },
  'office-audit': { id: 'monitor@pve!audit', secret: 'b2b2b2b2-0002-4b02-8b02-b2b2b2b2b202' },
  'office-pool': { id: 'tyilmaz@pve!pool', secret: 'b2b2b2b2-0003-4b03-8b03-b2b2b2b2b203' },
  'office-two': { id: 'brueckner@pve!two', secret: 'b2b2b2b2-0004-4b04-8b04-b2b2b2b2b204' },
  shed: { id: 'mcp@pve!assistant', secret: 'c3c3c3c3-0001-4c01-8c01-c3c3c3c3c301' },
  garage: { id: 'mcp@pve!assistant', secret: 'c3c3c3c3-0002-4c02-8c02-c3c3c3c3c302' },
  barn: { id: 'mcp@pve!assistant', secret: 'c3c3c3c3-0003-4c03-8c03-c3c3c3c3c303' },
  'barn-healthy': { id: 'mcp@pve!assistant', secret: 'c3c3c3c3-0004-4c04-8c04-c3c3c3c3c304' },
  mill: { id: 'mcp@pve!assistant', secret: 'c3c3c3c3-0005-4c05-8c05-c3c3c3c3c305' },
  'mill-healthy': { id: 'mcp@pve!assistant', secret: 'c3c3c3c3-0006-4c06-8c06-c3c3c3c3c306' },
};

interface Answer {
  readonly status: number;
  readonly reason: string;
  /** Undefined for responses without a body, such as 401 and 595, which also have no Content-Length or Content-Type. */
  readonly body: string | undefined;
  /** True if the body is JSON. HTTP-layer errors are sent as plain text without a Content-Type. */
  readonly json?: boolean;
}

/** Starts the replay server on a free loopback port. */
export async function startReplayServer({
  authDelayMs = 30,
  now = Date.now,
  refusesPreview,
}: ReplayOptions = {}): Promise<ReplayServer> {
  const identity = await createServerIdentity('pve1');
  const requests: LoggedRequest[] = [];
  const missing: string[] = [];

  const server = createServer({ cert: identity.cert, key: identity.key, minVersion: 'TLSv1.2' }, (request, response) => {
    const at = Date.now();
    request.resume();
    const { path: rawPath, query } = parseTarget(request.url ?? '/');
    const path = `/${segmentsOf(rawPath.replace(/^\/+api2\/+json(?=\/|$)/, '')).join('/')}`;
    const values = Object.fromEntries(
      [...query].map(([name, value]) => [name, typeof value === 'string' ? value : value.join(',')]),
    );
    const role = roleOf(request);
    const method = request.method ?? 'GET';
    const answer = (): Answer => {
      if (!HANDLED_METHODS.has(method)) return plainText(501, `method '${method}' not available`, method === 'HEAD');
      if (role instanceof Error) return { status: 401, reason: role.message, body: undefined };
      if (!/^\/+api2\/+json(?:\/|$)/.test(rawPath)) return notRecorded(`${method} ${rawPath}`);
      if (method !== 'GET') return notRecorded(`${method} ${path}`);
      if (hasBody(request)) return plainText(501, "Unexpected content for method 'GET'");
      const repeated = [...query].filter(([, value]) => typeof value !== 'string').map(([name]) => name);
      if (repeated.length > 0) return refused(Object.fromEntries(repeated.map((name) => [name, 'given more than once'])));
      return answerGet(role, path, values, refusesPreview?.()) ?? notRecorded(`GET ${path}${queryText(values)} as ${role}`);
    };
    const notRecorded = (what: string): Answer => {
      missing.push(what);
      // A status from 595 up would pass for an outage, and keep later requests from being sent.
      return message(500, `not recorded: ${what}`);
    };
    const picked = answer();
    const token = role instanceof Error ? undefined : TOKENS[role].id;
    requests.push({ at, node: 'pve1', method, path, query: values, token, status: picked.status });
    if (picked.status === 401) setTimeout(() => send(response, picked, now()), authDelayMs);
    else send(response, picked, now());
  });
  // Like the real API: at most 100 requests per connection, and idle connections are closed after five seconds.
  server.maxRequestsPerSocket = 100;
  server.keepAliveTimeout = 5_000;

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, '127.0.0.1', () => resolve());
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the replay server listens on no port');

  return {
    url: `https://127.0.0.1:${address.port}`,
    ca: identity.ca,
    fingerprint: identity.fingerprint,
    token: (role) => TOKENS[role],
    requests,
    missing,
    close: () =>
      new Promise((resolve, reject) => {
        server.close((error) => (error ? reject(error) : resolve()));
        server.closeAllConnections();
      }),
  };
}

/** The API returns 501 for any other method. */
const HANDLED_METHODS = new Set(['GET', 'POST', 'PUT', 'DELETE']);

/** Returns undefined if the request wasn't recorded. */
export function answerGet(role: RecordedRole, path: string, query: QueryValues, refusesPreview = false): Answer | undefined {
  const storage = /\/storage\/([^/]+)\/prunebackups$/.exec(path)?.[1];
  if (refusesPreview && storage !== undefined) {
    const privilege = query.vmid === undefined ? 'Datastore.Allocate' : 'Datastore.AllocateSpace';
    return message(403, `Permission check failed (/storage/${storage}, ${privilege})`);
  }
  const set = loadRecordings(role);
  const exact = set.find(path, query);
  if (exact && refusesPreview && role === 'mill' && path === '/cluster/resources')
    return fromRecording({ ...exact, body: withArchivesWritten(exact.body) });
  if (exact) return fromRecording(exact);
  const { release } = clusterOf(role);
  const matched = matchTemplate(release, path);
  const facts = matched && endpointsOf(release).get(matched.template);
  if (!matched || !facts) return message(501, `Method 'GET ${path}' not implemented`, '');
  const problems = parameterProblems(facts, matched.template, query, matched.params);
  if (problems.length > 0) return refused(Object.fromEntries(problems.map(({ param, problem }) => [param, problem])));
  const found = replay(set, { path, query, template: matched.template, params: matched.params, facts });
  return found && fromRecording(found);
}

/** The mill's archives were sparse files, so `nas` reports 40 MiB in use. Real ones would take 250 GiB, as their logs say. */
export function withArchivesWritten(resources) {
  return { ...resources, data: resources.data.map((row) => (row.storage === 'nas' ? { ...row, disk: 250 * 2 ** 30 } : row)) };
}

function fromRecording({ status, reason, body }: { status: number; reason: string; body: unknown }): Answer {
  if (typeof body === 'string') return { status, reason, body, json: true };
  return { status, reason, body: body === null ? undefined : JSON.stringify(body), json: true };
}

/**
 * Builds an API error. The HTTP reason phrase is the message's first line, and the body has the full text, usually ending in a
 * newline.
 */
function message(status: number, text: string, end = '\n'): Answer {
  return { status, reason: text.split('\n')[0] ?? '', body: JSON.stringify({ data: null, message: text + end }), json: true };
}

function refused(errors: Readonly<Record<string, string>>): Answer {
  const text = 'Parameter verification failed.';
  return { status: 400, reason: text, body: JSON.stringify({ data: null, errors, message: `${text}\n` }), json: true };
}

function plainText(status: number, text: string, headersOnly = false): Answer {
  return { status, reason: text, body: headersOnly ? undefined : text };
}

/** Returns the role for the request's token, or an error with the reason for the 401. */
function roleOf({ headers }: IncomingMessage): RecordedRole | Error {
  // A ticket cookie takes precedence over the token, and all recorded tickets have expired.
  if (/(?:^|;\s*)PVEAuthCookie=/.test(headers.cookie ?? '')) return new Error('Authentication failed!');
  const given = /^PVEAPIToken[= ](.*)$/.exec(headers.authorization ?? '')?.[1];
  if (given === undefined) return new Error('No ticket');
  return ALL_ROLES.find((role) => given === `${TOKENS[role].id}=${TOKENS[role].secret}`) ?? new Error('Authentication failed!');
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}

function queryText(query: QueryValues): string {
  const pairs = Object.entries(query).map(([name, value]) => `${name}=${value}`);
  return pairs.length === 0 ? '' : `?${pairs.join('&')}`;
}

function send(response: ServerResponse, { status, reason, body, json }: Answer, at: number): void {
  const date = new Date(at).toUTCString();
  response.setHeader('Cache-Control', 'max-age=0');
  response.setHeader('Pragma', 'no-cache');
  response.setHeader('Server', 'pve-api-daemon/3.0');
  response.setHeader('Date', date);
  response.setHeader('Expires', date);
  // Any error closes the connection.
  if (status !== 200) response.setHeader('Connection', 'close');
  if (body === undefined) {
    // With neither chunked encoding nor a Content-Length, the (empty) response ends when the connection closes.
    response.useChunkedEncodingByDefault = false;
  } else {
    response.setHeader('Content-Length', Buffer.byteLength(body));
    if (json) response.setHeader('Content-Type', 'application/json;charset=UTF-8');
  }
  // Send UTF-8 bytes, as the API does. Node.js expects one character per byte here and rejects control characters.
  response.writeHead(
    status,
    Buffer.from(reason, 'utf8')
      .toString('latin1')
      .replaceAll(/[\0-\x1f\x7f]/g, ' '),
  );
  response.end(body);
}
