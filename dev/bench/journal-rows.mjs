/** The benchmark's table for the digest of a journal. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { bundle } from './bundle.mjs';
import { startCluster } from './start-cluster.mjs';
import { table } from './table.mjs';

const LINES = 200_000;
const FORMS = { text: '8.4', structured: '9.2.11' };

/** Returns the lines of a Markdown table with the medians of `runs` runs. */
export async function journalRows(folder, runs) {
  await bundle('journal', new URL('journal.ts', import.meta.url).pathname, folder);
  async function measure(release) {
    const { url, ca, logs, stop } = await startCluster(folder, { release, journalLines: LINES, latencyMs: 20, authDelayMs: 0 });
    try {
      const args = [join(folder, 'journal.mjs'), JSON.stringify({ url, ca, logs }), String(runs)];
      return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
    } finally {
      stop();
    }
  }
  const rows = [];
  for (const [form, release] of Object.entries(FORMS)) {
    const { cpuMs, peakMiB } = await measure(release);
    rows.push([form, ((cpuMs * 1000) / LINES).toFixed(1), Math.round(peakMiB)]);
  }
  return table([`digest of ${LINES.toLocaleString('en')} journal lines`, 'µs of CPU per line', 'peak MiB'], rows);
}
