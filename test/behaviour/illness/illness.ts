/** Makes one thing go wrong on a cluster. It happens on the wire, so the session, the limiter and the clock all take part. */
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { createRandom } from 'fake-proxmox/world/random.ts';
import { cancelledError } from '../../../src/api/errors.ts';
import type { RawResponse, Sender } from '../../../src/api/http-client.ts';
import { TransportError, timeoutError } from '../../../src/api/transport-error.ts';
import type { Settings } from '../../../src/config/settings.ts';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { createRuntime, type Runtime } from '../../../src/server/runtime.ts';
import { LIMIT_MS } from '../../../src/util/time/limits.ts';
import type { Scene } from './scenes.ts';

/** The requests that an illness hits. A backup server's endpoints begin with `pbs:`, and its datastores count as storages. */
interface Source {
  readonly endpoint?: string;
  readonly node?: string;
  readonly storage?: string;
}

export type Illness =
  /** `off` also shows in the cluster's own lists. */
  | ({ readonly kind: 'fails' | 'is refused' | 'drops' | 'is unreachable' | 'hangs' | 'is off' } & Source)
  /** The requests take this long, and one that is repeated fails. */
  | ({ readonly kind: 'is slow'; readonly ms: number } & Source)
  /** The call's time is over as soon as this many responses have arrived. */
  | { readonly kind: 'deadline'; readonly after: number };

export interface Request extends Source {
  readonly endpoint: string;
  readonly url: string;
}

/** How long a node's proxy waits for a response. */
const PROXY_TIMEOUT_MS = 30_000;

function patternsOf({ endpoints }, prefix: string) {
  const paths = Object.keys(endpoints).sort((a, b) => a.split('{').length - b.split('{').length);
  return paths.map((path) => ({
    endpoint: prefix + path,
    pattern: new RegExp(`^/api2/json${path.replaceAll(/\{(\w+)\}/g, '(?<$1>[^/]+)').replaceAll(/\{.*?\}/g, '[^/]+')}$`),
  }));
}
const PATTERNS = { cluster: patternsOf(pve, ''), backupServer: patternsOf(pbs, 'pbs:') };
const requests = new Map<string, Request>();

function requestTo(isBackupServer: boolean, url: string): Request {
  if (requests.has(url)) return requests.get(url);
  const { pathname, searchParams } = new URL(url);
  const { endpoint, pattern } = PATTERNS[isBackupServer ? 'backupServer' : 'cluster'].find((one) => one.pattern.test(pathname));
  const { node, storage, store } = { ...Object.fromEntries(searchParams), ...pattern.exec(pathname).groups };
  const request = { url, endpoint, node, storage: storage ?? store };
  requests.set(url, request);
  return request;
}

export function hits(illness: Illness | undefined, request: Request): boolean {
  if (illness === undefined || illness.kind === 'deadline') return false;
  return ['endpoint', 'node', 'storage'].every((key) => illness[key] === undefined || illness[key] === request[key]);
}

/** Returns a row of one of the cluster's lists as it reads five minutes after the node or storage went off. */
function rowWhileOff(row, endpoint: string, { node, storage }: Source) {
  const isOnIt = node === undefined ? row.storage === storage : (row.node ?? row.name) === node;
  if (!isOnIt) return row;
  if (endpoint === '/cluster/status') return { ...row, online: 0 };
  if (endpoint === '/nodes/{node}/storage') return { ...row, active: 0, total: 0, used: 0, avail: 0, used_fraction: undefined };
  if (endpoint !== '/cluster/resources') return row;
  const { id, type, vmid, pool, tags, hastate, plugintype, content, shared, sdn, network } = row;
  const kept = { id, type, vmid, pool, tags, hastate, plugintype, content, shared, sdn, network };
  return { ...kept, node: row.node, storage: row.storage, status: type === 'node' ? 'offline' : 'unknown' };
}

