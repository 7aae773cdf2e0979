/**
 * The inventory is the cluster's resource list: all guests, nodes, storages and pools, with their last reported state. Each
 * node's status daemon, pvestatd, supplies its part, and the entry node, which receives our requests, serves the list.
 */

import { cleaned } from '../../answer/shown-text.ts';
import { formatDuration } from '../../answer/units.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { ApiError } from '../../api/errors.ts';
import { boolOf, byText, intOf, listOf, numberOf, type Raw, rawOf, tagsOf, textOf, timeOf, vmidOf } from '../../api/lenient.ts';
import type { Outage } from '../../api/outage.ts';
import { type Gaps, mergeGaps, type ReadProblem } from '../../api/reading.ts';
import type { ApiResponse } from '../../api/response.ts';
import type { Session } from '../../api/session.ts';
import { cleanText } from '../../redact/plain-text.ts';
import { derive } from '../../util/collections/derive.ts';
import { onlyWith, phrase, type Words } from '../../util/words/phrase.ts';
import type { Call } from '../api/call.ts';
import { metricsAge, type UptimeSample } from '../api/metrics-age.ts';
import { isReachable, type NodeState, nodeState, stateText, storageStatus } from './node-state.ts';
import { parseContent } from './storage-kinds.ts';

export type GuestType = 'qemu' | 'lxc';

/** A guest in the cluster's resource list. Each node refreshes its entries about every 10 s. */
export interface Guest {
  readonly vmid: number;
  readonly type: GuestType;
  /** Absent if the guest's node hasn't reported for several minutes. */
  readonly name: string | undefined;
  readonly node: string;
  /** `running`, `stopped`, `paused`, `prelaunch`, `suspended`, ...; `unknown` while its node is offline or not reporting. */
  readonly status: string;
  readonly template: boolean;
  readonly lock: string | undefined;
  readonly pool: string | undefined;
  readonly tags: readonly string[];
  readonly haState: string | undefined;
  /** Usage as a fraction (0..1) of the assigned CPUs. */
  readonly cpu: number | undefined;
  readonly maxCpu: number | undefined;
  /** In bytes. */
  readonly mem: number | undefined;
  readonly maxMem: number | undefined;
  /** What a running VM takes on its host, in bytes (9.0 and later). */
  readonly memHost?: number | undefined;
  /**
   * In bytes. `disk` is the used space, known only for running containers; `maxDisk` is the size of the boot disk or root file
   * system.
   */
  readonly disk: number | undefined;
  readonly maxDisk: number | undefined;
  /** In seconds. */
  readonly uptime: number | undefined;
  /** Bytes since the guest's process started. A migration starts a new process. */
  readonly counters?: Readonly<Record<'diskRead' | 'diskWrite' | 'netIn' | 'netOut', number | undefined>> | undefined;
  /** True if pvestatd seems to have had no answer from QEMU. It then lists "running", and the host's view of the memory. */
  readonly isGuessed?: true | undefined;
  /**
   * In bytes, and only from a VM's live status: the memory that the balloon leaves the VM, the memory that its operating
   * system sees, and the amount that this has swapped out.
   */
  readonly balloon?: number | undefined;
  readonly memSeen?: number | undefined;
  readonly swappedOut?: number | undefined;
  /** Only set if the guest's live status was read. */
  readonly vitals?: Vitals | undefined;
}

/** Evidence from a VM's live status of whether it still responds. Times are in seconds. */
interface Vitals {
  /** When the status was read, by our clock. */
  readonly readAt: number;
  /** False if the inventory, a few seconds earlier, had it stopped or halted. */
  readonly wasRunning: boolean;
  /** True if QEMU's monitor didn't answer. */
  readonly isMonitorSilent: boolean;
  /** When its balloon driver last reported, by its node's clock. */
  readonly reportedAt: number | undefined;
  /** For how long it has accessed none of its disks. */
  readonly disksIdle: number | undefined;
}

export interface Node extends NodeState {
  readonly node: string;
  /** Age in seconds of the node's last report, which contains its metrics and guest states. Only set if a report is overdue. */
  readonly reportedAgo?: number;
  /** False if the node reports no metrics or the token can't see them. */
  readonly hasMetrics: boolean;
  readonly cpu: number | undefined;
  readonly maxCpu: number | undefined;
  readonly mem: number | undefined;
  readonly maxMem: number | undefined;
  readonly disk: number | undefined;
  readonly maxDisk: number | undefined;
  readonly uptime: number | undefined;
  readonly haState: string | undefined;
}

