/** The benchmark's table for a report on a large cluster. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { environmentFor } from './settings.mjs';
import { startCluster } from './start-cluster.mjs';
import { table } from './table.mjs';

const METERS = ['--import', import.meta.resolve('./print-at-a-time.mjs'), '--import', import.meta.resolve('./print-peak.mjs')];
const MAX_MIB = 400;
/** The limit for a cluster nearby. This one connects at once and takes 20 ms to respond, so it is slow rather than far. */
const MAX_AT_A_TIME = 8;

/** Returns the lines of a Markdown table. Sets the exit code if a limit is exceeded. */
export async function reportRows(folder, program, size) {
  const cluster = await startCluster(folder, { ...size, latencyMs: 20, authDelayMs: 0 });
  const { guests, requests, atATime, seconds, mib } = await measure(folder, program, cluster).finally(cluster.stop);
  const isWithinLimits = mib < MAX_MIB && atATime <= MAX_AT_A_TIME;
  if (!isWithinLimits) process.exitCode = 1;
  const name = isWithinLimits ? '`report`' : '`report` (over the limits)';
  return table(
    [`on ${size.guests.toLocaleString('en')} guests`, 'guests read', 'requests', 'at a time', 'seconds', 'peak MiB'],
    [[name, guests, requests, atATime, seconds, mib]],
  );
}

async function measure(folder, program, cluster) {
  const args = [...METERS, program, 'report', '--out', join(folder, 'report.html'), '--fail-on', 'never'];
  const began = performance.now();
  const { stderr } = await promisify(execFile)(process.execPath, args, { env: environmentFor(folder, cluster) });
  const seconds = Math.round((performance.now() - began) / 1000);
  const mib = Number(/^peak (\d+)/m.exec(stderr)[1]);
  const atATime = Number(/^at a time (\d+)/m.exec(stderr)[1]);
  const { total, paths } = await cluster.counts();
  // Only a guest that is read in full is asked for its snapshots.
  const guests = paths.filter(([path]) => path.endsWith('/snapshot')).reduce((sum, [, count]) => sum + count, 0);
  return { guests, requests: total, atATime, seconds, mib };
}
