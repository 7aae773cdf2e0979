/** The benchmark's table for a report on a large cluster. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startCluster } from './start-cluster.mjs';

const PRINT_PEAK = import.meta.resolve('./print-peak.mjs');
const MAX_MIB = 400;
const MAX_AT_A_TIME = 8;

/**
 * Loaded before the program. A request is open until its response begins, or it fails. The checks whether a slow node is alive bypass
 * the queue, and come only when this machine is overloaded, so they aren't counted.
 */
const METER = `
const { subscribe } = require('node:diagnostics_channel');
const open = new Set();
let most = 0;
subscribe('http.client.request.start', ({ request }) => {
  if (!/(subscription|json.version)$/.test(request.path)) most = Math.max(most, open.add(request).size);
});
for (const end of ['response.finish', 'request.error']) subscribe('http.client.' + end, ({ request }) => open.delete(request));
process.on('exit', () => console.error('at a time', most));
`;

/** Returns the lines of a Markdown table, with a row for each checkout. Sets the exit code if a limit is exceeded. */
export async function reportRows(folder, size, roots) {
  const lines = [
    `| report on ${size.guests} guests | guests read | requests | at a time | seconds | peak MiB |`,
    '| --- | --- | --- | --- | --- | --- |',
  ];
  for (const root of roots) {
    const cluster = await startCluster(folder, { ...size, latencyMs: 20, authDelayMs: 0 });
    const { guests, requests, atATime, seconds, mib } = await measure(folder, root, cluster).finally(cluster.stop);
    const isWithinLimits = mib < MAX_MIB && atATime <= MAX_AT_A_TIME;
    if (!isWithinLimits) process.exitCode = 1;
    lines.push(
      `| ${root}${isWithinLimits ? '' : ' (over the limits)'} | ${guests} | ${requests} | ${atATime} | ${seconds} | ${mib} |`,
    );
  }
  return lines;
}

async function measure(folder, root, cluster) {
  const [ca, meter, page] = ['report-ca.pem', 'meter.cjs', 'report.html'].map((name) => join(folder, name));
  writeFileSync(ca, cluster.ca);
  writeFileSync(meter, METER);
  const env = {
    PATH: process.env.PATH,
    XDG_CACHE_HOME: folder,
    XDG_STATE_HOME: folder,
    PROXMOX_URL: cluster.url,
    PROXMOX_TOKEN_ID: cluster.auditor.id,
    PROXMOX_TOKEN_SECRET: cluster.auditor.secret,
    PROXMOX_CA_FILE: ca,
  };
  const meters = ['--require', meter, '--import', PRINT_PEAK];
  const args = [...meters, join(root, 'dist/mcp-proxmox.mjs'), 'report', '--out', page, '--fail-on', 'never'];
  const began = performance.now();
  const { stderr } = await promisify(execFile)(process.execPath, args, { env });
  const seconds = Math.round((performance.now() - began) / 1000);
  const mib = Number(/^peak (\d+)/m.exec(stderr)[1]);
  const atATime = Number(/^at a time (\d+)/m.exec(stderr)[1]);
  const { total, paths } = await cluster.counts();
  // Only a guest that is read in full is asked for its snapshots.
  const guests = paths.filter(([path]) => path.endsWith('/snapshot')).reduce((sum, [, count]) => sum + count, 0);
  return { guests, requests: total, atATime, seconds, mib };
}
