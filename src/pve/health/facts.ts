/**
 * All facts that health checks use, how each is read, and how many requests that takes. They are in order of importance: if the
 * budget doesn't cover all of them, earlier ones take precedence.
 */

import type { Call } from '../../api/call.ts';
import { complete, NO_GAPS, withGaps } from '../../api/reading.ts';
import { readBackupJobs } from '../backups/read-jobs.ts';
import { readRulesOfLevel, readSecurityGroups } from '../firewall/read-rules.ts';
import { agentRight, mayAskAgent, readAgentState } from '../guests/read-agent.ts';
import { agentEnabled, parseGuestConfig } from '../guests/read-guest-config.ts';
import { readPending } from '../guests/read-pending.ts';
import { readSnapshots } from '../guests/read-snapshots.ts';
import { readHa } from '../ha/read-ha.ts';
import { readReplication } from '../ha/read-replication.ts';
import { readClusterStatus, readQuorum } from '../inventory/read-cluster-status.ts';
import { readCertificates } from '../maintenance/read-certificates.ts';
import { readMetricServers } from '../maintenance/read-cluster-config.ts';
import { readRepositories } from '../maintenance/read-updates.ts';
import { nearlyFull, readFillings } from '../metrics/read-fillings.ts';
import { readMetrics } from '../metrics/read-metrics.ts';
import { readDisks, readThinPools, readZfsPools } from '../nodes/read-disks.ts';
import { readDns, readNodeClock, readNodeStatus, readServices, readSubscription } from '../nodes/read-node-status.ts';
import { readNodeVersions } from '../nodes/read-node-versions.ts';
import { readSdn } from '../sdn/read-sdn.ts';
import { hiddenDetails } from '../storage/read-backups.ts';
import { readGuestVolumes } from '../storage/read-guest-volumes.ts';
import { mergeStorages, readStorageDefinitions } from '../storage/read-storage.ts';
import { readDay } from '../tasks/read-day.ts';
import { readNotifications } from '../tasks/read-notifications.ts';
import {
  askedNodes,
  askNodes,
  audited,
  type Fact,
  type FactEntry,
  type Lack,
  lacksOf,
  ofCluster,
  offlineLacks,
  ofNodes,
  type PerNode,
  type ReadContext,
  type Scope,
  seen,
} from './fact.ts';
import {
  FEW_NODES,
  MAX_MISSING,
  readAccessReview,
  readBackups,
  readCeph,
  readInside,
  readNetworks,
  readRuns,
  readUpdateLists,
  readVnetFirewalls,
} from './read-combined.ts';
import { ofGuests, readEveryFirewall, readFullScan, statesOf } from './read-guests.ts';

/** Maximum number of storages whose growth is read. */
export const MAX_FILLING = 2;

const guests = known(({ inventory, guests: gaps }) => ({ data: inventory.guests, lacks: lacksOf(gaps) }));
const membership = audited('cluster membership', 2, async ({ call }) => complete(await readClusterStatus(call)));
const tasks = ofOnline(audited('recent tasks', 1, ({ call, base, node }) => readDay(call, base.inventory, node)));
const jobs = audited('backup jobs', 1, ({ call, base }) => readBackupJobs(call, base.inventory));
const definitions = ofCluster('storage configuration', 1, ({ call }) => readStorageDefinitions(call));
const access = ofCluster('users, tokens, permissions and second factors', 5, readAccessReview);
/** Per-guest queries to backup servers are limited to the requested guest, or to guests with no backup elsewhere. */
const backups = ofCluster('backups on storages', 4 + MAX_MISSING, readBackups, { node: 4, deep: true });
const details = ofGuests('configuration and pending changes of every guest', 1, async (call, { guest }) => {
  const { running, changes } = await readPending(call, guest);
  return { config: parseGuestConfig(running, guest.type), changes };
});
const agents = ofGuests(
  'guest agents',
  1,
  async (call, { guest, config }) =>
    config !== undefined && mayAskAgent(guest, agentEnabled(config.values.get('agent')))
      ? { agent: await readAgentState(call, guest) }
      : {},
  { from: [details], right: agentRight },
);
const guestFirewalls = ofGuests('firewall of each guest', 2, async (call, { guest: { node, vmid, type } }) => ({
  firewall: await readRulesOfLevel(call, { scope: 'guest', node, vmid, type }),
}));

