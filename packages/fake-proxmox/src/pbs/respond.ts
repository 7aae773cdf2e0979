/** Answers a request the way Proxmox Backup Server does: errors are plain text, and nearly all have status 400. */
import { unescape as decodeLeniently } from 'node:querystring';
import { datastoreRoutes } from './datastore-routes.ts';
import { Hang, releaseThreads } from './hanging.ts';
import { jobRoutes } from './job-routes.ts';
import { nodeRoutes } from './node-routes.ts';
import { privilegesAt } from './rights.ts';
import { isAtLeast, ServerError, type ServerOptions, type ServerWorld } from './types.ts';

const ROUTES = Object.entries({ ...datastoreRoutes, ...jobRoutes, ...nodeRoutes }).map(([template, route]) => ({
  ...route,
  pattern: new RegExp(`^/api2/json${template.replace(/\{(\w+)\}/g, '(?<$1>[^/]+)')}/?$`),
}));

/** A server has one worker thread per core. */
const WORKERS = 2;

export interface ServerReply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
  /** Infinite if the request hangs. */
  readonly delayMs: number;
}

export interface IncomingRequest {
  readonly method: string;
  /** Such as `/api2/json/version`, still encoded. */
  readonly target: string;
  readonly authorization: string | undefined;
}

/** @param now in epoch seconds */
export function respond(world: ServerWorld, request: IncomingRequest, now: number, options: ServerOptions): ServerReply {
  const { authDelayMs = 3_000, latencyMs = 0, snapshotMs = 0 } = options;
  const reply = { status: 200, contentType: 'application/json;charset=UTF-8', delayMs: latencyMs };
  const never = { ...reply, body: '', delayMs: Number.POSITIVE_INFINITY };
  const [path = ''] = request.target.split('?');
  releaseThreads(world);
  if (world.blockedWorkers >= WORKERS) return never;
  if (path === '/api2/json/ping') return { ...reply, body: JSON.stringify({ data: { pong: true } }) };
  const identity = authenticate(world, request.authorization);
  if (identity === undefined) return { status: 401, contentType: '', body: 'authentication failed', delayMs: authDelayMs };
  try {
    const body = handle(world, request, identity, now);
    const listed = path.endsWith('/snapshots') && Array.isArray(body.data) ? body.data.length : 0;
    const slowMs = world.datastores.find(({ name }) => path.includes(`/admin/datastore/${name}/`))?.delayMs ?? 0;
    return { ...reply, body: JSON.stringify(body), delayMs: latencyMs + slowMs + listed * snapshotMs };
  } catch (thrown) {
    if (thrown instanceof Hang) {
      // The server never cancels a request, so the worker stays blocked after the client has gone.
      if (thrown.thread === 'worker') world.blockedWorkers += 1;
      return never;
    }
    if (thrown instanceof ServerError) return { ...reply, status: thrown.status, body: thrown.message };
    throw thrown;
  }
}

/** The secret follows a colon; the `=` of Proxmox VE is refused. */
function authenticate({ tokens }: ServerWorld, header: string | undefined): string | undefined {
  const given = /^PBSAPIToken[= ](.+)$/.exec(header ?? '')?.[1];
  return Object.values(tokens).find(({ id, secret }) => given === `${id}:${secret}`)?.id;
}

function handle(
  world: ServerWorld,
  { method, target }: IncomingRequest,
  identity: string,
  now: number,
): { readonly data: unknown } {
  const [path = '', search] = target.split('?');
  const route = ROUTES.find(({ pattern, since = '3.1' }) => method === 'GET' && pattern.test(path) && isAtLeast(world, since));
  if (route === undefined) throw new ServerError(404, `Path '${path}' not found.`);
  const values: Record<string, string> = {};
  const invalid = (key: string, why: string): ServerError =>
    new ServerError(400, `parameter verification failed - '${key}': ${why}.`);
  for (const [key, value] of new URLSearchParams(search)) {
    const since = Object.entries(route.query ?? {}).find(([known]) => known === key)?.[1];
    if (since === undefined || !isAtLeast(world, since)) throw invalid(key, 'schema does not allow additional properties');
    if (Object.hasOwn(values, key)) throw invalid(key, 'duplicate parameter');
    if (key === 'ns' && !/^(?:\w[\w.-]*(?:\/\w[\w.-]*){0,7})?$/.test(value))
      throw invalid(key, 'value does not match the regex pattern');
    values[key] = value;
  }
  for (const [key, value] of Object.entries(route.pattern.exec(path)?.groups ?? {})) values[key] = decodeLeniently(value);
  const may = (at: string, ...anyOf: string[]): boolean =>
    anyOf.some((privilege) => privilegesAt(world, identity, at).has(privilege));
  if (route.audit !== undefined && !may(route.audit, 'Sys.Audit')) throw new ServerError(403, 'permission check failed');
  return route.handle({ world, values, identity, now, may });
}
