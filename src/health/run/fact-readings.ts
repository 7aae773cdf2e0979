/** For each fact, the values that a response can lack without any error. A check that needs a fact without a row never passes. */

import { shareOf } from '../../answer/units.ts';
import { onDisk, onPart, onStorage } from '../../findings/finding.ts';
import { EVERY_OBJECT, type FactReadings, type ObjectReadings } from '../../findings/readings.ts';
import { fullness } from '../../pve/guests/read-agent.ts';
import { linksUp } from '../../pve/ha/link-states.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { judgeDisk, measuredSigns, temperatureOf } from '../../pve/nodes/disk-health.ts';
import type { ZfsDevice } from '../../pve/nodes/read-zfs.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import type { FactData, FactName, HealthFacts } from '../all-facts.ts';
import { datastoreReadings, groupReadings, hostReadings, jobReadings } from '../backup-server/readings.ts';
import type { PerNode } from '../engine/define-fact.ts';

export interface Around {
  readonly facts: HealthFacts;
  readonly guests: readonly Guest[];
}

interface Source<T> extends Pick<FactReadings, 'mustList'> {
  objects(data: T, around: Around): readonly ObjectReadings[];
}

type Values = Omit<ObjectReadings, 'name'>;

/** Settings and lists, in which whatever is absent has been removed. */
const COMPLETE: Source<unknown> = { objects: () => [] };
const NODE_SETTINGS: Source<PerNode<unknown>> = perNode(() => ({}));
const GUEST_STATE = perGuest(({ status, disk, maxDisk }: Guest) => ({
  state: status,
  space: disk !== 0 && shareOf(disk, maxDisk),
}));
const STORAGE_STATE = perStorage((_, { state }) => ({ state, health: state !== 'inactive' }));

export const READINGS: { readonly [K in FactName]?: Source<FactData[K]> } = {
  membership: whole(({ clustered, quorate, members }) => ({
    state: !clustered || quorate !== undefined,
    address: members.map(({ online, ip }) => !online || ip),
  })),
  quorum: whole(({ nodes, votes, tooFewVotes }) => ({ counts: nodes.length === 0 || (votes ?? tooFewVotes) })),
  links: {
    mustList: 'node',
    objects: (all) => linksUp(all).map(([name, links]) => ({ name, faults: links.map((link) => `link ${link}`) })),
  },
  nodes: { mustList: 'node', objects: (nodes) => nodes.map(({ node }) => ({ name: node })) },
  figures: {
    mustList: 'node',
    objects: (nodes) => nodes.map((n) => ({ name: n.node, memory: shareOf(n.mem, n.maxMem), space: shareOf(n.disk, n.maxDisk) })),
  },
  nodeStatus: perNode(({ swap, load, cpus }) => ({ memory: [swap.used, swap.total], load: shareOf(load[2], cpus) })),
  hangs: perNode(({ isStatdKnown }) => ({ state: isStatdKnown })),
  ioWait: perNode((mean) => ({ state: mean })),
  clocks: perNode(({ aheadOfEntry, timezone }) => ({ state: [aheadOfEntry, timezone] })),
  services: perNode((list) => ({
    state: list.length > 0,
    faults: list.filter((s) => s.state !== 'unknown' || s.unit === 'not-found').map((s) => s.service),
  })),
  certificates: perNode((list) => ({ state: list.length > 0, age: list.map(({ notAfter }) => notAfter) })),
  versions: perNode(({ packages }) => ({ state: packages.some(({ installed }) => installed !== undefined) })),
  subscriptions: perNode(({ status }) => ({ state: status })),
  networks: perNode(({ interfaces }) => ({ state: interfaces.length > 0 })),
  zones: { objects: (zones) => zones.map(({ node, status }) => ({ name: node, state: status })) },

  disks: perPart((disk, node) => ({ ...onDisk(node, disk), health: disk.health, wear: judgeDisk(disk).lifeLeft })),
  smart: perPart((disk, node) => ({
    ...onDisk(node, disk),
    state: measuredSigns(disk).length > 0,
    temperature: temperatureOf(disk),
    faults: measuredSigns(disk),
  })),
  zfsPools: perPart(({ name, health, detail }, node) => ({
    ...onPart(node, name),
    state: health,
    errors: detail?.errors,
    counts: errorCounts(detail?.tree[0]),
  })),
  // Proxmox VE reports zeros for a pool that isn't active. An active one always uses some metadata.
  thinPools: perPart(({ name, used, size, metadataUsed }, node) => ({
    ...onPart(node, name),
    state: metadataUsed !== 0,
    space: shareOf(used, size),
  })),
  volumeGroups: perPart(({ name, devices }, node) => ({ ...onPart(node, name), state: devices.length > 0 })),
  storages: perStorage((_, { state, used, total }) => ({
    state,
    health: state !== 'inactive',
    space: state === 'available' && shareOf(used, total),
  })),
  fillings: perStorage((all, { storage, nodes }) => {
    const trend = all.find((one) => one.storage.storage === storage && one.storage.nodes[0] === nodes[0])?.forecast?.trend;
    return { state: trend !== 'short-history' && trend };
  }),
  silentStorages: STORAGE_STATE,
  volumes: STORAGE_STATE,

  guestStates: {
    objects: (listed, around) => GUEST_STATE.objects(new Map(listed.map((guest) => [guest.vmid, guest])), around),
  },
  details: perGuest(({ guest, config }) => ({ state: [guest.status, config] })),
  snapshots: perGuest(({ snapshots }) => ({ state: snapshots })),
  liveStatus: perGuest(({ guest: { status, uptime, vitals } }) => ({
    state: [status, uptime, vitals?.isMonitorSilent === false],
    age: vitals?.reportedAt,
  })),
  fileSystems: perGuest(({ fileSystems }) => ({
    state: fileSystems,
    faults: fileSystems?.filter((system) => fullness(system) !== undefined).map(({ mount }) => mount),
  })),
  agents: perGuest(({ guest }) => ({ state: guest.status === 'running' })),
  guestFirewalls: perGuest(() => ({})),
  lastRuns: {
    objects: ({ byGuest }, { guests }) => guests.map(({ vmid }) => ({ name: String(vmid), state: byGuest.has(vmid) })),
  },
  undelivered: whole(({ isConclusive }) => ({ state: isConclusive })),

  ha: {
    objects: ({ status }) => [
      // A resource is queued while the manager has no state for it.
      ...status.resources.map(({ sid, state }) => ({ name: sid, state: state !== 'queued' && state })),
      ...status.managers.map(({ node, heartbeat }) => ({ name: node, age: heartbeat })),
    ],
  },
  // Nothing is predicted for a guest that HA keeps stopped.
  placement: {
    objects: ({ recoveries }, { guests }) => {
      const predicted = new Set(recoveries.map(({ guest }) => guest.vmid));
      return guests.map(({ vmid, haState }) => ({ name: String(vmid), state: !isManaged(haState) || predicted.has(vmid) }));
    },
  },
  replication: {
    objects: ({ jobs }) =>
      jobs.map(({ job, state }) => ({ name: job.id, state: job.disabled || state?.lastSync, result: !job.disabled })),
  },
  ceph: whole((ceph) => {
    if (ceph === 'absent') return { state: undefined };
    const { health, osds, osdsUp, osdsIn, managerAvailable, monitors } = ceph.status;
    return { state: health, counts: [osds, osdsUp, osdsIn, monitors[0], managerAvailable !== undefined] };
  }),
  silentMonitors: COMPLETE,
  cephPools: {
    objects: (pools) => pools.map(({ name, size, minSize }) => ({ name: `Ceph pool ${name}`, state: [size, minSize] })),
  },

  serverDatastores: { mustList: 'object', objects: (reports) => reports.flatMap(datastoreReadings) },
  serverHosts: { mustList: 'object', objects: (reports) => reports.flatMap(hostReadings) },
  serverJobs: { objects: (reports) => reports.flatMap(jobReadings) },
  serverSnapshots: { objects: (reports) => reports.flatMap(groupReadings) },

  ...alike(NODE_SETTINGS, ['dns', 'updates', 'repositories', 'nodeFirewalls']),
  ...alike(COMPLETE, ['everyNode', 'release', 'guests', 'allGuests', 'fullScan', 'peers', 'definitions', 'allStorages']),
  ...alike(COMPLETE, ['jobs', 'failedRuns', 'backups', 'backupDetails', 'serverBackups', 'unreadServers']),
  ...alike(COMPLETE, ['running', 'ended', 'lastStarts', 'crashes', 'journal', 'notifications', 'onlyLocalMail', 'metricServers']),
  ...alike(COMPLETE, ['access', 'users', 'clusterFirewall', 'vnetFirewalls', 'securityGroups', 'everyFirewall', 'sdn']),
};

