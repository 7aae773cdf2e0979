/** Describes a cluster in a few lines, and turns it into API responses or straight into the placement model. */

import { type HaReview, reviewHa } from '../../src/models/placement/ha-review.ts';
import { buildPlacementModel, type Model, type PlacementFacts } from '../../src/models/placement/model.ts';
import { parseGuestConfig } from '../../src/pve/guests/read-guest-config.ts';
import { parsePending } from '../../src/pve/guests/read-pending.ts';
import { parseHaGroups, parseHaRules, parseHaStatus } from '../../src/pve/ha/read-ha.ts';
import { parseReplicationRow } from '../../src/pve/ha/read-replication.ts';
import { hasJustFailed } from '../../src/pve/ha/replication-status.ts';
import { parseInventory } from '../../src/pve/inventory/parse-inventory.ts';
import { parseClusterStatus, parseCorosyncNodes, quorumOf } from '../../src/pve/inventory/read-cluster-status.ts';
import { parseMappings } from '../../src/pve/nodes/read-mappings.ts';
import { parseInterfaces } from '../../src/pve/nodes/read-node-network.ts';
import { parseSdnObjects } from '../../src/pve/sdn/read-sdn.ts';
import { parseStorageDefinitions } from '../../src/pve/storage/read-storage.ts';

export const GIB = 2 ** 30;
type Row = Record<string, unknown>;

export interface SmallNode {
  /** Memory in GiB: 256 in total and 128 free unless given. */
  total?: number;
  free?: number;
  cpus?: number;
  cpu?: string;
  flags?: string;
  offline?: boolean;
  /** Of pve-manager. */
  version?: string;
  /** The machine versions of its QEMU, such as `9.2+pve1`: 5.0 and 11.0 unless given. */
  machines?: string[];
  /** The LRM's status: `active` if the node has HA guests, otherwise `idle`. */
  lrm?: string;
  /** Settings of vmbr0, which is VLAN-aware and carries every VLAN unless they say otherwise. */
  vmbr0?: Row;
  /** Storages that the node can't reach. */
  unreachable?: string[];
  /** The status of every SDN zone on it. */
  zoneStatus?: string;
}

export interface SmallGuest {
  node?: string;
  type?: 'qemu' | 'lxc';
  status?: string;
  /** In GiB: 1 unless given, all of it in use. */
  memory?: number;
  uses?: number;
  /** HA's state, and further fields of its row. */
  ha?: string;
  haRow?: Row;
  lock?: string;
  template?: boolean;
  /** Added to a disk on `nas` and an interface on vmbr0. */
  config?: Row;
  pending?: Row;
  snapshots?: Record<string, Row>;
  /** Replication jobs by target, each with fields of its row. They last synced a minute ago unless those say otherwise. */
  replicas?: Record<string, Row>;
}

/** Without `nodes`, there are n1, n2 and n3. Guests run on n1. */
export interface SmallCluster {
  nodes?: Record<string, SmallNode>;
  guests?: Record<number, SmallGuest>;
  rules?: Row[];
  groups?: Row[];
  armed?: string;
  master?: string;
  options?: Row;
  storages?: Row[];
  zones?: Row[];
  vnets?: Row[];
  mappings?: Partial<Record<'pci' | 'usb' | 'dir', Row[]>>;
  ceph?: PlacementFacts['ceph'];
}

const DISKS = 'images,rootdir';
const STORAGES: readonly Row[] = [
  { storage: 'nas', type: 'nfs', shared: 1, path: '/mnt/pve/nas', content: `${DISKS},iso,snippets` },
  { storage: 'local', type: 'dir', path: '/var/lib/vz', content: `${DISKS},iso,snippets` },
  { storage: 'lvm', type: 'lvmthin', vgname: 'pve', thinpool: 'data', content: DISKS },
  { storage: 'tank', type: 'zfspool', pool: 'tank', content: DISKS },
];

function guestsOf({ guests = {} }: SmallCluster) {
  return Object.entries(guests).map(([id, guest]) => {
    const { node = 'n1', type = 'qemu', status = 'running', memory = 1 } = guest;
    const own = {
      [type === 'qemu' ? 'scsi0' : 'rootfs']: `nas:${id}/vm-${id}-disk-0.raw,size=8G`,
      net0: `${type === 'qemu' ? 'virtio=BC:24:11:00:00:01' : 'name=eth0'},bridge=vmbr0`,
    };
    const sid = `${type === 'qemu' ? 'vm' : 'ct'}:${id}`;
    return { ...guest, vmid: Number(id), sid, node, type, status, memory, config: { ...own, lock: guest.lock, ...guest.config } };
  });
}

