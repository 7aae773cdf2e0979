/** Setup connects to the addresses that a cluster names, so those of the simulator must stay on this machine. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { start } from 'fake-proxmox/start.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';

const LOOPBACK = /^127\.\d+\.\d+\.\d+$/;
const outside = (hosts) => (hosts.length === 0 ? ['no host at all'] : hosts.filter((host) => !LOOPBACK.test(host)));
const backupServersOf = ({ storages }) => storages.filter(({ type }) => type === 'pbs').map(({ section }) => section.server);

test.each([{}, { company: true }, { nodes: 2, guests: 4 }])(
  'a served cluster %j has its backup servers on loopback',
  async (options) => {
    const cluster = await startDemoCluster(options);
    onTestFinished(cluster.close);
    expect(outside(backupServersOf(cluster.world))).toEqual([]);
  },
);

test.each([[[]], [['--company']], [['--nodes', '6']]])('npm start %j also has its nodes there', async (flags) => {
  const { cluster } = await start(['--port', '0', ...flags], mkdtempSync(join(tmpdir(), 'simulator-')));
  onTestFinished(cluster.close);
  const { nodes, areas } = cluster.world;
  const certificates = nodes.flatMap(({ node }) => areas.maintenance.node(node).certificates);
  const names = certificates
    .filter(({ filename }) => filename !== 'pve-root-ca.pem')
    .map(({ subject }) => subject.split('CN=')[1]);
  expect(outside([...nodes.map(({ ip }) => ip), ...names, ...backupServersOf(cluster.world)])).toEqual([]);
});