function alike<K extends FactName>(source: Source<FactData[K]>, facts: readonly K[]): object {
  return Object.fromEntries(facts.map((fact) => [fact, source]));
}

function whole<T>(valuesOf: (data: T, around: Around) => Values): Source<T> {
  return { objects: (data, around) => [{ name: EVERY_OBJECT, ...valuesOf(data, around) }] };
}

function perNode<T>(valuesOf: (data: T) => Values): Source<PerNode<T>> {
  return { mustList: 'node', objects: (nodes) => [...nodes].map(([name, data]) => ({ name, ...valuesOf(data) })) };
}

function perPart<T>(readingsOf: (part: T, node: string) => ObjectReadings): Source<PerNode<readonly T[]>> {
  return {
    mustList: 'object',
    objects: (nodes) => [...nodes].flatMap(([node, parts]) => [{ name: node }, ...parts.map((part) => readingsOf(part, node))]),
  };
}

function perGuest<T>(valuesOf: (detail: T) => Values): Source<ReadonlyMap<number, T>> {
  const valuesIn = (detail: T | undefined): Values => (detail === undefined ? { state: undefined } : valuesOf(detail));
  return { objects: (details, { guests }) => guests.map(({ vmid }) => ({ name: String(vmid), ...valuesIn(details.get(vmid)) })) };
}

/** A finding names a storage with or without its node, or only the node if it can't tell which storage hangs. */
function perStorage<T>(valuesOf: (data: T, storage: Storage) => Values): Source<T> {
  const readingsOf = (data: T, one: Storage): readonly ObjectReadings[] => [
    ...[undefined, ...one.nodes].map((node) => ({ ...onStorage(one.storage, node), ...valuesOf(data, one) })),
    ...one.unreachableFrom.map((node) => ({ ...onStorage(one.storage, node), space: undefined })),
    ...one.nodes.map((name) => ({ name })),
  ];
  const enabledIn = ({ facts }: Around): readonly Storage[] => facts.storages.data?.filter((s) => s.state !== 'disabled') ?? [];
  return { mustList: 'object', objects: (data, around) => enabledIn(around).flatMap((one) => readingsOf(data, one)) };
}

function errorCounts(device: ZfsDevice | undefined): unknown {
  return device && [device.readErrors, device.writeErrors, device.checksumErrors, device.children.map(errorCounts)];
}