export const FACTS = {
  nodes: {
    ...known(({ inventory }) => ({ data: inventory.nodes, lacks: [] })),
    what: "nodes, guests, storages, pools; the token's privileges",
    cluster: 6,
  },
  /** Nodes that report their CPU, memory and root file system. */
  figures: known(({ inventory }, scope) => {
    const asked = inventory.nodes.filter((n) => askedNodes(scope).includes(n.node));
    const blind = asked
      .filter((n) => !n.hasFigures)
      .map(({ node, reports }): Lack => {
        const needs = `Sys.Audit on /nodes/${node}`;
        return reports ? { why: `needs ${needs}`, nodes: [node], needs } : { why: `${node} reports no data`, nodes: [node] };
      });
    return { data: asked.filter((n) => n.hasFigures), lacks: [...offlineLacks(scope), ...blind] };
  }),
  guests,
  guestStates: known((_, scope) => statesOf(scope)),
  /** Only set if the token is known to see every guest: then a guest that isn't listed doesn't exist. */
  allGuests: wholeOf(guests),
  zones: {
    read: async ({ call, base }: ReadContext) => {
      // The cluster silently leaves out zones that the token can't see.
      const needs = (await call.rights.has('SDN.Audit', '/sdn')) ? undefined : 'SDN.Audit on /sdn';
      return seen({ data: base.inventory.networks, lacks: needs === undefined ? [] : [{ why: `needs ${needs}`, needs }] });
    },
  },
  release: { read: async ({ call }: ReadContext) => ({ data: await call.release(), lacks: [] }) },
  /** Only set if all nodes are asked, not just one. */
  everyNode: known<true>(({ inventory }, { node }) =>
    node === undefined || inventory.nodes.length === 1
      ? { data: true, lacks: [] }
      : {
          data: undefined,
          lacks: [{ why: 'these checks compare nodes: leave out node= and vmid=', skipped: 'asked' }],
        },
  ),
  membership,
  quorum: audited(
    'votes and links',
    2,
    async (context) => {
      const { data, lacks } = await context.once(membership.read);
      if (data === undefined) return { data: undefined, ...NO_GAPS, coverage: 'partial', why: lacks[0]?.why };
      // A standalone node has no votes to count, so return a complete but empty result.
      if (!data.clustered) return complete({ nodes: [], qdevice: undefined, votes: undefined });
      return readQuorum(context.call, data);
    },
    { from: [membership] },
  ),
  running: madeOf(tasks, (day) => day.running),
  /** Tasks of the last day that ended badly. */
  ended: madeOf(tasks, (day) => day.trouble),
  /** The inventory's storages plus the disabled ones, which appear only in the storage definitions. */
  storages: ofOnline({
    from: [definitions],
    async read(context: ReadContext) {
      const { data, lacks } = await context.once(definitions.read);
      return { data: mergeStorages(context.base.inventory, data ?? []), lacks };
    },
  }),
  definitions,
  /** Only set if the token is known to see every storage. */
  allStorages: wholeOf(definitions),
  jobs,
  /** Two requests instead of three, because `membership` already sends the first one. */
  ha: audited(
    'HA status and rules',
    2,
    async ({ call }) => {
      const { data, ...gaps } = await readHa(call);
      return { data: data.status === undefined ? undefined : { ...data, status: data.status }, ...gaps };
    },
    { from: [membership] },
  ),
  replication: ofCluster(
    'replication jobs',
    1,
    async ({ call, base, node }) => {
      const { data, ...gaps } = await readReplication(call, base.inventory, node);
      return withGaps(data, gaps, base.guests);
    },
    { node: 1 },
  ),
  ceph: audited('Ceph', 3, readCeph),
  disks: ofNodes('disk SMART status and wear', (call, node) => readDisks(call, node, true)),
  thinPools: ofPools('thin pools', 'lvmthin', readThinPools),
  zfsPools: ofPools('ZFS pools', 'zfspool', readZfsPools),
  services: ofNodes('system services', readServices),
  certificates: ofNodes('certificates', readCertificates),
  /** Backup jobs whose last run failed. */
  failedRuns: {
    what: 'failed runs of backup jobs',
    node: 2,
    nodes: (scope: Scope) => askedNodes(scope).slice(0, FEW_NODES),
    from: [tasks, jobs],
    read: async (context: ReadContext) => readRuns(context, await context.once(tasks.read), await context.once(jobs.read)),
  },
  notifications: ofCluster('notification targets and matchers', 2, ({ call }) => readNotifications(call, false)),
  clocks: ofNodes('clocks', readNodeClock),
  versions: ofNodes('package versions and kernels', readNodeVersions),
  networks: { what: 'node network configuration', node: 1, read: readNetworks },
  metricServers: audited('metric servers', 1, async ({ call }) => complete(await readMetricServers(call))),
  clusterFirewall: audited("the datacenter's firewall", 2, async ({ call }) =>
    complete(await readRulesOfLevel(call, { scope: 'cluster' })),
  ),
  sdn: ofCluster('SDN zones and VNets', 2, async ({ call }) => {
    const { data, ...gaps } = await readSdn(call, new Set(['zones', 'vnets']));
    if (!data.installed) return complete({ zones: [], vnets: [] });
    const { zones, vnets } = data;
    return { data: zones === undefined || vnets === undefined ? undefined : { zones, vnets }, ...gaps };
  }),
  nodeStatus: ofNodes('node swap and load', readNodeStatus),
  /** Averaged over the last hour, because the value in a node's status depends on which API worker answers. */
  ioWait: ofNodes('node I/O wait', async (call, node) => {
    const waits = (await readMetrics(call, { kind: 'node', node }, 'hour')).flatMap((p) => p.values.get('iowait') ?? []);
    return waits.length === 0 ? undefined : waits.reduce((sum, wait) => sum + wait, 0) / waits.length;
  }),
  fillings: {
    what: 'when the fullest storages will be full',
    cluster: 2 * MAX_FILLING,
    read: async (context: ReadContext) => {
      const full = nearlyFull(mergeStorages(context.base.inventory, []), MAX_FILLING);
      const { data, ...gaps } = await readFillings(context.call, full, context.base.inventory);
      return { data, lacks: lacksOf(gaps) };
    },
  },
  access,
  /** Only set if the token can list users. */
  users: madeOf(access, ({ facts }) => facts.users),
  pools: {
    async read({ call, base }: ReadContext) {
      const gaps = await call.rights.over({ privilege: 'Pool.Audit', under: '/pool', what: 'pools' });
      return { data: base.inventory.pools, lacks: lacksOf(gaps) };
    },
  },
  subscriptions: ofNodes('subscriptions', readSubscription),
  repositories: ofNodes('package sources', readRepositories),
  updates: { what: 'available updates', node: 1, read: readUpdateLists },
  dns: ofNodes('name servers', readDns),
  nodeFirewalls: ofNodes('node firewalls', (call, node) => readRulesOfLevel(call, { scope: 'node', node }), 2),
  vnetFirewalls: ofCluster('VNet firewalls', 25, readVnetFirewalls, { deep: true }),
  securityGroups: audited('security groups', 31, ({ call }) => readSecurityGroups(call), { deep: true }),
  backups,
  /** Same data as `backups`, but only set if the token can see the size and verification state of at least some backups. */
  backupDetails: {
    from: [backups],
    async read(context: ReadContext) {
      const { data, lacks } = await context.once(backups.read);
      if (data === undefined) return { data, lacks };
      const all = [...data.backups, ...data.server.backups];
      const hidden = await hiddenDetails(context.call, all);
      const missing = lacksOf(hidden).map((lack) => ({
        ...lack,
        why: "backup sizes and verification can't be read",
      }));
      if (missing.length > 0 && all.every(({ source }) => source === 'dry-run')) return { data: undefined, lacks: missing };
      return { data: all, lacks: [...lacks, ...missing] };
    },
  },
  /** Only set if the token can see the disks of every guest. */
  volumes: ofCluster('disks on storages', 4, ({ call, base }) => readGuestVolumes(call, base.inventory), { node: 4, deep: true }),
  details,
  snapshots: ofGuests('snapshots of each guest', 1, async (call, { guest }) => ({ snapshots: await readSnapshots(call, guest) })),
  agents,
  fileSystems: ofGuests('file systems of running VMs', 1, readInside, { from: [details, agents], right: agentRight }),
  guestFirewalls,
  /** Only set if one call could read all guests of the cluster, or of the requested node. */
  fullScan: { from: [details], read: readFullScan },
  /** Only set if the firewall of every guest on an online node could be read; lists the guests on offline nodes. */
  everyFirewall: { from: [guestFirewalls], read: (context: ReadContext) => readEveryFirewall(context, guestFirewalls) },
} as const satisfies Readonly<Record<string, FactEntry<unknown>>>;

