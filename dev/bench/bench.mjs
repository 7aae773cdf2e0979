/**
 * Prints a table that compares each tool call's duration with that of its raw API requests (with 20 ms of latency per request), and
 * our start-up time with that of a minimal SDK server. Read the ratios, not the milliseconds.
 *
 * npm run bench [-- --runs 9] [-- --journal]; --journal measures only the digest of a journal
 * npm run bench -- --lists measures only the single calls and the exports
 * npm run bench -- --report measures only a report on 5,000 guests
 * npm run bench -- --growth measures only how the CPU time grows with VLANs and ACL entries
 * npm run bench -- --against DIR only compares this build with the one in another checkout
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { backupRows } from './backup-rows.mjs';
import { bundle } from './bundle.mjs';
import { exportRows } from './export-rows.mjs';
import { growthRows } from './growth-rows.mjs';
import { healthRows } from './health-rows.mjs';
import { journalRows } from './journal-rows.mjs';
import { placementRows } from './placement-rows.mjs';
import { reportRows } from './report-rows.mjs';
import { sideBySideRows } from './side-by-side-rows.mjs';
import { startCluster } from './start-cluster.mjs';
import { startServer } from './start-server.mjs';

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '9' },
    journal: { type: 'boolean' },
    lists: { type: 'boolean' },
    report: { type: 'boolean' },
    growth: { type: 'boolean' },
    against: { type: 'string' },
  },
});
const runs = Number(values.runs);
const root = new URL('../..', import.meta.url).pathname;
const folder = mkdtempSync(join(tmpdir(), 'mcp-proxmox-bench-'));
const SIZES = [
  { nodes: 5, guests: 500 },
  { nodes: 32, guests: 5000 },
];

const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)];

async function measureStart(cluster) {
  await bundle('hello', join(root, 'dev/bench/hello-world.ts'), folder, { minify: true });
  writeFileSync(join(folder, 'ca.pem'), cluster.ca);
  const env = {
    PATH: process.env.PATH,
    XDG_CACHE_HOME: folder,
    PROXMOX_URL: cluster.url,
    PROXMOX_TOKEN_ID: cluster.auditor.id,
    PROXMOX_TOKEN_SECRET: cluster.auditor.secret,
    PROXMOX_CA_FILE: join(folder, 'ca.pem'),
  };
  const pairs = [];
  // The first run only warms up and isn't counted.
  for (let run = 0; run <= runs; run += 1) {
    const sdk = await startServer(folder, join(folder, 'hello.mjs'), env);
    const ours = await startServer(folder, join(root, 'dist/mcp-proxmox.mjs'), env, 'list_guests');
    if (run > 0) pairs.push({ sdk, ours });
  }
  const ratio = (of, to) => median(pairs.map(({ ours, sdk }) => ours[of] / sdk[to])).toFixed(2);
  const last = pairs.at(-1);
  return { hello: ratio('hello', 'hello'), list: ratio('list', 'list'), answer: ratio('answer', 'list'), ...last };
}

const clusters = [];

async function printOtherTables() {
  const asked = [];
  await bundle('ask', join(root, 'dev/bench/ask.ts'), folder);
  for (const size of SIZES) {
    const cluster = await startCluster(folder, { ...size, latencyMs: 20, authDelayMs: 0 });
    clusters.push(cluster);
    const { url, ca, auditor } = cluster;
    const guests = cluster.guests.toSorted((a, b) => a.vmid - b.vmid);
    const reachable = guests.filter(({ node }) => cluster.online[node]).map(({ vmid, node, type }) => ({ vmid, node, type }));
    const clusterFile = join(folder, 'cluster.json');
    writeFileSync(clusterFile, JSON.stringify({ url, ca, auditor, guests: reachable }));
    const { stdout } = await promisify(execFile)(process.execPath, [join(folder, 'ask.mjs'), clusterFile, String(runs)]);
    asked.push(JSON.parse(stdout));
  }
  const [small, large] = asked;
  const [first, second] = [await measureStart(clusters[0]), await measureStart(clusters[1])];
  console.log(`Node.js ${process.versions.node}, ${cpus().length} cores (${cpus()[0]?.model.trim()}), ${runs} runs\n`);
  console.log(
    '| measurement | 500 guests | 5,000 guests | requests (500, 5,000 guests) | characters (500, 5,000 guests) |\n| --- | --- | --- | --- | --- |',
  );
  for (const [i, { name, args, ratios, requests, characters }] of small.entries()) {
    const more = large[i];
    const question = `\`${[name, ...Object.entries(args).map(([key, value]) => `${key}=${value}`)].join(' ')}\``;
    const grown = (a, b) => (a === b ? a : `${a}, ${b}`);
    console.log(
      `| ${question} | ${median(ratios).toFixed(2)} | ${median(more.ratios).toFixed(2)} | ${grown(requests, more.requests)} | ${grown(characters, more.characters)} |`,
    );
  }
  console.log(`| time from launch until \`initialize\` is answered | ${first.hello} | ${second.hello} | | |`);
  console.log(`| time from launch until \`tools/list\` is answered | ${first.list} | ${second.list} | | ${first.ours.bytes} |`);
  console.log(`| time from launch until the first \`list_guests\` is answered | ${first.answer} | ${second.answer} | | |`);
  console.log(`| memory after \`tools/list\`, MiB | ${first.ours.rss} | ${second.ours.rss} | | |`);
  console.log(`| memory after the first \`list_guests\`, MiB | ${first.ours.rssAfter} | ${second.ours.rssAfter} | | |`);
  console.log(['', ...(await exportRows(folder, root, clusters[1]))].join('\n'));
  if (values.lists) return;
  console.log(['', ...(await healthRows(folder, clusters, runs))].join('\n'));
  console.log(['', ...(await reportRows(folder, SIZES[1], [root]))].join('\n'));
  console.log(['', ...(await backupRows(folder, SIZES, runs))].join('\n'));
  console.log(['', ...(await placementRows(folder, runs))].join('\n'));
  console.log(['', ...(await growthRows(folder, runs))].join('\n'));
  console.log(`\nThe SDK's smallest server: \`tools/list\` after ${Math.round(first.sdk.list)} ms, ${first.sdk.rss} MiB.`);
}

try {
  if (values.report) {
    const roots = values.against === undefined ? [root] : [root, resolve(values.against)];
    console.log((await reportRows(folder, SIZES[1], roots)).join('\n'));
  } else if (values.growth) {
    console.log((await growthRows(folder, runs)).join('\n'));
  } else if (values.against === undefined) {
    if (!values.journal) await printOtherTables();
    if (!values.lists) console.log(['', ...(await journalRows(folder, runs))].join('\n'));
  } else console.log((await sideBySideRows(folder, runs, root, resolve(values.against))).join('\n'));
} finally {
  for (const cluster of clusters) cluster.stop();
  rmSync(folder, { recursive: true, force: true });
}
