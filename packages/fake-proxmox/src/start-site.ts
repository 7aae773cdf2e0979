/**
 * A cluster and its backup server, which respond at the addresses that the cluster lists for them, with the certificates that it
 * lists. All those addresses are on loopback, so a client can follow them without leaving this machine.
 */
import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { backupServerStorage } from './pbs/create-world.ts';
import { type DemoBackupServer, startBackupServer } from './pbs/start-backup-server.ts';
import { type DemoCluster, startDemoCluster } from './start-demo-cluster.ts';
import type { DemoOptions } from './types.ts';

/** `close` stops the backup server too. */
export interface DemoSite extends DemoCluster {
  readonly backupServer: DemoBackupServer;
}

/** macOS has only one loopback address, so only the first node responds at its listed address there. */
export const hasLoopbackRange = process.platform === 'linux';

/** With `port`, the backup server gets the port after the last entry node's. */
export async function startSite(options: Omit<DemoOptions, 'keepsAddresses'>): Promise<DemoSite> {
  const cluster = await startDemoCluster(options);
  const forwarders: Server[] = [];
  async function closeNodes(): Promise<void> {
    for (const forwarder of forwarders) forwarder.close();
    await cluster.close();
  }
  try {
    listNodesOnLoopback(cluster);
    // Real nodes all use the same port.
    for (const { node, ip } of cluster.world.nodes) {
      const entry = cluster.entryNodes.find((one) => one.node === node);
      if (entry !== undefined && ip !== '127.0.0.1') forwarders.push(await forward(ip, portOf(cluster), portOf(entry)));
    }
    const backupServer = await startListedBackupServer(cluster, options.port ? options.port + cluster.entryNodes.length : 0);
    return { ...cluster, backupServer, close: async () => void (await Promise.all([closeNodes(), backupServer.close()])) };
  } catch (thrown) {
    await closeNodes();
    throw thrown;
  }
}

/** Gives pve1 the address 127.0.0.1, pve2 127.0.0.2, and so on. */
function listNodesOnLoopback({ world, entryNodes }: DemoCluster): void {
  for (const [index, node] of world.nodes.entries()) {
    const ip = hasLoopbackRange ? `127.0.${Math.floor(index / 200)}.${1 + (index % 200)}` : '127.0.0.1';
    const { fingerprint } = entryNodes.find((entry) => entry.node === node.node) ?? node;
    // A node that lacks its listed address would be a fault.
    const bridge = { iface: 'vmbr127', type: 'bridge', active: 1, autostart: 1, method: 'static', address: ip, cidr: `${ip}/16` };
    Object.assign(node, { ip, fingerprint, network: [...node.network, bridge] });
    // A client would look up a certificate's name in the DNS.
    for (const listed of world.areas.maintenance.node(node.node).certificates)
      if (listed.filename !== 'pve-root-ca.pem') Object.assign(listed, { fingerprint, subject: `/CN=${ip}` });
  }
}

async function forward(ip: string, port: number, targetPort: number): Promise<Server> {
  const server = createServer((client) => {
    const upstream = connect(targetPort, '127.0.0.1');
    upstream.on('error', () => client.destroy());
    client.on('error', () => upstream.destroy());
    client.pipe(upstream).pipe(client);
  });
  await once(server.listen(port, ip), 'listening');
  return server;
}

async function startListedBackupServer(cluster: DemoCluster, port: number): Promise<DemoBackupServer> {
  const server = await startBackupServer(cluster, { port });
  const fingerprint = server.fingerprint.toLowerCase();
  server.world.fingerprint = fingerprint;
  Object.assign(backupServerStorage(cluster.world).section, { server: '127.0.0.1', port: portOf(server), fingerprint });
  return server;
}

function portOf({ url }: { readonly url: string }): number {
  return Number(new URL(url).port);
}