/** @param now in seconds since the epoch */
export function responsesOf(cluster: SmallCluster, now: number): Record<string, unknown> {
  const nodes = Object.entries<SmallNode>(cluster.nodes ?? { n1: {}, n2: {}, n3: {} });
  const guests = guestsOf(cluster);
  const storages = [...STORAGES, ...(cluster.storages ?? [])];
  const on = (row: Row, node: string) => row['nodes'] === undefined || String(row['nodes']).split(',').includes(node);
  const isUp = (node: string) => cluster.nodes?.[node]?.offline !== true;
  const jobs = guests.flatMap(({ vmid, node, replicas = {} }) =>
    Object.entries(replicas).map(([target, row], i) => ({
      id: `${vmid}-${i}`,
      guest: vmid,
      source: node,
      target,
      last_sync: now - 60,
      ...row,
    })),
  );
  const quorate = Number(nodes.filter(([node]) => isUp(node)).length * 2 > nodes.length);
  const responses: Record<string, unknown> = {
    '/cluster/resources': [
      ...nodes.flatMap(([node, { total = 256, free = 128, cpus = 32, offline, unreachable, zoneStatus }]) => [
        offline
          ? { type: 'node', node, status: 'offline' }
          : { type: 'node', node, status: 'online', maxcpu: cpus, maxmem: total * GIB, mem: (total - free) * GIB },
        ...storages
          .filter((s) => on(s, node) && s['disable'] !== 1)
          .map((s) => ({
            ...s,
            type: 'storage',
            plugintype: s['type'],
            node,
            status: unreachable?.includes(String(s['storage'])) ? 'unknown' : 'available',
            disk: 500 * GIB,
            maxdisk: 1000 * GIB,
          })),
        ...(cluster.zones ?? []).map((zone) => ({
          type: 'sdn',
          sdn: zone['zone'],
          node,
          status: zoneStatus ?? zone['status'] ?? 'available',
        })),
      ]),
      ...guests.map(({ vmid, type, node, status, memory, uses = memory, ha, lock, template }) => ({
        ...{ vmid, type, node, status, lock, template, name: `g${vmid}` },
        ...{ hastate: ha, maxcpu: 1, maxmem: memory * GIB, mem: uses * GIB },
      })),
    ],
    '/cluster/status': [
      { type: 'cluster', name: 'small', quorate },
      ...nodes.map(([name]) => ({ type: 'node', name, online: Number(isUp(name)) })),
    ],
    '/cluster/config/nodes': nodes.map(([name]) => ({ name, quorum_votes: '1' })),
    '/cluster/config/qdevice': {},
    '/cluster/options': cluster.options ?? {},
    '/cluster/ha/status/current': [
      { type: 'quorum', quorate },
      { type: 'master', node: nodes[0]?.[0], status: cluster.master ?? 'active', timestamp: now },
      ...(cluster.armed === undefined ? [] : [{ type: 'fencing', 'armed-state': cluster.armed }]),
      ...nodes.map(([node, { lrm }]) => {
        const status = lrm ?? (guests.some((g) => g.node === node && g.ha === 'started') ? 'active' : 'idle');
        return { type: 'lrm', node, status, timestamp: now };
      }),
      ...guests.flatMap(({ sid, node, ha: state, haRow }) => {
        const requested = state === 'stopped' || state === 'disabled' || state === 'ignored' ? state : 'started';
        return state === undefined ? [] : [{ type: 'service', sid, node, state, request_state: requested, ...haRow }];
      }),
    ],
    '/cluster/ha/rules': cluster.rules ?? [],
    '/cluster/ha/groups': cluster.groups ?? [],
    '/cluster/replication': jobs,
    '/cluster/sdn/zones': cluster.zones ?? [],
    '/cluster/sdn/vnets': cluster.vnets ?? [],
    '/storage': storages,
  };
  for (const kind of ['pci', 'usb', 'dir'] as const) responses[`/cluster/mapping/${kind}`] = cluster.mappings?.[kind] ?? [];
  for (const [node, { vmbr0, cpu = 'AMD EPYC 7302P', flags, version = '9.3.1', machines = ['5.0', '11.0'] }] of nodes) {
    const bridge = {
      iface: 'vmbr0',
      type: 'bridge',
      active: 1,
      autostart: 1,
      bridge_ports: 'eno1',
      bridge_vlan_aware: 1,
      bridge_vids: '2-4094',
    };
    responses[`/nodes/${node}/network`] = [{ ...bridge, ...vmbr0 }];
    responses[`/nodes/${node}/version`] = { version };
    responses[`/nodes/${node}/status`] = { cpuinfo: { model: cpu, flags }, pveversion: `pve-manager/${version}/0` };
    responses[`/nodes/${node}/capabilities/qemu/machines`] = machines.map((machine) => ({ id: `pc-q35-${machine}` }));
    responses[`/nodes/${node}/replication`] = jobs.filter(({ source }) => source === node);
    responses[`/nodes/${node}/storage`] = storages.filter((s) => on(s, node)).map((s) => ({ ...s, active: 1, avail: 500 * GIB }));
  }
  for (const { node, type, vmid, config, pending = {}, snapshots = {} } of guests) {
    const path = `/nodes/${node}/${type}/${vmid}`;
    const values: Row = config;
    responses[`${path}/config`] = config;
    responses[`${path}/pending`] = Object.keys({ ...config, ...pending }).map((key) => ({
      key,
      value: values[key],
      pending: pending[key],
    }));
    responses[`${path}/snapshot`] = Object.keys(snapshots).map((name) => ({ name }));
    for (const [name, own] of Object.entries(snapshots)) responses[`${path}/config?${name}`] = { ...config, ...own };
  }
  return responses;
}

