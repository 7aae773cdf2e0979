/**
 * Compares the duration of each tool call with a baseline: the time it takes just to send the same requests and parse the
 * responses. bench.mjs runs this script against a cluster and reads the measurements, which are printed as JSON.
 */
import { readFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import pLimit from 'p-limit';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { systemClock } from '../../src/util/time/clock.ts';
import { LIMIT_MS } from '../../src/util/time/limits.ts';
import { settingsFor } from '../../test/support/harness.ts';
import { toolNamed } from '../../test/support/tool-named.ts';

interface Cluster {
  readonly url: string;
  readonly ca: string;
  readonly auditor: { readonly id: string; readonly secret: string };
  /** Those on online nodes, by vmid. */
  readonly guests: readonly { readonly vmid: number; readonly node: string; readonly type: string }[];
}

const [, , clusterFile = '', runs = '9'] = process.argv;
const cluster: Cluster = JSON.parse(readFileSync(clusterFile, 'utf8'));
/** A VM that runs in every demo cluster. */
const [vmid, node] = [100, 'pve1'];

type Rounds = readonly (readonly string[])[];

const ALL = '/cluster/resources';
/** The endpoints that list tools read to find out what is hidden from the token. */
const RIGHTS = ['/access/permissions', '/access/acl'];
const GUEST = `/nodes/${node}/qemu/${vmid}`;
const ALL_CONFIGS = cluster.guests.map((guest) => `/nodes/${guest.node}/${guest.type}/${guest.vmid}/config`);
/** A list reads the columns of at most 1,000 guests in one call. */
const CONFIGS = ALL_CONFIGS.slice(0, 1000);
/**
 * The tool calls to time. Each call's baseline is the smallest set of API requests that it needs. The requests in each inner list
 * are sent in parallel.
 */
const QUESTIONS: readonly (readonly [tool: string, args: Record<string, unknown>, floor: Rounds])[] = [
  ['list_nodes', {}, [[ALL, ...RIGHTS]]],
  ['list_guests', {}, [[ALL, ...RIGHTS]]],
  ['list_guests', { fields: ['vmid', 'onboot', 'bios'] }, [[ALL, ...RIGHTS], CONFIGS]],
  ['list_guests', { where: ['onboot=1'], by: 'tags', fields: ['disk_size'] }, [[ALL, ...RIGHTS], ALL_CONFIGS]],
  ['search_inventory', { query: String(vmid) }, [[ALL, ...RIGHTS]]],
  ['get_guest_status', { vmid }, [[ALL, `${GUEST}/status/current`, `${GUEST}/pending`]]],
  ['get_guest_config', { vmid }, [[ALL, `${GUEST}/config`, `${GUEST}/pending`, `${GUEST}/cloudinit`]]],
  ['list_snapshots', { vmid }, [[ALL, `${GUEST}/snapshot`]]],
  ['check_backup_coverage', { state: 'no-job' }, [[ALL], ['/cluster/backup', ...RIGHTS]]],
];

const agent = new Agent({ keepAlive: true, timeout: 3_000, ca: cluster.ca });
const authorization = `PVEAPIToken=${cluster.auditor.id}=${cluster.auditor.secret}`;

function bare(path: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const question = get(`${cluster.url}/api2/json${path}`, { agent, headers: { authorization } }, (response) => {
      // As in src/api/http-client.ts, keep the connection open even if the first of two `Connection` headers says `close`.
      question.shouldKeepAlive = true;
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
      });
      response.on('end', () => (response.statusCode === 200 ? resolve(JSON.parse(text)) : reject(new Error(`${path}: ${text}`))));
    });
    // If the server has closed the idle connection in the meantime, the request is sent again.
    question.on('error', (error) => (question.reusedSocket ? resolve(bare(path)) : reject(error)));
  });
}

const inCluster = pLimit(8);
const onNodes = new Map(cluster.guests.map((guest) => [guest.node, pLimit(3)]));

/** Sends a request for a configuration within the limits of src/api/limits.ts. One container's is refused. */
function paced(path: string): Promise<unknown> {
  const onNode = path.endsWith('/config') ? onNodes.get(path.split('/')[2] ?? '') : undefined;
  return onNode === undefined ? bare(path) : onNode(() => inCluster(() => Promise.allSettled([bare(path)])));
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

let ahead = 0;
const runtime = createRuntime(
  settingsFor({
    name: 'bench',
    urls: [cluster.url],
    tokenId: cluster.auditor.id,
    tokenSecret: new Secret(cluster.auditor.secret),
    tls: { verify: true, caPem: cluster.ca, fingerprints: [] },
    timeoutMs: 10_000,
  }),
  { ...systemClock, now: () => systemClock.now() + ahead },
);

const rows = [];
for (const [name, args, floor] of QUESTIONS) {
  const ratios: number[] = [];
  // A list that is cached for minutes is read again in some runs, so the usual count is the lowest.
  let said = { text: '', requests: Number.POSITIVE_INFINITY };
  // The first run is a warm-up and isn't counted.
  for (let run = 0; run <= Number(runs); run += 1) {
    // Advances the clock by a minute, so that only long-lived data is still cached.
    ahead += 60_000;
    const ours = await timed(async () => {
      const { text, stats, isError } = await runTool(toolNamed(name), args, runtime.session(), {
        form: 'text',
        maxChars: 10_000,
        // A scan must read all guests to be comparable, however slow the machine is.
        budgetMs: LIMIT_MS.export,
      });
      if (isError) throw new Error(text);
      said = { text, requests: Math.min(said.requests, stats.requests) };
    });
    const least = await timed(async () => {
      for (const round of floor) await Promise.all(round.map(round === CONFIGS || round === ALL_CONFIGS ? paced : bare));
    });
    if (run > 0) ratios.push(ours / least);
  }
  rows.push({ name, args, ratios, requests: said.requests, characters: said.text.length });
}
console.log(JSON.stringify(rows));
agent.destroy();
await runtime.close();
