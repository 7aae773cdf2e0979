/** The benchmark's table that compares this build with another, on a healthy cluster with realistic delays. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { HEALTH_TOOLS } from './health-rows.mjs';
import { startCluster } from './start-cluster.mjs';
import { startServer } from './start-server.mjs';

/** Returns the lines of a Markdown table. `ours` and `theirs` are checkouts that have been built. */
export async function sideBySideRows(folder, runs, ours, theirs) {
  const cluster = await startCluster(folder, {}, 'worker-cluster');
  const lines = [
    '| first call | times the other build | range | seconds | of the other | requests | of the other |',
    '| --- | --- | --- | --- | --- | --- | --- |',
  ];
  // A build that runs out of time can seem fast, so the reader must see what each one left out.
  const said = new Set();
  try {
    for (const tool of HEALTH_TOOLS) {
      const builds = [
        { name: 'this build', checkout: ours, calls: [] },
        { name: 'the other', checkout: theirs, calls: [] },
      ];
      for (let run = 0; run < runs; run += 1)
        for (const { name, checkout, calls } of run % 2 === 0 ? builds : builds.toReversed()) {
          const call = await firstCall(folder, cluster, checkout, tool);
          calls.push(call);
          for (const line of call.summary) said.add(`- \`${tool}\`, ${name}: ${line}`);
        }
      lines.push(rowOf(tool, ...builds.map(({ calls }) => calls)));
    }
  } finally {
    cluster.stop();
  }
  return [...lines, '', ...said];
}

function rowOf(tool, ours, theirs) {
  const median = (list) => list.toSorted((a, b) => a - b)[Math.floor(list.length / 2)];
  const ratios = ours.map(({ ms }, run) => ms / theirs[run].ms);
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  const seconds = [ours, theirs].map((calls) => (median(calls.map(({ ms }) => ms)) / 1000).toFixed(1));
  const requests = [ours, theirs].map((calls) => median(calls.map((call) => call.requests)));
  return `| \`${tool}\` | ${[median(ratios).toFixed(2), range, ...seconds, ...requests].join(' | ')} |`;
}

async function firstCall(folder, cluster, checkout, tool) {
  const env = {
    HOME: mkdtempSync(join(folder, 'home-')),
    PROXMOX_URL: cluster.url,
    PROXMOX_TOKEN_ID: cluster.auditor.id,
    PROXMOX_TOKEN_SECRET: cluster.auditor.secret,
    PROXMOX_TLS_FINGERPRINT: cluster.fingerprint,
  };
  const before = await cluster.counts();
  const { list, answer, text } = await startServer(folder, join(checkout, 'dist/mcp-proxmox.mjs'), env, tool);
  const after = await cluster.counts();
  const summary = text.split('\n').filter((line, at) => at === 0 || /^(?:Problem|Coverage):/.test(line));
  return { ms: answer - list, requests: after.total - before.total, summary };
}
