/**
 * Serves a cluster in a separate process, and tells the parent its address and what to ask about. It responds at once, and says in
 * the header `x-work` what the request would have cost. Its time follows the program's, which comes in the header `x-elapsed`.
 */
import { subscribe } from 'node:diagnostics_channel';
import { IncomingMessage, ServerResponse } from 'node:http';
import { Server } from 'node:https';
import { compileEndpoints } from 'fake-proxmox/endpoints.ts';
import { loadFacts } from 'fake-proxmox/facts.ts';
import { createNodeStates } from 'fake-proxmox/outages/node-states.ts';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createDemoServer } from 'fake-proxmox/server.ts';
import { demoTokens } from 'fake-proxmox/world/access-data.ts';
import { createWorld } from 'fake-proxmox/world/create-world.ts';
import { z } from 'zod';
import { viewAt } from '../../../src/view/views.ts';
import { workOf } from './work.ts';

/** Without a `size`, the cluster is the healthy one, which has no backup server. */
const Options = z.object({
  size: z.object({ nodes: z.number(), guests: z.number() }).optional(),
  epoch: z.number(),
  pages: z.array(z.string()),
});
const { size, epoch, pages } = Options.parse(JSON.parse(process.argv[2] ?? ''));

// The world is built on a fixed date. The servers start on the real one, because TLS checks their certificates against it.
const startedAt = Date.now();
let elapsed = 0;
Date.now = () => epoch;
// healthy-world.ts reads the date as it loads.
const world = size ? createWorld({ ...size, now: epoch }) : (await import('../healthy-world.ts')).healthyWorld();
Date.now = () => startedAt + elapsed;

const [entryNode, node] = world.nodes.map(({ node }) => node);
if (entryNode === undefined || node === undefined) throw new Error('the cluster needs at least two nodes');
const vmid = [...world.guests.values()].findLast(
  (one) => one.type === 'qemu' && one.node === node && one.power === 'running',
)?.vmid;
const upid = world.tasks.get(entryNode)?.find(({ type }) => type === 'vzdump')?.upid;
if (vmid === undefined || upid === undefined) throw new Error(`${node} needs a running VM, and ${entryNode} a backup task`);

const { release } = world;
const facts = await loadFacts(release);
const endpoints = compileEndpoints(facts);
const stateOf = createNodeStates(world);
const demo = await createDemoServer({ world, facts, release, stateOf, authDelayMs: 0, entryNodes: [entryNode] });
const backupServer = size && (await startBackupServer({ world, now: demo.now }, { history: 7 }));

/** Adds a header to those that `writeHead` gets. `setHeader` would merge the two `Connection` headers that pveproxy can send. */
function addHeader(response: ServerResponse, name: string, value: string): void {
  const { writeHead } = response;
  response.writeHead = (...args: unknown[]) => {
    const headers = args.pop();
    const extended = Array.isArray(headers) ? [...headers, name, value] : Object.assign({ [name]: value }, headers);
    return Reflect.apply(writeHead, response, [...args, extended]);
  };
}

const Started = z.object({
  request: z.instanceof(IncomingMessage),
  response: z.instanceof(ServerResponse),
  server: z.instanceof(Server),
});
subscribe('http.server.request.start', (message) => {
  const { request, response, server } = Started.parse(message);
  elapsed = Number(request.headers['x-elapsed'] ?? 0);
  addHeader(response, 'x-work', JSON.stringify(workOf(request, endpoints, entryNode)));
  // Idle connections are closed on the simulated clock, by network.mjs.
  server.keepAliveTimeout = 0;
  server.headersTimeout = 0;
  // The log of requests would otherwise keep growing.
  demo.requests.length = 0;
});

const questionsOf = (page: string) => Object.values(viewAt(page.replace('VMID', String(vmid))).questions);
process.on('disconnect', () => process.exit());
process.send?.({
  url: demo.url,
  ca: demo.ca,
  logs: demoTokens(world).logs,
  server: backupServer && { url: backupServer.url, ca: backupServer.ca, auditor: backupServer.token('auditor') },
  subjects: { node, vmid, upid },
  questions: Object.fromEntries(pages.map((page) => [page, questionsOf(page)])),
});
