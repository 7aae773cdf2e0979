import { createLocalBackupServer, type LocalBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import type { ServerOptions, ServerRole } from 'fake-proxmox/pbs/types.ts';
import { createLocalCluster, type DemoCluster, type LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoOptions, DemoRole } from 'fake-proxmox/types.ts';
import { createSender, type OpenSender } from '../../src/api/http-client.ts';
import type { Session } from '../../src/api/session.ts';
import { demoClusterSettings, demoServerSettings } from '../../src/cli/demo-settings.ts';
import type { ClusterSettings, OutputForm, Settings } from '../../src/config/settings.ts';
import { TOOLSETS } from '../../src/config/toolsets.ts';
import { createRuntime, type Runtime } from '../../src/server/runtime.ts';
import { type RunOptions, runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { systemClock } from '../../src/util/time/clock.ts';
import { inProcess } from './in-process.ts';
import { toolNamed } from './tool-named.ts';

export interface HarnessOptions extends DemoOptions {
  /** Role of the token used for the calls. Defaults to `auditor`. */
  readonly role?: DemoRole;
  /**
   * An existing demo cluster to use; closing the harness leaves it running. A `DemoCluster` is accessed over HTTPS, a
   * `LocalCluster` in-process.
   */
  readonly demo?: DemoCluster | LocalCluster;
  readonly cluster?: Partial<ClusterSettings>;
  readonly settings?: Partial<Settings>;
  /** Adds the in-process backup server behind the cluster's `pbs` storage, named `pbs`. `{}` gives the usual one. */
  readonly backupServer?: ServerOptions & { readonly role?: ServerRole; readonly timeoutMs?: number };
  /** The date on the program's clock, in epoch milliseconds; defaults to the cluster's. */
  readonly clock?: () => number;
}

/**
 * The cluster's fixed start time. Its backups run at night, so using the real clock would make results depend on the time of day.
 */
const NOON = Date.UTC(2026, 10, 30, 12);

export interface Harness {
  readonly demo: DemoCluster | LocalCluster;
  readonly runtime: Runtime;
  readonly session: Session;
  /** Throws unless the option `backupServer` was given. Change its `world` before the first call. */
  backupServer(): LocalBackupServer;
  /** Calls a tool as the server would, from argument parsing to text output. */
  call(
    tool: string,
    args?: Readonly<Record<string, unknown>>,
    options?: Partial<RunOptions> & { form?: OutputForm },
  ): Promise<ToolOutcome>;
  /** Returns a harness for the same cluster with a different token and an empty cache. It is closed along with this harness. */
  as(role: DemoRole): Harness;
  close(): Promise<void>;
}

/** Returns default settings for one cluster, with all toolsets enabled. */
export function settingsFor(cluster: ClusterSettings): Settings {
  return {
    clusters: new Map([[cluster.name, cluster]]),
    backupServers: new Map(),
    toolsets: TOOLSETS,
    output: 'text',
    maxAnswerChars: 10_000,
    health: { ignore: [], thresholds: {} },
    warnings: [],
  };
}

/** Opens an in-process demo cluster and a session that uses one of its tokens. Tests of metrics turn `coarseHistory` off. */
export async function openHarness(options: HarnessOptions = {}): Promise<Harness> {
  const demo = options.demo ?? (await createLocalCluster({ authDelayMs: 20, now: NOON, coarseHistory: true, ...options }));
  return harnessAt(
    demo,
    options,
    options.backupServer && createLocalBackupServer(demo, { authDelayMs: 20, ...options.backupServer }),
  );
}

function harnessAt(demo: Harness['demo'], options: HarnessOptions, server?: LocalBackupServer): Harness {
  const { role, cluster, settings, clock: now = demo.now } = options;
  // Over HTTPS, the cluster's delays take real time.
  const clock = { ...('url' in demo ? systemClock : demo.clock), now };
  const own = demoClusterSettings({ entryNodes: [{ url: 'https://127.0.0.1:8006' }], ca: '', ...demo }, role);
  const toCluster = 'url' in demo ? createSender : inProcess(demo);
  const open: OpenSender = (sender) =>
    (server !== undefined && sender.help.prefix === 'PBS' ? inProcess(server) : toCluster)(sender);
  const backupServers = new Map(server === undefined ? [] : [['pbs', serverSettings(server, options)]]);
  const runtime = createRuntime({ ...settingsFor({ ...own, ...cluster }), backupServers, ...settings }, clock, open);
  const session = runtime.session();
  const others: Harness[] = [];
  return {
    demo,
    runtime,
    session,
    backupServer() {
      if (server === undefined) throw new Error('the harness has no backup server');
      return server;
    },
    call: (name, args = {}, callOptions = {}) =>
      runTool(toolNamed(name), args, [session, ...runtime.backupServers()], { form: 'text', maxChars: 10_000, ...callOptions }),
    as(another) {
      const other = harnessAt(demo, { ...options, role: another }, server);
      others.push(other);
      return other;
    },
    async close() {
      await Promise.all([runtime.close(), ...others.map((other) => other.close())]);
      // No test may send anything but GET requests.
      const write = demo.requests.find(({ method }) => method !== 'GET');
      if (write !== undefined) throw new Error(`${write.method} ${write.path} was sent`);
    },
  };
}

function serverSettings({ token, world }: LocalBackupServer, { backupServer }: HarnessOptions) {
  const settings = demoServerSettings(
    { url: 'https://127.0.0.1:8007', fingerprint: world.fingerprint, token },
    backupServer?.role,
  );
  return { ...settings, timeoutMs: backupServer?.timeoutMs ?? settings.timeoutMs };
}

/** Makes one call to a running demo cluster with a different token. */
export async function callAs(
  demo: Harness['demo'],
  role: DemoRole,
  tool: string,
  args: Readonly<Record<string, unknown>> = {},
  options: Parameters<Harness['call']>[2] = {},
): Promise<ToolOutcome> {
  const harness = harnessAt(demo, { role });
  const outcome = await harness.call(tool, args, options);
  await harness.close();
  return outcome;
}
