/** The benchmark's table for the peak memory of the largest calls. Each is made once, from a shell. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { environmentFor } from './settings.mjs';
import { startCluster } from './start-cluster.mjs';
import { table } from './table.mjs';

const PRINT_PEAK = import.meta.resolve('./print-peak.mjs');
const SNAPSHOTS_PER_GUEST = 20;

const CALLS = {
  'export of the settings, as CSV': 'list_guests --fields vmid,name,cpu_type,storage,disk_size,vlan,onboot --output csv',
  'export of the disks, as JSON': 'list_guests --list disks --output json',
  '`check_health`': 'check_health',
};
const CALLS_WITH_BACKUP_SERVER = {
  '`check_health`, with a backup server': 'check_health',
  '`check_backup_coverage`, with a backup server': 'check_backup_coverage',
};

/** Returns the lines of a Markdown table. */
export async function memoryRows(folder, program, size) {
  async function measureEach(calls, backupServer) {
    const cluster = await startCluster(folder, { ...size, latencyMs: 20, authDelayMs: 0, backupServer });
    const rows = [];
    try {
      for (const [name, call] of Object.entries(calls)) rows.push([name, ...(await measure(folder, program, cluster, call))]);
    } finally {
      cluster.stop();
    }
    return rows;
  }
  const fill = { namespaces: 20, snapshots: SNAPSHOTS_PER_GUEST * size.guests };
  const alone = await measureEach(CALLS);
  const withServer = await measureEach(CALLS_WITH_BACKUP_SERVER, { latencyMs: 20, history: SNAPSHOTS_PER_GUEST, fill });
  return table(
    [`on ${size.guests.toLocaleString('en')} guests`, 'requests to the cluster', 'peak MiB'],
    [...alone, ...withServer],
  );
}

/** Returns a call's requests and its peak. A call that runs out of time reads less, and so needs less memory. */
async function measure(folder, program, cluster, call) {
  const before = await cluster.counts();
  const args = ['--import', PRINT_PEAK, program, 'call', ...call.split(' ')];
  const { stderr } = await promisify(execFile)(process.execPath, args, {
    env: environmentFor(folder, cluster),
    maxBuffer: 2 ** 28,
  });
  const after = await cluster.counts();
  return [after.total - before.total, /^peak (\d+)/m.exec(stderr)[1]];
}