/** A storage as seen from one node. */
export type StorageRow = Readonly<ReturnType<typeof parseStorage>[number]>;

/** A snapshot of `/cluster/resources`, grouped by resource type and sorted. */
export interface Inventory {
  readonly guests: readonly Guest[];
  readonly nodes: readonly Node[];
  readonly storages: readonly StorageRow[];
  readonly pools: readonly string[];
  /** SDN zones and fabrics, with a row for each node. */
  readonly networks: readonly { readonly id: string; readonly node: string; readonly type: string; readonly status: string }[];
  /** When the inventory was read, in seconds since the epoch according to the entry node's clock. Used to calculate start times. */
  readonly readAt: number;
  /** How many seconds the entry node's clock is ahead of ours; 0 if the node doesn't report the time. */
  readonly clockAhead: number;
}

/**
 * Reads the inventory in one request, regardless of cluster size. Coverage varies by resource type: see `guestCoverage`,
 * `storageCoverage` and `nodeCoverage`.
 *
 * Source: GET /cluster/resources.
 */
export async function readInventory(call: Call): Promise<Inventory> {
  // Parsing is the slowest step when there are thousands of guests, so parse each response once and share the result between calls.
  const response = await call.get('/cluster/resources', {});
  const corrections = correctionsOf(call);
  const parsed = corrections.size === 0 ? derive(response, inventoryFromResponse) : inventoryFromResponse(response, corrections);
  const inventory = markStaleNodes(call.session, parsed);
  // Every token can see the nodes, so a list with no nodes must be incomplete.
  if (inventory.nodes.length === 0) {
    throw new ApiError('malformed-answer', "The cluster's resource list contains no nodes, so it is incomplete.", {
      hint: 'Try again in a minute; the node may still be starting.',
    });
  }
  return inventory;
}

type Corrections = ReadonlyMap<string, Partial<NodeState>>;

/**
 * Returns the call's own mutable map of corrections to nodes' states. `out-of-cluster.ts` fills it, for example when a node
 * that is listed as offline responds.
 */
export const correctionsOf = oncePerCall((_: Call) => new Map<string, Partial<NodeState>>());

/** The inventory as it was last read, if that was recent. It may be out of date. */
export function lastInventory(session: Session): Inventory | undefined {
  const response = session.last('/cluster/resources');
  return response !== undefined && Array.isArray(response.data) ? derive(response, inventoryFromResponse) : undefined;
}

/** The last uptime seen for each node, by session. */
const uptimeSamples = new WeakMap<Session, Map<string, UptimeSample>>();

/**
 * Returns the inventory with `reportedAgo` set on nodes whose data is stale. When a node stops reporting, its listed uptime
 * stands still. That shows against its live uptime, or else against a sample that is saved here on every read.
 *
 * @param liveUptimes read directly from the nodes
 */
export function markStaleNodes(
  session: Session,
  inventory: Inventory,
  liveUptimes: ReadonlyMap<string, number> = new Map(),
): Inventory {
  const at = inventory.readAt - inventory.clockAhead;
  const samples = uptimeSamples.get(session) ?? new Map<string, UptimeSample>();
  uptimeSamples.set(session, samples);
  const staleAges = new Map<string, number>();
  for (const { node, uptime, reports } of inventory.nodes) {
    if (uptime === undefined || !reports) continue;
    const liveUptime = liveUptimes.get(node);
    const reference = liveUptime === undefined ? samples.get(node) : { started: at - liveUptime, uptime, at };
    const { age: staleForSeconds, seen: newSample } = metricsAge(reference, uptime, at);
    samples.set(node, newSample);
    if (staleForSeconds !== undefined) staleAges.set(node, staleForSeconds);
  }
  if (staleAges.size === 0) return inventory;
  const nodes = inventory.nodes.map((n) => {
    const reportedAgo = staleAges.get(n.node);
    return reportedAgo === undefined ? n : { ...n, reportedAgo };
  });
  return { ...inventory, nodes };
}

function inventoryFromResponse({ data, at, clockOffset = 0 }: ApiResponse, corrections?: Corrections): Inventory {
  return parseInventory(data, { at: at / 1000, ahead: clockOffset / 1000 }, corrections);
}

