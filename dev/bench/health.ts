/**
 * Measures one cold call of a tool that sends many requests, a follow-up, and the time that the same requests take when they are sent
 * raw with the same limits. health-rows.mjs runs this script and reads the JSON that it prints.
 */
import { subscribe } from 'node:diagnostics_channel';
import { ClientRequest } from 'node:http';
import { Agent, get } from 'node:https';
import { z } from 'zod';
import { createLimits } from '../../src/api/limits.ts';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { settingsFor } from '../../test/support/harness.ts';
import { toolNamed } from '../../test/support/tool-named.ts';
import { readPeakMiB } from './peak-memory.mjs';

const Host = z.object({ url: z.string(), ca: z.string(), auditor: z.object({ id: z.string(), secret: z.string() }) });
type Host = z.infer<typeof Host>;
const [, , given = '', tool = 'check_health'] = process.argv;
const { server, ...cluster } = Host.extend({ server: Host.optional() }).parse(JSON.parse(given));

/** The URLs requested since this list was last emptied. */
const sent: URL[] = [];
const Started = z.object({ request: z.instanceof(ClientRequest) });
subscribe('http.client.request.start', (message) => {
  const { request } = Started.parse(message);
  sent.push(new URL(request.path, `https://${request.getHeader('host')}`));
});

const settingsOf = ({ url, ca, auditor }: Host) => ({
  name: 'bench',
  urls: [url],
  tokenId: auditor.id,
  tokenSecret: new Secret(auditor.secret),
  tls: { verify: true, caPem: ca, fingerprints: [] },
  timeoutMs: 10_000,
});
const backupServers = new Map(server && [['bench', settingsOf(server)]]);
const runtime = createRuntime({ ...settingsFor(settingsOf(cluster)), backupServers });

async function ask() {
  const began = performance.now();
  const { text, isError } = await runTool(toolNamed(tool), {}, [runtime.session(), ...runtime.backupServers()], {
    form: 'text',
    maxChars: 10_000,
  });
  if (isError) throw new Error(text);
  return { ms: performance.now() - began, paths: sent.splice(0) };
}

const agent = new Agent({ keepAlive: true, ca: [cluster.ca, ...(server ? [server.ca] : [])] });

function raw(url: URL): Promise<void> {
  const authorization =
    url.origin === server?.url
      ? `PBSAPIToken=${server.auditor.id}:${server.auditor.secret}`
      : `PVEAPIToken=${cluster.auditor.id}=${cluster.auditor.secret}`;
  return new Promise((resolve, reject) => {
    const request = get(url, { agent, headers: { authorization } }, (response) => {
      // As in src/api/http-client.ts, keep the connection open even if the first of two `Connection` headers says `close`.
      request.shouldKeepAlive = true;
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve(response.statusCode === 200 ? JSON.parse(Buffer.concat(chunks).toString()) : undefined));
    });
    request.on('error', (error) => (request.reusedSocket ? resolve(raw(url)) : reject(error)));
  });
}

async function timeRaw(urls: readonly URL[]): Promise<number> {
  const [ofCluster, ofServer] = [createLimits(), createLimits()];
  const began = performance.now();
  await Promise.all(
    urls.map((url) => {
      if (url.origin === server?.url) return ofServer.run(undefined, () => raw(url));
      const node = /\/nodes\/([^/]+)\//.exec(url.pathname)?.[1];
      ofCluster.allowFullConcurrency(node);
      return ofCluster.run(node, () => raw(url));
    }),
  );
  return performance.now() - began;
}

const before = process.cpuUsage();
const first = await ask();
const { user, system } = process.cpuUsage(before);
const cpuMs = (user + system) / 1000;
const peakMiB = readPeakMiB();
const second = await ask();
const ratio = first.ms / (await timeRaw(first.paths));
const toServer = first.paths.filter(({ origin }) => origin === server?.url).length;
const requests = { toCluster: first.paths.length - toServer, toServer, again: second.paths.length };
console.log(JSON.stringify({ ratio, ms: first.ms, cpuMs, peakMiB, ...requests }));
agent.destroy();
await runtime.close();
