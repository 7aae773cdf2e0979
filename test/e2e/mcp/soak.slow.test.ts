import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, expect, it } from 'vitest';
import { worldOf } from '../../support/demo-world.ts';
import { examplesFor } from '../../support/examples.ts';
import { type RawServer, serverEnv, spawnRaw } from '../../support/server-process.ts';

/** To run for an hour: `SOAK_MINUTES=60 npx vitest run test/e2e/mcp/soak.slow.test.ts`. */
const MINUTES = Number(process.env['SOAK_MINUTES'] ?? 0);
const LEAST_ROUNDS = 4;
/** The program sends at most eight concurrent requests to a cluster, each on a separate connection. */
const MOST_SOCKETS = 8;

const demo: DemoCluster = await startDemoCluster({ authDelayMs: 0 });
afterAll(() => demo.close());

interface Holds {
  readonly mib: number;
  readonly sockets: number;
  readonly others: number;
}

async function holds(server: RawServer): Promise<Holds> {
  const told = server.stderr().length;
  server.kill('SIGUSR2');
  for (;;) {
    const [, json] = /^HOLDS (.*)\n/m.exec(server.stderr().slice(told)) ?? [];
    if (json !== undefined) return JSON.parse(json);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

it.skipIf(process.platform === 'win32')(
  'a mix of calls leaks no memory, handles or connections',
  async () => {
    const hook = `--import=${new URL('../../support/tell-memory.mjs', import.meta.url).href}`;
    const server = spawnRaw({ ...serverEnv(demo), NODE_OPTIONS: hook });
    const calls = Object.entries(examplesFor(worldOf(demo))).map(([name, [args = {}]]) => ({ name, arguments: args }));
    let id = 0;
    const round = async () => {
      for (const params of calls) {
        id += 1;
        const asked = id;
        server.send({ jsonrpc: '2.0', id, method: 'tools/call', params });
        await server.next((message) => message['id'] === asked);
      }
      demo.requests.splice(0);
    };
    const clientInfo = { name: 'soak', version: '0' };
    server.send({
      jsonrpc: '2.0',
      id: 0,
      method: 'initialize',
      params: { protocolVersion: '2025-06-18', capabilities: {}, clientInfo },
    });
    await server.next((message) => message['id'] === 0);
    // After two rounds the caches are full, so further growth is a leak.
    await round();
    await round();
    const before = await holds(server);
    const end = Date.now() + MINUTES * 60_000;
    let rounds = 0;
    for (; rounds < LEAST_ROUNDS || Date.now() < end; rounds += 1) await round();
    const after = await holds(server);
    await server.end();
    const said = `${rounds * calls.length} calls: ${JSON.stringify(before)}, then ${JSON.stringify(after)}`;
    if (MINUTES > 0) console.log(said);
    expect(after.mib - before.mib, said).toBeLessThan(5);
    expect(after.sockets, said).toBeGreaterThan(0);
    expect(after.sockets, said).toBeLessThanOrEqual(MOST_SOCKETS);
    expect(after.others, said).toBeLessThanOrEqual(before.others + 2);
  },
  (MINUTES + 8) * 60_000,
);