function responseWhileOff(response: RawResponse, { endpoint }: Request, source: Source): RawResponse {
  const isList = ['/cluster/resources', '/cluster/status', '/nodes/{node}/storage'].includes(endpoint);
  if (!isList || response.status !== 200) return response;
  const data = JSON.parse(response.body).data.map((row) => rowWhileOff(row, endpoint, source));
  const members = data.filter(({ online }) => online !== undefined);
  const hasMajority = members.filter(({ online }) => online).length > members.length / 2;
  const withQuorum = (row) => (row.quorate && source.node !== undefined ? { ...row, quorate: Number(hasMajority) } : row);
  return { ...response, body: JSON.stringify({ data: data.map(withQuorum) }) };
}

function failure(status: number, reason: string, { endpoint }: Request) {
  return { status, reason, contentType: 'application/json', body: endpoint.startsWith('pbs:') ? reason : '{"data":null}' };
}

export interface Outcome<T> {
  readonly result: T;
  /** The requests that got their usual response, each once, in order. */
  readonly answered: readonly Request[];
  /** How long the work took on the simulated clock. */
  readonly seconds: number;
}

/** Does the work with new sessions, and on a simulated clock of its own. */
export async function during<T>(
  illness: Illness | undefined,
  scene: Scene,
  work: (runtime: Runtime) => Promise<T>,
  { budgetMs = LIMIT_MS.call, settings = scene.settings }: { budgetMs?: number; settings?: Settings } = {},
): Promise<Outcome<T>> {
  const clock = createSimulatedClock(scene.now);
  const answered = new Map<string, Request>();

  async function wait(ms: number, { signal, timeoutMs }): Promise<void> {
    await clock.sleep(Math.min(ms, timeoutMs), signal).catch(() => Promise.reject(cancelledError()));
    if (ms > timeoutMs) throw timeoutError('timeout', timeoutMs);
  }

  /** Returns the response that replaces the usual one, if any. */
  async function symptom(request: Request, limits) {
    if (illness.kind === 'is slow') {
      await wait(illness.ms, limits);
      return answered.has(request.url) && request.node === undefined ? failure(500, 'it broke', request) : undefined;
    }
    if (illness.kind === 'drops') throw new TransportError('lost', 'the connection was lost');
    if (illness.kind === 'is refused') return failure(403, 'Permission check failed', request);
    if (illness.kind === 'fails') return failure(500, 'it broke', request);
    if (illness.kind === 'is unreachable') return failure(595, 'Connection refused', request);
    if (illness.kind === 'hangs') {
      await wait(request.endpoint.startsWith('pbs:') ? Number.POSITIVE_INFINITY : PROXY_TIMEOUT_MS, limits);
      return failure(596, 'Connection timed out', request);
    }
    if (illness.node !== undefined) return failure(595, 'No route to host', request);
    // A node lists a storage that is off as inactive.
    return request.endpoint === '/nodes/{node}/storage'
      ? undefined
      : failure(500, `storage '${illness.storage}' is not online`, request);
  }

  const senderTo = (isBackupServer: boolean): Sender => ({
    async get(url, authorization, limits) {
      const request = requestTo(isBackupServer, url);
      const replaced = hits(illness, request) ? await symptom(request, limits) : undefined;
      if (replaced !== undefined) return { ...replaced, serverTime: clock.now() };
      const usual = await scene.get(isBackupServer, url, authorization);
      if (illness?.kind === 'deadline' && answered.size >= illness.after) await wait(Number.POSITIVE_INFINITY, limits);
      answered.set(url, request);
      if (illness?.kind === 'deadline' && answered.size === illness.after) clock.skip(budgetMs - LIMIT_MS.reserve);
      const response = { ...withTimeMoved(usual, request, clock.now() - scene.now), serverTime: clock.now() };
      return illness?.kind === 'is off' ? responseWhileOff(response, request, illness) : response;
    },
    close: async () => undefined,
  });
  const runtime = createRuntime(settings, clock, ({ help }) => senderTo(help.prefix === 'PBS'));
  const result = await clock.run(work(runtime).finally(runtime.close));
  return { result, answered: [...answered.values()], seconds: (clock.now() - scene.now) / 1000 };
}

