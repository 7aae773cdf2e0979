/** The company's cluster, with each node at a loopback address of its own and on the same port, as on a real network. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';

/** macOS has only one loopback address. */
export const hasLoopbackRange = process.platform === 'linux';

export async function startReachableNodes() {
  const demo = await startDemoCluster({ authDelayMs: 0, company: true, systemLog: true, entryNodes: ['pve1', 'pve2', 'pve3'] });
  const port = Number(new URL(demo.url).port);
  const nodes = demo.entryNodes.map(({ node, fingerprint, url }, index) => {
    const ip = `127.0.0.${index + 1}`;
    Object.assign(demo.world.nodes[index], { ip, fingerprint });
    const listed = demo.world.areas.maintenance.node(node).certificates.find(({ filename }) => filename === 'pve-ssl.pem');
    // A name would be looked up in the DNS.
    Object.assign(listed, { subject: `/CN=${ip}` });
    return { node, ip, fingerprint, listed, url: `https://${ip}:${port}`, realPort: Number(new URL(url).port) };
  });
  const forwarders = nodes.slice(1).map(({ ip, realPort }) =>
    createServer((client) => {
      const upstream = connect(realPort, '127.0.0.1');
      upstream.on('error', () => client.destroy());
      client.on('error', () => upstream.destroy());
      client.pipe(upstream).pipe(client);
    }).listen(port, ip),
  );
  await Promise.all(forwarders.map((forwarder) => once(forwarder, 'listening')));
  return {
    ...demo,
    nodes,
    async close() {
      for (const forwarder of forwarders) forwarder.close();
      await demo.close();
    },
  };
}
