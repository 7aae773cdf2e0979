/** The clusters that the sweeps make ill. Each is asked only once for each URL, so it stands still. */
import type { RawResponse } from '../../../src/api/http-client.ts';
import type { Settings } from '../../../src/config/settings.ts';
import { Secret } from '../../../src/redact/secret.ts';
import { backupServerCalls, broadCalls, type Calls } from '../../recorded/answer-calls.ts';
import { openRecording } from '../../recorded/open-recording.ts';
import { PBS_CONNECTION, PBS_TOKENS, respondAs } from '../../recorded/pbs/replay.ts';
import { clusterOf, type RecordedRole } from '../../recorded/recording-set.ts';
import { answerGet } from '../../recorded/replay-server.ts';
import { representatives, someCalls } from '../../support/combinations.ts';
import { coveredTools, examplesFor, examplesOf } from '../../support/examples.ts';
import { type HarnessOptions, openHarness } from '../../support/harness.ts';
import { inProcess } from '../../support/in-process.ts';

export interface Scene {
  readonly settings: Settings;
  /** In epoch milliseconds. */
  readonly now: number;
  /** One call for each of a tool's modes. */
  readonly calls: Calls;
  /** Further calls, which are swept only if they reach another endpoint. */
  readonly moreCalls?: Calls;
  get(isBackupServer: boolean, url: string, authorization: string): Promise<Omit<RawResponse, 'serverTime'>>;
}

function standingStill(scene: Scene): Scene {
  const responses = new Map<string, ReturnType<Scene['get']>>();
  function get(isBackupServer: boolean, url: string, authorization: string) {
    const response = responses.get(url) ?? scene.get(isBackupServer, url, authorization);
    responses.set(url, response);
    return response;
  }
  return { ...scene, get };
}

/** Keeps one call for each set of parameters, and for each list of sections or columns. */
function onePerMode(calls: Calls): Calls {
  // These parameters make the same requests as others do. A report is the deep check.
  const readsItsOwn = ({ ignored, name, deep }) => !ignored && !name && !deep;
  const modeOf = (args) => JSON.stringify([args.sections, args.fields, args.list, args.area]);
  const modesOf = (all) => [...new Set(all.map(modeOf))].map((mode) => all.filter((args) => modeOf(args) === mode));
  return Object.fromEntries(
    Object.entries(calls).map(([tool, all]) => [
      tool,
      modesOf(all.filter(readsItsOwn)).flatMap((same) => representatives(same, 1)),
    ]),
  );
}

export async function simulated(options: HarnessOptions = {}): Promise<Scene> {
  const { runtime, demo, backupServer, close } = await openHarness({ frozenClock: true, backupServer: {}, ...options });
  await close();
  const examples = examplesFor(demo.world);
  const wait = () => ({ signal: new AbortController().signal, timeoutMs: 60_000 });
  return standingStill({
    settings: runtime.settings,
    now: demo.now(),
    moreCalls: Object.fromEntries(coveredTools.map(([name, tool]) => [name, someCalls(tool, examplesOf(tool, examples))])),
    calls: onePerMode({
      ...examples,
      get_guest: [...examples.get_guest, { vmid: 200, sections: ['snapshots'] }].toReversed(),
      get_backup_server: [{}, { datastore: backupServer().world.datastores[0].name }],
      list_backup_snapshots: [{}, { vmid: 100 }],
      list_backup_server_tasks: [{}, { upid: backupServer().world.tasks[0].upid }],
    }),
    get: (isBackupServer, url, authorization) =>
      inProcess(isBackupServer ? backupServer() : demo)().get(url, authorization, wait()),
  });
}

/** The demo as users see it. Most of it is healthy, so a failure has few real faults to hide behind. */
export function company(): Promise<Scene> {
  return simulated({ company: true, crash: true, systemLog: true });
}

export function recorded(role: RecordedRole, { hasBackupServer = false } = {}): Scene {
  const { settings } = openRecording(role).runtime;
  const cluster = { ...settings.clusters.get(role), timeoutMs: PBS_CONNECTION.timeoutMs };
  const server = {
    ...PBS_CONNECTION,
    tokenId: PBS_TOKENS.auditplus,
    tokenSecret: new Secret('00000000-0000-4000-8000-000000000001'),
  };
  const calls = Object.entries(hasBackupServer ? backupServerCalls(role) : {});
  return standingStill({
    settings: {
      ...settings,
      clusters: new Map([[role, cluster]]),
      backupServers: new Map(hasBackupServer ? [[server.name, server]] : []),
    },
    now: clusterOf(role).at * 1000,
    calls: onePerMode({ ...Object.fromEntries(calls), ...broadCalls(role) }),
    async get(isBackupServer, url) {
      if (isBackupServer) return respondAs('auditplus', url);
      const { pathname, searchParams } = new URL(url);
      const answer = answerGet(role, decodeURIComponent(pathname).replace('/api2/json', ''), Object.fromEntries(searchParams));
      const { status, reason, body = '' } = answer ?? { status: 500, reason: 'not recorded', body: '{"data":null}' };
      return { status, reason, body, contentType: body === '' ? '' : 'application/json' };
    },
  });
}
