import { get } from 'node:https';
import { startDemoCluster } from 'fake-proxmox';
import { afterAll, expect, test } from 'vitest';

const cluster = await startDemoCluster({ authDelayMs: 0 });
afterAll(() => cluster.close());

/** A minimal API client that returns the HTTP status. Replace it with the client that you want to test. */
function ask(path: string): Promise<number | undefined> {
  const { id, secret } = cluster.token('auditor');
  const headers = { authorization: `PVEAPIToken=${id}=${secret}` };
  return new Promise((resolve, reject) => {
    get(`${cluster.url}/api2/json${path}`, { ca: cluster.ca, headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    }).on('error', reject);
  });
}

test('a node hangs and then recovers', async () => {
  const recover = cluster.faults.add('node-hangs');
  expect(await ask('/nodes/pve2/status')).toBe(596);
  expect(await ask('/nodes/pve1/status')).toBe(200);
  recover();
  expect(await ask('/nodes/pve2/status')).toBe(200);
  expect(cluster.requests).toHaveLength(3);
});