/** @param clock the local time of the read and the entry node's clock offset, in seconds */
export function parseInventory(data: unknown, clock = { at: 0, ahead: 0 }, corrections: Corrections = new Map()): Inventory {
  const { guests, nodesByName, storageRows, pools, networks } = splitByType(listOf(data, 'the inventory'));
  applyCorrections(nodesByName, corrections);
  const nodes = [...nodesByName.values()];
  const absentNodes = new Set(nodes.filter(({ status }) => status !== 'online').map(({ node }) => node));
  for (const [i, guest] of guests.entries()) if (absentNodes.has(guest.node)) guests[i] = withoutState(guest);
  const storages = storageRows.flatMap(({ row, node }) => parseStorage(row, node, nodesByName.get(node) ?? nodeState(undefined)));
  guests.sort((a, b) => a.vmid - b.vmid || byText(a.type, b.type));
  nodes.sort((a, b) => byText(a.node, b.node));
  storages.sort((a, b) => byText(a.storage, b.storage) || byText(a.node, b.node));
  networks.sort((a, b) => byText(a.id, b.id) || byText(a.node, b.node));
  return {
    guests,
    nodes,
    storages,
    pools: pools.sort(byText),
    networks,
    readAt: clock.at + clock.ahead,
    clockAhead: clock.ahead,
  };
}

type Network = Inventory['networks'][number];

interface Resources {
  readonly guests: Guest[];
  readonly nodesByName: Map<string, Node>;
  /** Not parsed yet, because a storage's status depends on the state of its node. */
  readonly storageRows: { readonly row: Raw; readonly node: string }[];
  readonly pools: string[];
  readonly networks: Network[];
}

function splitByType(rows: readonly Raw[]): Resources {
  const resources: Resources = { guests: [], nodesByName: new Map(), storageRows: [], pools: [], networks: [] };
  const seenIds = new Set<string>();
  for (const row of rows) {
    // A guest that is migrating can be listed twice.
    const id = textOf(row['id']) ?? '';
    if (id !== '' && seenIds.has(id)) continue;
    seenIds.add(id);
    addResource(resources, row);
  }
  return resources;
}

