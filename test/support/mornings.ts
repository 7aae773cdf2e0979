import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';

/** Starts one node with failing disks and little else, for tests that make many reports and don't care what is in them. */
export async function startBareNode(): Promise<DemoCluster> {
  const demo = await startDemoCluster({ nodes: 1, guests: 1, authDelayMs: 1, coarseHistory: true });
  const { storages, backupJobs, tasks, areas } = demo.world;
  storages.splice(2);
  backupJobs.splice(0);
  tasks.get('pve1').splice(0);
  areas.ceph.state = 'absent';
  return demo;
}

/** A new home folder, and the variables with which a scheduled job reaches the cluster. */
export function homeFor(demo: DemoCluster) {
  const folder = mkdtempSync(join(tmpdir(), 'report-'));
  writeFileSync(join(folder, 'ca.pem'), demo.ca);
  const { id, secret } = demo.token('auditor');
  const env = {
    HOME: folder,
    PROXMOX_URL: demo.entryNodes[0]?.url ?? '',
    PROXMOX_TOKEN_ID: id,
    PROXMOX_TOKEN_SECRET: secret,
    PROXMOX_CA_FILE: join(folder, 'ca.pem'),
  };
  return { folder, page: join(folder, 'report.html'), env };
}

/** Adds a restore that failed a minute ago, and returns a function that makes it age out. */
export function failRestore(demo: DemoCluster): () => void {
  const tasks = demo.world.tasks.get('pve1') ?? [];
  const start = Math.floor(demo.now() / 1000) - 60;
  const upid = `UPID:pve1:00000001:00000001:${start.toString(16).toUpperCase()}:qmrestore:900:root@pam:`;
  const task = { upid, node: 'pve1', pid: 1, pstart: 1, type: 'qmrestore', id: '900', user: 'root@pam', log: () => [] };
  tasks.unshift({ ...task, starttime: start, endtime: start + 1, status: 'no such archive' });
  return () => {
    if (tasks[0]?.upid === upid) tasks.shift();
  };
}
