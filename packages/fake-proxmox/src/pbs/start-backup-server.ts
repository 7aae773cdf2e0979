/** A simulated Proxmox Backup Server that holds a demo cluster's backups, over HTTPS or in-process. */
import { createServer } from 'node:https';
import { setImmediate } from 'node:timers/promises';
import type { ReadAnswer, Wait } from '../in-process.ts';
import { openNodeListener } from '../node-listener.ts';
import { createSimulatedClock, type SimulatedClock } from '../simulated-clock.ts';
import { createServerIdentity } from '../tls.ts';
import type { DemoToken } from '../types.ts';
import type { DemoWorld } from '../world/types.ts';
import { createServerWorld } from './create-world.ts';
import { type IncomingRequest, respond, type ServerReply } from './respond.ts';
import type { ServerOptions, ServerRole, ServerWorld } from './types.ts';

interface BackupServerData {
  readonly world: ServerWorld;
  token(role: ServerRole): DemoToken;
  /** All requests, oldest first; the target is below `/api2/json`. */
  readonly requests: { readonly method: string; readonly target: string; readonly status: number }[];
  /** While it is off, connections are refused. */
  setPower(power: 'on' | 'off'): void;
}

export interface LocalBackupServer extends BackupServerData {
  /** Resolves to undefined if the response takes longer than the timeout. */
  get(target: string, authorization: string, wait: Wait): Promise<ReadAnswer | 'refused' | undefined>;
}

export interface DemoBackupServer extends BackupServerData {
  /** `https://127.0.0.1:port` */
  readonly url: string;
  readonly ca: string;
  /** SHA-256 of its certificate, `AA:BB:...`. */
  readonly fingerprint: string;
  close(): Promise<void>;
}

interface Cluster {
  readonly world: DemoWorld;
  /** In epoch milliseconds. */
  now(): number;
  /** That of an in-process cluster. */
  readonly clock?: SimulatedClock;
}

function load(
  cluster: Cluster,
  options: ServerOptions,
): Omit<BackupServerData, 'setPower'> & { answer(request: IncomingRequest): ServerReply } {
  const world = createServerWorld(cluster.world, options);
  const requests: BackupServerData['requests'] = [];
  return {
    world,
    requests,
    token: (role) => world.tokens[role],
    answer(request) {
      const reply = respond(world, request, Math.floor(cluster.now() / 1000), options);
      requests.push({ method: request.method, target: request.target.replace('/api2/json', ''), status: reply.status });
      return reply;
    },
  };
}

export function createLocalBackupServer(cluster: Cluster, options: ServerOptions = {}): LocalBackupServer {
  const { answer, ...data } = load(cluster, options);
  const { clock = createSimulatedClock(cluster.now()) } = cluster;
  let isOn = true;
  return {
    ...data,
    setPower(power) {
      isOn = power === 'on';
    },
    async get(target, authorization, { timeoutMs, signal }) {
      await setImmediate(undefined, { signal });
      if (!isOn) return 'refused';
      const { delayMs, ...reply } = answer({ method: 'GET', target, authorization });
      if (delayMs > 0) await clock.sleep(Math.min(delayMs, timeoutMs), signal);
      return delayMs >= timeoutMs ? undefined : { ...reply, reason: '', date: cluster.now() };
    },
  };
}

/** Resolves once the server is listening on 127.0.0.1; by default on a free port. */
export async function startBackupServer(
  cluster: Cluster,
  options: ServerOptions & { readonly port?: number } = {},
): Promise<DemoBackupServer> {
  const { answer, ...data } = load(cluster, options);
  const { ca, fingerprint, cert, key } = await createServerIdentity(data.world.node, 'Proxmox Backup Server');
  const server = createServer({ cert, key, keepAliveTimeout: 70_000 }, ({ method = '', url = '', headers }, response) => {
    const { status, contentType, body, delayMs } = answer({ method, target: url, authorization: headers.authorization });
    const send = (): void => {
      const date = new Date(cluster.now()).toUTCString();
      response.writeHead(status, { date, ...(contentType === '' ? {} : { 'content-type': contentType }) }).end(body);
    };
    if (delayMs === 0) send();
    else if (Number.isFinite(delayMs)) setTimeout(send, delayMs).unref();
  });
  const listener = await openNodeListener(options.port ?? 0, (socket) => server.emit('connection', socket));
  return {
    ...data,
    url: `https://127.0.0.1:${listener.port}`,
    ca,
    fingerprint,
    setPower: (power) => listener.set(power === 'on' ? undefined : 'stopped'),
    close: listener.close,
  };
}
