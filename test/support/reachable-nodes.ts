/** The company's cluster, with each node at a loopback address of its own and on the same port, as on a real network. */
import { startSite } from 'fake-proxmox/start-site.ts';

export { hasLoopbackRange } from 'fake-proxmox/start-site.ts';

export async function startReachableNodes() {
  const site = await startSite({ authDelayMs: 0, company: true, systemLog: true, entryNodes: ['pve1', 'pve2', 'pve3'] });
  const nodes = site.world.nodes.map(({ node, ip, fingerprint }) => {
    const listed = site.world.areas.maintenance.node(node).certificates.find(({ filename }) => filename === 'pve-ssl.pem');
    return { node, ip, fingerprint, listed, url: `https://${ip}:${new URL(site.url).port}` };
  });
  return { ...site, nodes };
}
