/** Serves the healthy cluster in a separate process. Each request waits for a worker of its node, and holds it for a realistic time. */
import { apiPathOf, localNode, type ParsedRequest } from 'fake-proxmox/answer.ts';
import { compileEndpoints } from 'fake-proxmox/endpoints.ts';
import { startEntryNode } from 'fake-proxmox/entry-node.ts';
import { loadFacts } from 'fake-proxmox/facts.ts';
import { createNodeStates } from 'fake-proxmox/outages/node-states.ts';
import { createResponder, type Outcome } from 'fake-proxmox/respond.ts';
import { createAuthority } from 'fake-proxmox/tls.ts';
import { demoTokens } from 'fake-proxmox/world/access-data.ts';
import { healthyWorld } from './healthy-world.ts';

const WORKERS = 3;
const LATENCY_MS = 20;
const SMARTCTL_MS = 150;
const OTHER_MS = 5;
/** How long a request holds its worker. These are estimates, not measurements. */
const WORK_MS: readonly (readonly [RegExp, number])[] = [
  [/\/disks\/list$/, 500],
  [/\/disks\/smart$/, SMARTCTL_MS],
  [/\/disks\/lvm/, 100],
  [/\/disks\/zfs/, 30],
  [/\{node\}\/storage$/, 400],
  [/\/(?:content|prunebackups)$/, 200],
  [/\/(?:services|apt\/versions)$/, 500],
  [/\/agent\/|\{vmid\}\/status\/current$/, 20],
];

const world = healthyWorld();
const facts = await loadFacts(world.release);
const endpoints = compileEndpoints(facts);
const responder = createResponder({ world, facts, release: world.release, stateOf: createNodeStates(world) });
/** For each daemon of each node, when each of its workers is next free. */
const freeAt = new Map<string, readonly number[]>();

function workOf(template: string, node: string, { values }: ParsedRequest): number {
  const ms = WORK_MS.find(([pattern]) => pattern.test(template))?.[1] ?? OTHER_MS;
  const runsSmartctl = template.endsWith('/disks/list') && values.get('skipsmart') !== '1';
  return runsSmartctl ? ms + SMARTCTL_MS * world.disks(node).disks.length : ms;
}

/** Books the first free worker, and returns the time until it has finished. */
function book(request: ParsedRequest): number {
  const route = endpoints.match(apiPathOf(request.path)?.path.split('/').slice(1) ?? []);
  if (route === undefined) throw new Error(`no endpoint for ${request.path}`);
  const endpoint = endpoints.get(route.template);
  const node = route.params[endpoint?.proxyto ?? ''] ?? request.node;
  const daemon = `${node} ${endpoint?.protected ? 'pvedaemon' : 'pveproxy'}`;
  const [first = 0, ...others] = (freeAt.get(daemon) ?? Array<number>(WORKERS).fill(0)).toSorted((a, b) => a - b);
  const now = performance.now();
  const end = Math.max(first, now) + workOf(route.template, node, request);
  freeAt.set(daemon, [end, ...others]);
  return end - now;
}

function respond(request: ParsedRequest): Outcome {
  const outcome = responder.respond(request);
  return outcome.reply === undefined ? outcome : { ...outcome, delayMs: LATENCY_MS + book(request) };
}

const authority = await createAuthority();
const { url, fingerprint } = await startEntryNode({
  node: localNode(world),
  responder: { ...responder, respond },
  authority,
  port: 0,
  idleTimeoutMs: 5_000,
});
process.on('message', () => process.send?.({ total: responder.requests.length }));
process.on('disconnect', () => process.exit());
process.send?.({ url, fingerprint, auditor: demoTokens(world).auditor });