function addResource({ guests, nodesByName, storageRows, pools, networks }: Resources, row: Raw): void {
  const type = textOf(row['type']);
  const node = textOf(row['node']);
  if (type === 'pool') pushText(pools, row['pool'] ?? textOf(row['id'])?.replace(/^\/?pool\//, ''));
  // Every other type of resource belongs to a node.
  if (node === undefined) return;
  if (type === 'qemu' || type === 'lxc' || type === 'openvz') {
    const guest = parseGuest(row, type === 'qemu' ? 'qemu' : 'lxc', node);
    if (guest !== undefined) guests.push(guest);
  } else if (type === 'node') nodesByName.set(node, parseNode(row, node));
  else if (type === 'storage') storageRows.push({ row, node });
  else if (type === 'sdn' || type === 'network') networks.push(parseNetwork(row, node));
}

/** A node that is corrected to `unknown` loses its listed metrics, and an unlisted node is added. */
function applyCorrections(nodesByName: Map<string, Node>, corrections: Corrections): void {
  for (const [node, correction] of corrections) {
    const listedNode = correction.status === 'unknown' ? undefined : nodesByName.get(node);
    nodesByName.set(node, { ...(listedNode ?? parseNode({}, node)), ...correction });
  }
}

function parseNetwork(row: Raw, node: string): Network {
  return {
    id: textOf(row['sdn']) ?? textOf(row['network']) ?? textOf(row['id']) ?? '',
    node,
    type: textOf(row['network-type']) ?? 'zone',
    status: textOf(row['status']) ?? 'unknown',
  };
}

function parseGuest(row: Raw, type: GuestType, node: string | undefined): Guest | undefined {
  const vmid = vmidOf(row['vmid']) ?? vmidOf(/(\d+)$/.exec(textOf(row['id']) ?? '')?.[1]);
  if (vmid === undefined || node === undefined) return undefined;
  const status = textOf(row['status']) ?? 'unknown';
  const running = status === 'running';
  const cpu = numberOf(row['cpu']);
  const isGuessed = type === 'qemu' && running && lacksQemuFigures(row);
  return {
    vmid,
    type,
    name: cleaned(row['name']),
    node,
    status,
    template: boolOf(row['template']) ?? false,
    lock: cleaned(row['lock']),
    pool: cleaned(row['pool']),
    tags: tagsOf(row['tags']).map((tag) => cleanText(tag)),
    haState: textOf(row['hastate']),
    // QEMU's own threads count too, and can take a VM beyond its CPUs.
    cpu: running && cpu !== undefined ? Math.min(1, cpu) : undefined,
    maxCpu: numberOf(row['maxcpu']),
    mem: running ? numberOf(row['mem']) : undefined,
    maxMem: numberOf(row['maxmem']),
    memHost: running ? numberOf(row['memhost']) : undefined,
    // The host doesn't know a VM's disk usage, so the API's 0 is meaningless.
    disk: type === 'lxc' && running ? numberOf(row['disk']) : undefined,
    maxDisk: numberOf(row['maxdisk']),
    uptime: running ? numberOf(row['uptime']) : undefined,
    counters: running ? parseCounters(row, isGuessed) : undefined,
    isGuessed: isGuessed || undefined,
  };
}

function parseCounters(row: Raw, isGuessed: boolean): Guest['counters'] {
  return {
    diskRead: isGuessed ? undefined : numberOf(row['diskread']),
    diskWrite: isGuessed ? undefined : numberOf(row['diskwrite']),
    netIn: numberOf(row['netin']),
    netOut: numberOf(row['netout']),
  };
}

/**
 * Whether a VM's row has only what the host knows. The disk counters come from QEMU, and any VM that has booted from a disk
 * has read something.
 */
function lacksQemuFigures(row: Raw): boolean {
  const hasNoDiskIo = numberOf(row['diskread']) === 0 && numberOf(row['diskwrite']) === 0;
  if (!hasNoDiskIo) return false;
  const hostMemory = numberOf(row['memhost']);
  return hostMemory === undefined || hostMemory === numberOf(row['mem']);
}

/**
 * Reads a guest directly from its node, for when the node has stopped reporting to the cluster.
 *
 * Source: GET /nodes/{node}/{qemu|lxc}/{vmid}/status/current (VM.Audit).
 */
export async function readGuestFromNode(call: Call, listedGuest: Guest): Promise<Guest> {
  const { vmid, node, type } = listedGuest;
  const row = rawOf((await call.get(`/nodes/{node}/${type}/{vmid}/status/current`, { node, vmid })).data);
  // Drop `cpu`, which is unreliable here: each API worker process reports 0 the first time it is asked.
  const asInResourceList = { vmid, cpu: undefined, maxcpu: row['cpus'], status: row['qmpstatus'] ?? row['status'] };
  const guest = parseGuest({ ...row, ...asInResourceList }, type, node);
  return guest === undefined ? listedGuest : { ...guest, pool: listedGuest.pool, haState: listedGuest.haState };
}

/** Clears a guest's state and metrics, because the cluster keeps serving an offline node's last report for several minutes. */
function withoutState(guest: Guest): Guest {
  return { ...guest, status: 'unknown', cpu: undefined, mem: undefined, disk: undefined, uptime: undefined, counters: undefined };
}

function parseNode(row: Raw, node: string): Node {
  const maxMem = numberOf(row['maxmem']);
  return {
    node,
    ...nodeState(textOf(row['status'])),
    hasMetrics: maxMem !== undefined,
    cpu: numberOf(row['cpu']),
    maxCpu: intOf(row['maxcpu']),
    mem: numberOf(row['mem']),
    maxMem,
    disk: numberOf(row['disk']),
    maxDisk: numberOf(row['maxdisk']),
    uptime: timeOf(row['uptime']),
    haState: textOf(row['hastate']),
  };
}

function parseStorage(row: Raw, node: string, state: NodeState) {
  const storage = textOf(row['storage']) ?? textOf(row['id'])?.split('/').at(-1);
  if (storage === undefined) return [];
  const total = numberOf(row['maxdisk']);
  return [
    {
      storage,
      node,
      plugin: textOf(row['plugintype']),
      /** `inactive`: the node can't reach the storage. `unknown`: the node is offline or not reporting. */
      status: storageStatus(textOf(row['status']), state),
      shared: boolOf(row['shared']) ?? false,
      content: parseContent(row['content']),
      /** Used and total space, in bytes. */
      used: total === undefined || total === 0 ? undefined : numberOf(row['disk']),
      total: total === 0 ? undefined : total,
    },
  ];
}

function pushText(list: string[], value: unknown): void {
  const text = cleaned(value);
  if (text !== undefined) list.push(text);
}

/** Checks whether the inventory includes every guest, or some are hidden from the token. */
export function guestCoverage(call: Call): Promise<Gaps> {
  return call.rights.canSeeAll({ privilege: 'VM.Audit', under: '/vms', what: 'guests' });
}

/** Checks whether the inventory includes every storage, or some are hidden from the token. */
export function storageCoverage(call: Call): Promise<Gaps> {
  return call.rights.canSeeAll({ privilege: 'Datastore.Audit', under: '/storage', what: 'storages' });
}

/** Whether the inventory has metrics for all nodes. The nodes themselves are always listed. */
export async function nodeCoverage(call: Call, inventory: Inventory): Promise<Gaps> {
  const staleGaps = staleInventoryGaps(inventory);
  if (inventory.nodes.every((n) => n.hasMetrics || !n.reports)) return staleGaps;
  return mergeGaps(staleGaps, await call.rights.canSeeAll({ privilege: 'Sys.Audit', under: '/nodes', what: 'node metrics' }));
}

/** Whether the node exists and is online. A node that has responded during this call counts as online. */
export function isOnline(nodes: readonly Pick<Node, 'node' | 'status' | 'responds'>[], name: string): boolean {
  return nodes.some((n) => n.node === name && isReachable(n));
}

/** Returns the sorted names of the online nodes. */
export function onlineNodes(inventory: Inventory): readonly string[] {
  return inventory.nodes.filter(isReachable).map(({ node }) => node);
}

/** Storages worth querying: those that are available, and those with an unknown status whose node is online. */
export function queryableStorages(inventory: Inventory): readonly StorageRow[] {
  const online = new Set(onlineNodes(inventory));
  // If any node has reported the status of a shared storage, ignore the nodes that list it as unknown.
  const reportedShared = new Set(inventory.storages.flatMap((s) => (s.shared && s.status !== 'unknown' ? [s.storage] : [])));
  return inventory.storages.filter(({ storage, node, status, shared }) => {
    if (status !== 'unknown') return status === 'available';
    const isReportedElsewhere = shared && reportedShared.has(storage);
    return online.has(node) && !isReportedElsewhere;
  });
}

/** Reports a problem for each node that isn't online, because its guests' names and metrics are missing or stale. */
export function offlineGaps(inventory: Inventory, onlyNodes?: ReadonlySet<string>): Gaps {
  const unreachableNodes = inventory.nodes.filter((n) => !isReachable(n) && (onlyNodes === undefined || onlyNodes.has(n.node)));
  return {
    problems: unreachableNodes.map((n) => ({
      where: { node: n.node },
      kind: 'node-unreachable' as const,
      message: phrase`The node is ${unreachedText(n)}`,
      isOffline: n.status === 'offline',
    })),
    coverage: unreachableNodes.length === 0 ? 'complete' : 'partial',
    hidden: [],
  };
}

/** Completes "pve2 is", for a node that isn't reachable. */
export function unreachedText(node: Node): Words {
  if (node.silence !== undefined) return phrase`${stateText(node)}, and asking it failed. ${node.silence}`;
  return phrase`${stateText(node)}, so it wasn't asked.`;
}

/** Describes a node that is up but not reporting. `age` is that of its last report. */
function notReporting(node: string, age?: string): Outage {
  return {
    what: age === undefined ? `${node} reports no status or usage data` : `status and usage data from ${node} are ${age} old`,
    isLag: age !== undefined,
    next: phrase`${onlyWith(['get_node_status', 'get_guest_status'], 'get_node_status and get_guest_status query the node directly.')} If this persists, run on ${node}: systemctl status pvestatd. A storage that hangs can block it.`,
  };
}

/** Whether the node's report to the cluster is overdue, so that its metrics and guest states are out of date. */
export function isStale(node: Node): node is Node & { readonly reportedAgo: number } {
  return node.reportedAgo !== undefined;
}

/** Reports missing or stale inventory data, and the nodes responsible. */
export function staleInventoryGaps(inventory: Inventory, onlyNodes?: ReadonlySet<string>): Gaps {
  const problems = inventory.nodes.flatMap((member): ReadProblem[] => {
    const { node, status, reports } = member;
    const isInScope = onlyNodes === undefined || onlyNodes.has(node);
    if (status !== 'online' || !isInScope) return [];
    if (isStale(member)) {
      const age = formatDuration(member.reportedAgo);
      const message = `Its usage data and guest status are ${age} old.`;
      return [{ where: { node }, kind: 'timeout', message, outage: notReporting(node, age) }];
    }
    if (reports) return [];
    const message = "Online, but not reporting: its guests' names, status and usage are missing.";
    return [{ where: { node }, kind: 'timeout', message, outage: notReporting(node) }];
  });
  return mergeGaps(offlineGaps(inventory, onlyNodes), {
    problems,
    coverage: problems.length === 0 ? 'complete' : 'partial',
    hidden: [],
  });
}