/** The cluster stands still, but its clocks, uptimes and heartbeats must go on. */
function withTimeMoved(response, { endpoint }: Request, ms: number) {
  const seconds = Math.round(ms / 1000);
  const times = endpoint.endsWith('/time') ? /(?<="(?:local)?time":)\d+/g : /(?<="(?:uptime|timestamp|last_update)":"?)[1-9]\d*/g;
  return seconds === 0 ? response : { ...response, body: response.body.replace(times, (time) => Number(time) + seconds) };
}

const ENDPOINT_FAILURES = ['fails', 'is refused', 'drops', 'hangs'];
/** In a call with more responses, the deadline passes only after the first of each endpoint. */
const MAX_DEADLINES = 30;

/**
 * Returns the illnesses for a call that usually makes these requests. Each endpoint fails in one way, which the seed chooses.
 * Each node and storage fails in every way, the deadline passes after each response, and everything is slow.
 */
export function illnessesFor(asked: readonly Request[], seed: string): readonly Illness[] {
  const random = createRandom(`${process.env['ILLNESS_SEED'] ?? ''} ${seed}`);
  const each = (key: keyof Source, kindsOf: (name: string) => readonly string[]) =>
    [...new Set(asked.flatMap((request) => request[key] ?? []))]
      .sort()
      .flatMap((name) => kindsOf(name).map((kind) => ({ kind, [key]: name })));
  // A node whose cheapest request hangs isn't responding, so that is among the illnesses of nodes.
  const failuresOf = (endpoint: string) =>
    ENDPOINT_FAILURES.filter((kind) => kind !== 'hangs' || endpoint !== pve.relay.livenessPath);
  const endpoints = asked.map(({ endpoint }) => endpoint);
  const isDeadline = (index: number): boolean => asked.length <= MAX_DEADLINES || endpoints.indexOf(endpoints[index]) === index;
  return [
    ...each('endpoint', (endpoint) => [random.pick(failuresOf(endpoint))]),
    ...each('node', () => ['is unreachable', 'hangs', 'is off']),
    ...each('storage', () => ['fails', 'hangs', 'is off']),
    ...asked.flatMap((_, index) => (isDeadline(index) ? { kind: 'deadline', after: index + 1 } : [])),
    { kind: 'is slow', ms: 2500 },
    { kind: 'is slow', ms: 6500 },
  ];
}

/** Returns a name such as `node pve1 hangs` or `deadline 12`. An endpoint fails in only one way, so its path is enough. */
export function nameOf({ kind, endpoint, node, storage, after, ms }: Illness): string {
  if (kind === 'deadline') return `deadline ${after}`;
  if (kind === 'is slow') return `requests take ${ms} ms`;
  return endpoint ?? (node === undefined ? `storage ${storage} ${kind}` : `node ${node} ${kind}`);
}

/** The checks that report a failed read itself. */
const ABOUT_FAILED_READS = [CHECK.dataUnreadable, CHECK.nodePartHangs, CHECK.pbsUnreadable];
/** A datastore that fails keeps its jobs from starting. */
const ABOUT_DATASTORES = [CHECK.datastoreUnusable, CHECK.pbsJobCannotStart];
/** The checks that report what is off, and that HA has lost a place to recover guests to. */
const ABOUT_NODE_THAT_IS_OFF = [CHECK.nodeOffline, CHECK.noQuorum, CHECK.haCannotRecoverGuest];
const ABOUT_STORAGE_THAT_IS_OFF = [CHECK.storageUnreachable, CHECK.haCannotRecoverGuest];

/** Whether a check reports the illness itself. */
export function isAboutFailure(check: string, { kind, node, endpoint }: Illness): boolean {
  if (ABOUT_DATASTORES.includes(check))
    return node === undefined && (endpoint === undefined || /^pbs:\/admin\/(?:datastore|gc)/.test(endpoint));
  if (check === CHECK.storageNotAnswering && endpoint === '/nodes/{node}/storage') return kind === 'hangs';
  const aboutWhatIsOff = node === undefined ? ABOUT_STORAGE_THAT_IS_OFF : ABOUT_NODE_THAT_IS_OFF;
  return ABOUT_FAILED_READS.includes(check) || (kind === 'is off' && aboutWhatIsOff.includes(check));
}
