import { isAtLeast } from '../releases.ts';
import type { HandlerRequest } from '../types.ts';
import type { DemoGuest, DemoNode, DemoStorage, DemoWorld } from '../world/types.ts';
import { isPve9, seconds } from './answers.ts';
import { guestMetricsTime, metricsTime, shownName, uptimeOf } from './guest-lookup.ts';

export type Row = Record<string, unknown>;

/**
 * Builds a guest's row for /cluster/resources or, with `inPool`, for a pool's member list, which omits the pool, tags, lock and HA
 * state.
 */
export function guestResource(world: DemoWorld, request: HandlerRequest, guest: DemoGuest, inPool = false): Row {
  const row: Row = { id: `${guest.type}/${guest.vmid}`, node: guest.node, type: guest.type, vmid: guest.vmid };
  const time = guestMetricsTime(world, guest, seconds(request));
  if (!inPool) {
    if (guest.pool !== undefined) row.pool = guest.pool;
    if (guest.tags !== undefined && guest.tags !== '') row.tags = guest.tags;
    if (guest.hastate !== undefined) row.hastate = guest.hastate;
    if (guest.lock !== undefined) row.lock = guest.lock;
    Object.assign(row, guest.registration);
  }
  if (time === undefined) return { ...row, status: 'unknown' };
  return {
    ...row,
    status: guest.power,
    name: shownName(guest),
    template: guest.template ? 1 : 0,
    uptime: uptimeOf(guest, time),
    cpu: guest.cpu,
    maxcpu: guest.cpus,
    mem: guest.mem,
    maxmem: guest.maxmem,
    ...(isPve9(request) ? { memhost: guest.memhost } : {}),
    disk: guest.disk,
    maxdisk: guest.maxdisk,
    diskread: guest.diskread,
    diskwrite: guest.diskwrite,
    netin: guest.netin,
    netout: guest.netout,
  };
}

/**
 * Builds a node's row for /nodes (`index`) or /cluster/resources. The status is `unknown` if the node is online but has no recent
 * metrics. A node that has only just gone offline still shows its capacity.
 */
export function nodeRow(request: HandlerRequest, node: DemoNode, place: 'index' | 'resources'): Row {
  const time = metricsTime(node, seconds(request));
  const row: Row = { id: `node/${node.node}`, node: node.node, type: 'node', status: 'offline' };
  if (node.online) row.status = time === undefined ? 'unknown' : 'online';
  if (place === 'index') row.ssl_fingerprint = node.fingerprint;
  else if (node.hastate !== undefined) row.hastate = node.hastate;
  if (node.online && place === 'resources' && request.release !== '7.4') row['cgroup-mode'] = 2;
  if (time === undefined) return row;
  row.level = node.level;
  if (!request.may(`/nodes/${node.node}`, 'Sys.Audit')) return row;
  const sizes = { maxcpu: node.maxcpu, maxmem: node.maxmem, maxdisk: node.maxdisk };
  const use = { cpu: node.cpu, mem: node.mem, disk: node.disk, uptime: time - node.bootedAt };
  return { ...row, ...sizes, ...(node.online ? use : {}) };
}

/** A node learns of the other members from corosync. */
export function listedNodes({ nodes, corosync }: DemoWorld): readonly DemoNode[] {
  return corosync === 'never started' ? nodes.filter(({ local }) => local) : nodes;
}

export function nodesOfStorage(world: DemoWorld, storage: DemoStorage): DemoNode[] {
  return listedNodes(world).filter((node) => storage.nodes?.includes(node.node) ?? true);
}

/** Builds the /cluster/resources row for a storage on one node. */
export function storageResource(request: HandlerRequest, storage: DemoStorage, node: DemoNode): Row {
  const use = storage.use(node.node);
  const available = metricsTime(node, seconds(request)) !== undefined && use.active;
  return {
    id: `storage/${node.node}/${storage.storage}`,
    type: 'storage',
    storage: storage.storage,
    node: node.node,
    plugintype: storage.type,
    content: storage.content.join(','),
    shared: storage.shared ? 1 : 0,
    status: available ? 'available' : 'unknown',
    ...(available ? { disk: use.used, maxdisk: use.total } : {}),
  };
}

/** Builds a pool's row, with the combined metrics of its running members, if it has any. */
export function poolResource(world: DemoWorld, request: HandlerRequest, poolid: string): Row {
  const row: Row = { id: `/pool/${poolid}`, pool: poolid, type: 'pool' };
  const now = seconds(request);
  const members = [...world.guests.values()].filter(
    (guest) =>
      guest.pool === poolid &&
      guest.startedAt !== undefined &&
      guestMetricsTime(world, guest, now) !== undefined &&
      request.may(`/vms/${guest.vmid}`, 'VM.Audit'),
  );
  if (members.length === 0) return row;
  const sum = (value: (guest: DemoGuest) => number) => members.reduce((total, guest) => total + value(guest), 0);
  const maxcpu = sum((guest) => guest.cpus);
  return {
    ...row,
    maxcpu,
    cpu: sum((guest) => guest.cpu * guest.cpus) / maxcpu,
    mem: sum((guest) => guest.mem),
    maxmem: sum((guest) => guest.maxmem),
    uptime: Math.max(...members.map((guest) => uptimeOf(guest, now))),
  };
}

/**
 * Builds a row for each zone on each node and, since 9.1, for each fabric too. The type is `network` since 9.1 and `sdn` in earlier
 * releases. The built-in zone is listed for every node, even offline ones. Other zones and fabrics are listed only for nodes that
 * report metrics.
 */
export function networkResources(world: DemoWorld, request: HandlerRequest): Row[] {
  if (request.release === '7.4') return [];
  const { zones, fabrics, zoneState } = world.areas.sdn;
  const modern = isAtLeast(request, '9.2.11');
  const reporting = world.nodes.filter((node) => metricsTime(node, seconds(request)) !== undefined);
  const zoneRow = (node: DemoNode, zone: string, status: string, extra: Row): Row =>
    modern
      ? {
          id: `network/${node.node}/zone/${zone}`,
          type: 'network',
          node: node.node,
          network: zone,
          'network-type': 'zone',
          status,
          ...extra,
        }
      : { id: `sdn/${node.node}/${zone}`, type: 'sdn', node: node.node, sdn: zone, status };
  const rows: Row[] = [];
  if (request.may('/sdn/zones/localnetwork', 'SDN.Audit'))
    rows.push(...world.nodes.map((node) => zoneRow(node, 'localnetwork', 'ok', {})));
  for (const zone of zones) {
    if (zone.running === undefined || !request.may(`/sdn/zones/${zone.id}`, 'SDN.Audit')) continue;
    for (const node of reporting) {
      const { status } = zoneState(zone.id, node.node);
      rows.push(zoneRow(node, zone.id, status === 'available' ? 'ok' : status, { 'zone-type': zone.type }));
    }
  }
  if (!modern) return rows;
  for (const { fabric, nodes } of fabrics) {
    if (!request.may(`/sdn/fabrics/${fabric.id}`, 'SDN.Audit')) continue;
    const members = new Set(nodes.map((node) => node.node_id));
    for (const { node } of reporting.filter((candidate) => members.has(candidate.node))) {
      rows.push({
        id: `network/${node}/fabric/${fabric.id}`,
        type: 'network',
        node,
        network: fabric.id,
        'network-type': 'fabric',
        protocol: fabric.protocol,
        status: 'ok',
      });
    }
  }
  return rows;
}
