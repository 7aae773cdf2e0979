/** All callers of a server share one record of lost requests. */
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import { settingsFor } from '../support/harness.ts';
import { callTool, openHttp } from '../support/http.ts';

const CALLS = [
  ['check_health'],
  ['check_health', { check: 'N19' }],
  ['get_cluster_overview'],
  ['list_storage'],
  ['get_node_status', { node: 'pve1' }],
] as const;

test.each([
  [
    'a storage',
    'nas-backup',
    /pve1\/storage\/nas-backup\/content/,
    'list_storage_content',
    { storage: 'nas-backup', node: 'pve1' },
  ],
  // The number of checks can equal the VMID.
  ['a container', / 220 (?!checks)/, /lxc\/220\/status/, 'get_guest', { vmid: 220 }],
  ['a pool', 'tank', /pve1\/disks\/zfs\/tank/, 'check_health', { check: 'D03' }],
])("a caller with a limited token isn't told of %s on which another's request was lost", async (_, name, match, tool, args) => {
  const demo = await startDemoCluster({ authDelayMs: 0, coarseHistory: true });
  const server = await openHttp(settingsFor(demoClusterSettings(demo)), { noAuth: true, callerProxmoxToken: true });
  onTestFinished(() => server.close().then(() => demo.close()));
  async function ask(role, tool, args = {}): Promise<string> {
    const { id, secret } = demo.token(role);
    return (await callTool(server.url, tool, args, { 'x-proxmox-token': `${id}=${secret}` })).text;
  }
  demo.faults.add({ kind: 'reset', match });
  await ask('full', tool, args);
  expect(await ask('full', 'check_health', { check: 'N19' })).toMatch(name);
  const seen = (await Promise.all(CALLS.map((call) => ask('scoped', ...call)))).join('\n');
  expect(seen).toContain('PVE-N19');
  expect(seen).not.toMatch(name);
});
