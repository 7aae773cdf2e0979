import type { LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';

/**
 * Resends every request that the demo cluster answered successfully, this time with a fully privileged token, and returns the
 * response bodies.
 */
export async function rawBodies({ requests, token, get }: LocalCluster): Promise<string> {
  const { id, secret } = token('full');
  const targets = requests
    .filter(({ status }) => status === 200)
    .map(({ path, query }) => `${path}?${new URLSearchParams(query)}`);
  const answers = [...new Set(targets)].map((target) => get(encodeURI(`/api2/json${target}`), `PVEAPIToken=${id}=${secret}`));
  return (await Promise.all(answers)).map((answer) => answer?.body).join('\n');
}