/** The time of the models, in seconds since the epoch. */
export const MODEL_TIME = 1_800_000_000;

/** @param changes replace facts; set one to undefined to leave it unread */
export function modelFrom(cluster: SmallCluster, changes: Partial<PlacementFacts> = {}): Model {
  const responses = responsesOf(cluster, MODEL_TIME);
  const inventory = parseInventory(responses['/cluster/resources'], { at: MODEL_TIME, ahead: 0 });
  const status = parseClusterStatus(responses['/cluster/status']);
  const guests = guestsOf(cluster);
  const perNode = <T>(make: (node: string) => T) => new Map(inventory.nodes.map(({ node }) => [node, make(node)]));
  const jobs = responses['/cluster/replication'];
  return buildPlacementModel({
    inventory,
    release: { major: 9, minor: 3, text: '9.3' },
    allGuests: true,
    allBridges: true,
    membership: { status, quorum: quorumOf(parseCorosyncNodes(responses['/cluster/config/nodes']), status, undefined) },
    ha: {
      status: parseHaStatus(responses['/cluster/ha/status/current']),
      rules: parseHaRules(cluster.rules ?? []),
      groups: parseHaGroups(cluster.groups ?? []),
      placement: cluster.groups === undefined ? 'rules' : 'groups',
    },
    storages: parseStorageDefinitions(responses['/storage']),
    ceph: cluster.ceph ?? 'absent',
    configs: new Map(guests.map(({ vmid, type, config }) => [vmid, parseGuestConfig(config, type)])),
    pending: new Map(
      guests.map(({ vmid, type, node }) => [vmid, parsePending(responses[`/nodes/${node}/${type}/${vmid}/pending`]).changes]),
    ),
    snapshots: new Map(
      guests.map(({ vmid, type, config, snapshots = {} }) => [
        vmid,
        Object.entries(snapshots).map(([name, own]) => ({ name, disks: parseGuestConfig({ ...config, ...own }, type).disks })),
      ]),
    ),
    replicas: (Array.isArray(jobs) ? jobs : []).flatMap(parseReplicationRow).map(({ job, state }) => ({
      job,
      state,
      interval: 900,
      status: job.disabled ? 'disabled' : state.failCount > 0 ? 'failing' : 'ok',
      hasJustFailed: hasJustFailed({ job, state, interval: 900 }, MODEL_TIME, 3),
    })),
    interfaces: perNode((node) => parseInterfaces(responses[`/nodes/${node}/network`])),
    zones: parseSdnObjects(cluster.zones ?? [], 'zone'),
    vnets: parseSdnObjects(cluster.vnets ?? [], 'vnet'),
    mappings: (['pci', 'usb', 'dir'] as const).flatMap((kind) => parseMappings(cluster.mappings?.[kind] ?? [], kind)),
    cpus: perNode((node) => {
      const { cpu = 'AMD EPYC 7302P', flags } = cluster.nodes?.[node] ?? {};
      return { model: cpu, flags: new Set(flags?.split(' ')) };
    }),
    freeSpace: perNode(() => new Map(inventory.storages.map(({ storage }) => [storage, 500 * GIB]))),
    ...changes,
  });
}

/** The fact that the health checks of HA take. */
export function reviewFrom(cluster: SmallCluster): HaReview {
  const model = modelFrom(cluster);
  return reviewHa(model, model.facts.inventory.guests);
}

export function nodeRule(resources: string, nodes: string, rest: Row = {}): Row {
  return { rule: `on-${resources}`, type: 'node-affinity', resources, nodes, ...rest };
}

export function resourceRule(affinity: 'positive' | 'negative', resources: string): Row {
  return { rule: `${affinity}-${resources}`, type: 'resource-affinity', affinity, resources };
}
