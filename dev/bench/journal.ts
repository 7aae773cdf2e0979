/**
 * Compares the digest of pve1's last day with the time it takes to send the same requests and parse the responses. Each request
 * needs the cursor of the one before, so they are sent one after the other. journal-rows.mjs reads the JSON that this prints.
 */
import { subscribe } from 'node:diagnostics_channel';
import { ClientRequest } from 'node:http';
import { Agent, get } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { createCall } from '../../src/pve/api/call.ts';
import { readDigests } from '../../src/pve/logs/read-digest.ts';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { DAY } from '../../src/util/time/durations.ts';
import { settingsFor } from '../../test/support/harness.ts';
import { readPeakMiB } from './peak-memory.mjs';

const Cluster = z.object({ url: z.string(), ca: z.string(), logs: z.object({ id: z.string(), secret: z.string() }) });
const [, , given = '', runs = '9'] = process.argv;
const { url, ca, logs } = Cluster.parse(JSON.parse(given));

const sent: string[] = [];
const Started = z.object({ request: z.instanceof(ClientRequest) });
subscribe('http.client.request.start', (message) => sent.push(Started.parse(message).request.path));

const tls = { verify: true, caPem: ca, fingerprints: [] };
const runtime = createRuntime(
  settingsFor({ name: 'bench', urls: [url], tokenId: logs.id, tokenSecret: new Secret(logs.secret), tls, timeoutMs: 10_000 }),
);
const agent = new Agent({ keepAlive: true, ca });

async function digest(): Promise<void> {
  const now = Date.now() / 1000;
  // On a slow machine, the usual time limit would end the read early.
  const call = createCall(runtime.session(), { budgetMs: 300_000 });
  const { data, ...gaps } = await readDigests(call, ['pve1'], { from: now - DAY, to: now });
  if (data[0]?.isWhole !== true) throw new Error(`the journal was not read in full: ${JSON.stringify(gaps)}`);
}

function raw(path: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const request = get(
      url + path,
      { agent, headers: { authorization: `PVEAPIToken=${logs.id}=${logs.secret}` } },
      (response) => {
        // As in src/api/http-client.ts, keep the connection open even if the first of two `Connection` headers says `close`.
        request.shouldKeepAlive = /keep-alive$/i.test(response.headers.connection ?? '');
        const isPacked = response.headers['content-encoding'] === 'gzip';
        resolve(buffer(response).then((body) => JSON.parse(String(isPacked ? gunzipSync(body) : body))));
      },
    );
    request.on('error', (error) => (request.reusedSocket ? resolve(raw(path)) : reject(error)));
  });
}

async function measure() {
  sent.length = 0;
  const cpuBefore = process.cpuUsage();
  const began = performance.now();
  await digest();
  const ms = performance.now() - began;
  const { user, system } = process.cpuUsage(cpuBefore);
  const peakMiB = readPeakMiB();
  const paths = [...sent];
  const rawBegan = performance.now();
  for (const path of paths) await raw(path);
  return { ratio: ms / (performance.now() - rawBegan), ms, cpuMs: (user + system) / 1000, peakMiB, requests: paths.length };
}

// The cluster, too, is slow at first.
await raw('/api2/json/nodes/pve1/journal?lastentries=10000');
const first = await measure();
const later = [];
for (let run = 0; run < Number(runs); run += 1) later.push(await measure());
const median = later.sort((a, b) => a.ratio - b.ratio)[Math.floor(later.length / 2)];
console.log(JSON.stringify({ ...median, firstRatio: first.ratio, peakMiB: first.peakMiB }));
agent.destroy();
await runtime.close();