export type FactName = keyof typeof FACTS;
type DataOf<E> = E extends { read(context: ReadContext): Promise<Fact<infer T>> } ? T : never;
/** The data of every fact, by name, as its reader returns it. */
export type FactData = { readonly [K in FactName]: DataOf<(typeof FACTS)[K]> };
export type HealthFacts = { readonly [K in FactName]: Fact<FactData[K]> };

/** In order of importance. */
export const FACT_NAMES: readonly FactName[] = Object.keys(FACTS).filter((name): name is FactName => Object.hasOwn(FACTS, name));

/** The entry of a fact, whatever the type of its data. */
export function entryOf(name: FactName): FactEntry<unknown> {
  return FACTS[name];
}

/** A fact derived from `HealthBase`, which is always read first. */
function known<T>(tell: (base: Scope['base'], scope: Scope) => Fact<T>): FactEntry<T> {
  return { read: async (context) => seen(tell(context.base, context)) };
}

/** Marks a fact as missing for offline nodes, which report nothing to the cluster. */
function ofOnline<T>(entry: FactEntry<T>): FactEntry<T> {
  return {
    ...entry,
    async read(context) {
      const offline = offlineLacks(context);
      if (askedNodes(context).length === 0) return { data: undefined, lacks: offline };
      const { data, lacks } = await entry.read(context);
      return { data, lacks: [...lacks, ...offline] };
    },
  };
}

