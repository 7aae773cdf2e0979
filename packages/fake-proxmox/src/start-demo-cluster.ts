import { loadFacts } from './facts.ts';
import { createInProcess, type InProcess } from './in-process.ts';
import { createNodeStates } from './outages/node-states.ts';
import type { ResponderOptions } from './respond.ts';
import { createDemoServer, type DemoServer } from './server.ts';
import type { DemoOptions, DemoRole, DemoToken } from './types.ts';
import { demoTokens } from './world/access-data.ts';
import { collectCanaries } from './world/canaries.ts';
import { createWorld } from './world/create-world.ts';
import type { DemoWorld } from './world/types.ts';

/** A cluster's data set and tokens. */
export interface DemoData {
  token(role: DemoRole): DemoToken;
  /** Every secret planted in the data set, in every form in which it may appear. These must never leave the MCP server. */
  readonly canaries: readonly string[];
  readonly world: DemoWorld;
}

/** A cluster with an HTTPS server. */
export interface DemoCluster extends DemoServer, DemoData {}

/** An in-process cluster that needs no network. */
export interface LocalCluster extends InProcess, DemoData {}

/**
 * Starts a cluster (data set, handlers and HTTPS server) and resolves once it is listening on 127.0.0.1. `close()` stops it and
 * closes all connections.
 */
export async function startDemoCluster(options: DemoOptions = {}): Promise<DemoCluster> {
  const { data, parts } = await load(options);
  if (options.keepsAddresses !== true) moveBackupServersToLoopback(data.world);
  return { ...(await createDemoServer({ ...parts, entryNodes: options.entryNodes, port: options.port })), ...data };
}

/** A client may connect to the backup server that a storage names, and a made-up address can be a real one on its network. */
function moveBackupServersToLoopback({ storages }: DemoWorld): void {
  for (const [index, { section }] of storages.filter(({ type }) => type === 'pbs').entries())
    Object.assign(section, { server: `127.0.0.${230 + index}` });
}

/**
 * Creates the same cluster without a server, for tests that make many requests and don't need a network.
 *
 * @param world a data set to serve instead of the one that the options describe
 */
export async function createLocalCluster(
  options: Omit<DemoOptions, 'port' | 'entryNodes' | 'keepsAddresses'> = {},
  world?: DemoWorld,
): Promise<LocalCluster> {
  const { data, parts } = await load(options, world);
  return { ...createInProcess(parts), ...data };
}

async function load(options: DemoOptions, world = createWorld(options)): Promise<{ data: DemoData; parts: ResponderOptions }> {
  const { release } = world;
  const tokens = demoTokens(world);
  return {
    data: { token: (role) => tokens[role], canaries: collectCanaries(world), world },
    parts: {
      world,
      stateOf: createNodeStates(world),
      release,
      facts: await loadFacts(release),
      ...(options.latencyMs === undefined ? {} : { latencyMs: options.latencyMs }),
      ...(options.authDelayMs === undefined ? {} : { authDelayMs: options.authDelayMs }),
      frozenClock: options.frozenClock,
    },
  };
}
