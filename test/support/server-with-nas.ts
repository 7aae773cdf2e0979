/** A simulated backup server whose datastores can hang, and processes that read it. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLocalBackupServer, type LocalBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { Manner, ServerDatastore, ServerRole } from 'fake-proxmox/pbs/types.ts';
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { assert } from 'vitest';
import { createCallContext } from '../../src/api/call.ts';
import { createConnection } from '../../src/api/connection.ts';
import { createSession, type Session } from '../../src/api/session.ts';
import type { ConnectionSettings } from '../../src/config/settings.ts';
import { backupServersOf, type ServerCall } from '../../src/pbs/api/call.ts';
import { pbs } from '../../src/pbs/api/product.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { type Data, dataOf, findingsIn, WHOLE } from '../recorded/pbs/answers.ts';
import { inProcess } from './in-process.ts';
import { toolNamed } from './tool-named.ts';

type Answer = Awaited<ReturnType<LocalBackupServer['get']>>;

const demo = await createLocalCluster({ frozenClock: true });
export const NAMESPACES = '/admin/datastore/{store}/namespace';
export const GROUPS = '/admin/datastore/{store}/groups';
export const SECONDS = Math.floor(demo.now() / 1000);
/** Longer than a probe lasts, and than the first pause. */
export const LATER_MS = 20_000;

/** The demo's server with its healthy datastores `main` and `second`, and `nas1` and `nas2` on one mount. */
export function serverWithNas() {
  const clock = createSimulatedClock(demo.now());
  const server = createLocalBackupServer({ ...demo, clock });
  const { world } = server;
  const snapshots = [{ time: SECONDS - 3_600, size: 1e9, archives: ['drive-scsi0.img.fidx'], cryptMode: 'none' as const }];
  const groups = ['100', '101'].map((id) => ({ type: 'vm' as const, id, owner: 'pve@pbs!nas', snapshots }));
  const onNas = (name: string): ServerDatastore => ({
    name,
    namespaces: new Map([
      ['', []],
      ['site', groups],
    ]),
    total: 1e12,
    used: 1e9,
    growthPerDay: 0,
    gc: { schedule: 'daily', last: serverTask('garbage_collection', name, SECONDS - 3_600) },
  });
  const nas = [onNas('nas1'), onNas('nas2')] as const;
  world.datastores.push(...nas);
  // They would only make each answer slower.
  for (const list of [world.tasks, world.jobs]) list.length = 0;
  const hooks = {
    before: (_target: string): unknown => undefined,
    /** Stands for a reverse proxy. */
    after: (_target: string, answer: Answer): Answer => answer,
  };
  const stateFolder = join(mkdtempSync(join(tmpdir(), 'state-')), 'mcp-proxmox');

  /** Like a new process: it shares only the state folder. */
  function newProcess(changes: Partial<ConnectionSettings> = {}) {
    const settings = {
      name: 'pbs',
      urls: ['https://pbs.demo.example:8007'],
      tls: { verify: true, fingerprints: [] },
      timeoutMs: 10_000,
      stateFolder,
      ...changes,
    };
    const open = inProcess({
      async get(target, authorization, { signal }) {
        await hooks.before(target);
        return hooks.after(target, await server.get(target, authorization, { signal, timeoutMs: 5 }));
      },
    });
    const connection = createConnection(pbs, settings, clock, open);
    const sessionOf = (role: ServerRole = 'auditor'): Session =>
      createSession(connection, server.token(role).id, server.token(role).secret);
    return Object.assign(sessionOf, { exit: () => connection.close() });
  }

  const hang = (manner: Manner = {}, stores: readonly ServerDatastore[] = nas): void => {
    for (const store of stores) Object.assign(store, { trouble: 'hangs', manner });
  };
  /** The mount dies just as the server gets the first such request. */
  const hangAt = (part: string, manner?: Manner): void => {
    hooks.before = (target) => target.includes(part) && hang(manner);
  };
  const sendRaw = (target: string) => {
    const { id, secret } = server.token('auditor');
    return server.get(`/api2/json${target}`, `PBSAPIToken=${id}:${secret}`, {
      timeoutMs: 5,
      signal: new AbortController().signal,
    });
  };
  return {
    ...server,
    nas,
    clock,
    hooks,
    stateFolder,
    newProcess,
    newSession: (role?: ServerRole) => newProcess()(role),
    hang,
    hangAt,
    sendRaw,
  };
}

export async function ask(session: Session, tool = 'get_backup_server', args: object = {}): Promise<Data> {
  return dataOf(await runTool(toolNamed(tool), args, session, WHOLE));
}

export function readerOn(session: Session, signal?: AbortSignal, budgetMs?: number): ServerCall {
  const [call] = backupServersOf(createCallContext([session], { signal, budgetMs }));
  assert(call);
  return call;
}

export const silenceIn = (data: Data): readonly string[] =>
  [...findingsIn(data).keys()].filter((key) => /^PBS-(?:D01|H05)/.test(key)).sort();
export const statesIn = ({ datastores }: Data) =>
  Object.fromEntries(datastores.map(({ datastore, state }) => [datastore, state]));
export const BOTH_SILENT = ['PBS-D01 nas1', 'PBS-D01 nas2'];