function madeOf<S, T>(source: FactEntry<S>, make: (data: S) => T | undefined): FactEntry<T> {
  return {
    from: [source],
    async read(context) {
      const { data, lacks } = await context.once(source.read);
      return { data: data === undefined ? undefined : make(data), lacks };
    },
  };
}

/** The same data as `source`, but only set if none of it is missing. */
function wholeOf<T>(source: FactEntry<T>): FactEntry<T> {
  return {
    from: [source],
    async read(context) {
      const { data, lacks } = await context.once(source.read);
      return { data: lacks.length === 0 ? data : undefined, lacks };
    },
  };
}

/**
 * A per-node fact about storage pools. A node with no storage of type `plugin` probably has no such pools, so it is queried only if
 * the check is `thorough` or the token can't see all storages.
 */
function ofPools<T>(what: string, plugin: string, read: (call: Call, node: string) => Promise<T>): FactEntry<PerNode<T>> {
  const nodes = (scope: Scope): readonly string[] => {
    const { inventory, storages } = scope.base;
    const all = askedNodes(scope);
    if (scope.thorough || storages.coverage !== 'complete') return all;
    return all.filter((n) => inventory.storages.some((s) => s.node === n && s.plugin === plugin));
  };
  return {
    what,
    node: 1,
    nodes,
    async read(context) {
      const asked = nodes(context);
      const left = askedNodes(context).filter((n) => !asked.includes(n));
      const why = `${what} skipped where no storage uses them`;
      const skipped = left.length === 0 ? [] : [{ why, nodes: left, skipped: 'asked' as const }];
      if (asked.length === 0 && left.length > 0) return { data: new Map(), lacks: [...offlineLacks(context), ...skipped] };
      const { data, lacks } = await askNodes(context, asked, (node) => read(context.call, node));
      return { data, lacks: [...lacks, ...skipped] };
    },
  };
}
