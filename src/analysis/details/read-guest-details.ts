import { attempt, type Gaps, mergeGaps, NO_GAPS, type Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { isAgentSilent } from '../../pve/api/http-error.ts';
import { type FirewallOptions, readFirewallOptions } from '../../pve/firewall/read-rules.ts';
import {
  canQueryAgent,
  type FileSystem,
  type GuestCpus,
  type GuestUser,
  type OsInfo,
  readAgentClock,
  readAgentCpus,
  readAgentHostName,
  readAgentTimezone,
  readAgentUsers,
  readFileSystems,
  readOsInfo,
} from '../../pve/guests/read-agent.ts';
import { hasCloudInit, readCloudInitNetwork } from '../../pve/guests/read-cloud-init.ts';
import { agentEnabled, type GuestConfig, parseGuestConfig, summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import {
  assembleNetwork,
  type GuestNetwork,
  readContainerAddresses,
  readVmAddresses,
} from '../../pve/guests/read-guest-network.ts';
import { readGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { type PendingConfig, readPending } from '../../pve/guests/read-pending.ts';
import { type GuestFeatures, readGuestFeatures, readSnapshots, type SnapshotTree } from '../../pve/guests/read-snapshots.ts';
import { type GuestReplication, readGuestReplication } from '../../pve/ha/read-guest-replication.ts';
import { type Guest, type Inventory, offlineGaps, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import { readGuestTasks } from '../../pve/tasks/read-guest-tasks.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { type GuestBackups, readGuestBackups } from '../backups/read-guest-backups.ts';

/** The sections of a dossier (the full report on one guest), in display order. */
export const DOSSIER_SECTIONS = [
  'disks',
  'network',
  'agent',
  'snapshots',
  'backups',
  'replication',
  'firewall',
  'pending',
  'tasks',
  'cloudinit',
] as const;
export type DossierSection = (typeof DOSSIER_SECTIONS)[number];

/** Data from the guest agent. Any value may be missing. */
interface AgentReport {
  /**
   * `enabled` means that the agent is enabled but couldn't be queried, for example because the guest is stopped or the token lacks
   * the privilege.
   */
  readonly state: 'responding' | 'not responding' | 'enabled' | 'disabled';
  readonly os: OsInfo | undefined;
  readonly fileSystems: readonly FileSystem[] | undefined;
  readonly hostName: string | undefined;
  readonly users: readonly GuestUser[] | undefined;
  readonly timezone: string | undefined;
  /** How far the guest's clock is ahead of the entry node's, in seconds. */
  readonly clockAhead: number | undefined;
  readonly cpus: GuestCpus | undefined;
}

/** All the data collected for a guest. A field is undefined if it wasn't requested or couldn't be read. */
export interface Dossier {
  readonly config: GuestConfig | undefined;
  readonly pending: PendingConfig | undefined;
  readonly network: GuestNetwork | undefined;
  readonly agent: AgentReport | undefined;
  readonly snapshots: SnapshotTree | undefined;
  /** Set only if the snapshots section was explicitly requested. */
  readonly features: GuestFeatures | undefined;
  /** The cloud-init network configuration, as text. Only set if explicitly requested. */
  readonly cloudInit: string | undefined;
  readonly backups: GuestBackups | undefined;
  readonly replication: readonly GuestReplication[] | undefined;
  readonly firewall: FirewallOptions | undefined;
  readonly tasks: readonly Task[] | undefined;
  /** The memory that the balloon leaves a running VM, in bytes; undefined if it has all of it. */
  readonly balloon: number | undefined;
}

/** Maximum number of requests for get_guest's default sections, not counting the request for the token's privileges. */
const DOSSIER_REQUESTS = 12;
/** Maximum number of storages checked for backups when that section is explicitly requested. */
const MAX_STORAGES = 20;

/** Sections that need the guest's configuration, for example to check whether the agent is enabled. */
const NEED_CONFIG: readonly DossierSection[] = [
  'disks',
  'network',
  'agent',
  'snapshots',
  'firewall',
  'pending',
  'cloudinit',
  'backups',
];

/**
 * Reads the full report on a guest, in parallel where possible. If one section fails, the others are still read.
 *
 * By default this takes at most 12 requests: only the likeliest storages are searched for backups, and the agent isn't queried for
 * users, time zone, clock or CPUs. Explicitly requested sections are read in full. Judging the backups can take a request or two more,
 * and so can explaining trouble. A VM that can be ballooned takes one more. Finding its last backup's log
 * (read-logged-trouble.ts) is not counted here.
 *
 * @param asked the requested sections; undefined for all
 */
export async function readDossier(
  call: Call,
  guest: Guest,
  inventory: Inventory,
  asked: readonly DossierSection[] | undefined,
): Promise<Reading<Dossier>> {
  const wants = (section: DossierSection): boolean => asked === undefined || asked.includes(section);
  const named = (section: DossierSection): boolean => asked?.includes(section) ?? false;
  const online = onlineNodes(inventory).includes(guest.node);
  if (!online) return readOfflineDossier(call, guest, inventory, wants('backups'), named('backups'));

  const where = { node: guest.node, vmid: guest.vmid };
  // Start at 1 to count the inventory request.
  let planned = 1;
  const plan = <T>(wanted: boolean, requests: number, read: () => Promise<Reading<T>>): Promise<Reading<T | undefined>> => {
    if (!wanted) return Promise.resolve({ data: undefined, ...NO_GAPS });
    planned += requests;
    return read();
  };
  const isContainer = guest.type === 'lxc';

  const snapshotsRead = plan(wants('snapshots'), 1, () => attempt(where, () => readSnapshots(call, guest)));
  const featuresRead = plan(named('snapshots'), 3, () => readGuestFeatures(call, guest));
  const replicationRead = plan(wants('replication'), 1, () => attempt(where, () => readGuestReplication(call, guest)));
  const tasksRead = plan(wants('tasks'), 1, () => readGuestTasks(call, guest, inventory));
  // Two requests: one for the Proxmox VE version, then one for the interfaces.
  const containerRead = plan(isContainer && wants('network'), 2, () => readContainerAddresses(call, guest));
  const pending = await plan(asked === undefined || NEED_CONFIG.some(named), 1, () =>
    attempt(where, () => readPending(call, guest)),
  );
  const config = pending.data === undefined ? undefined : parseGuestConfig(pending.data.running, guest.type);

  const asksAgent = canQueryAgent(guest, agentEnabled(config?.values.get('agent')));
  const filtered = isContainer && config === undefined ? true : (config?.nics.some((nic) => nic.firewall) ?? false);
  const firewallRead = plan(wants('firewall') && filtered, 1, () =>
    attempt(where, () => readFirewallOptions(call, { scope: 'guest', node: guest.node, vmid: guest.vmid, type: guest.type })),
  );
  if (asksAgent) planned += (wants('network') ? 1 : 0) + (wants('agent') ? (named('agent') ? 7 : 2) : 0);
  const cloudInitRead = plan(named('cloudinit') && config !== undefined && hasCloudInit(guest, config), 1, () =>
    attempt(where, () => readCloudInitNetwork(call, guest)),
  );
  const limit = named('backups') ? MAX_STORAGES : DOSSIER_REQUESTS - planned;
  const backupsRead = plan(wants('backups'), 0, () =>
    readGuestBackups(call, guest, inventory, { limit, thorough: named('backups'), config }),
  );
  const fromGuest = isContainer
    ? containerRead.then((live) => ({ agent: undefined, live: live.data, gaps: live }))
    : queryAgent(call, guest, config, { network: wants('network'), agent: wants('agent'), everything: named('agent') });

  const [snapshots, possible, cloudInit, replication, tasks, firewall, backups, inside, balloon] = await Promise.all([
    snapshotsRead,
    featuresRead,
    cloudInitRead,
    replicationRead,
    tasksRead,
    firewallRead,
    backupsRead,
    fromGuest,
    attempt(where, async () => (asked === undefined ? readBalloon(call, guest, config) : undefined)),
  ]);
  return {
    data: {
      config,
      pending: pending.data,
      network: wants('network') ? assembleNetwork(config?.nics, inside.live) : undefined,
      agent: inside.agent,
      snapshots: snapshots.data,
      features: possible.data,
      cloudInit: cloudInit.data,
      backups: backups.data,
      replication: replication.data,
      firewall: firewall.data,
      tasks: tasks.data,
      balloon: balloon.data,
    },
    ...mergeGaps(pending, snapshots, possible, cloudInit, replication, tasks, firewall, backups, inside.gaps, balloon),
  };
}

/** The inventory measures a VM's memory against its maximum, so one that the balloon starves seems to have plenty. */
async function readBalloon(call: Call, guest: Guest, config: GuestConfig | undefined): Promise<number | undefined> {
  if (guest.status !== 'running' || config === undefined || summarizeConfig(config).balloonMin === undefined) return undefined;
  const { balloon, maxMem = 0 } = await readGuestStatus(call, guest);
  return balloon !== undefined && balloon < maxMem ? balloon : undefined;
}

const NOTHING: Dossier = {
  config: undefined,
  pending: undefined,
  network: undefined,
  agent: undefined,
  snapshots: undefined,
  features: undefined,
  cloudInit: undefined,
  backups: undefined,
  replication: undefined,
  firewall: undefined,
  tasks: undefined,
  balloon: undefined,
};

/** If the node is down, only backups on shared storages can be read; those are also the ones needed for a restore. */
async function readOfflineDossier(
  call: Call,
  guest: Guest,
  inventory: Inventory,
  backups: boolean,
  thorough: boolean,
): Promise<Reading<Dossier>> {
  const offline = offlineGaps(inventory, new Set([guest.node]));
  if (!backups) return { data: NOTHING, ...offline };
  const read = await readGuestBackups(call, guest, inventory, {
    limit: thorough ? MAX_STORAGES : DOSSIER_REQUESTS - 1,
    thorough,
  });
  return { data: { ...NOTHING, backups: read.data }, ...mergeGaps(offline, read) };
}

interface AgentOptions {
  readonly network: boolean;
  readonly agent: boolean;
  readonly everything: boolean;
}

/**
 * Probes the agent with one command first, so that an unresponsive agent costs one timeout rather than one per command. Addresses
 * from the configuration are still shown.
 */
async function queryAgent(call: Call, guest: Guest, config: GuestConfig | undefined, query: AgentOptions) {
  const where = { node: guest.node, vmid: guest.vmid };
  const enabled = agentEnabled(config?.values.get('agent'));
  if (!canQueryAgent(guest, enabled)) {
    const live = query.network ? await readVmAddresses(call, guest, config) : undefined;
    // Without the configuration, it is unknown whether there is an agent.
    const agent = query.agent && config !== undefined ? report(enabled ? 'enabled' : 'disabled') : undefined;
    return { agent, live: undefined, gaps: live ?? NO_GAPS };
  }
  if (!query.agent) {
    const live = query.network ? await readVmAddresses(call, guest, config) : undefined;
    return { agent: undefined, live: live?.data, gaps: live ?? NO_GAPS };
  }
  const osRead = readOsInfo(call, guest);
  const os = await attempt(where, () => osRead);
  // An old agent that doesn't support one command may still support the others.
  if (os.problems.some((p) => p.kind !== 'upstream')) {
    const silent = await osRead.then(() => false, isAgentSilent);
    return { agent: report(silent ? 'not responding' : 'enabled'), live: undefined, gaps: os };
  }
  const [live, fileSystems, hostName, users, timezone, clock, cpus] = await Promise.all([
    query.network ? readVmAddresses(call, guest, config) : undefined,
    attempt(where, () => readFileSystems(call, guest)),
    query.everything ? attempt(where, () => readAgentHostName(call, guest)) : undefined,
    query.everything ? attempt(where, () => readAgentUsers(call, guest)) : undefined,
    query.everything ? attempt(where, () => readAgentTimezone(call, guest)) : undefined,
    query.everything ? attempt(where, () => readAgentClock(call, guest)) : undefined,
    query.everything ? attempt(where, () => readAgentCpus(call, guest)) : undefined,
  ]);
  const gaps: readonly (Gaps | undefined)[] = [os, live, fileSystems, hostName, users, timezone, clock, cpus];
  return {
    agent: report('responding', {
      os: os.data,
      fileSystems: fileSystems.data,
      hostName: hostName?.data,
      users: users?.data,
      timezone: timezone?.data,
      clockAhead: clock?.data,
      cpus: cpus?.data,
    }),
    live: live?.data,
    gaps: mergeGaps(...gaps.filter((gap) => gap !== undefined)),
  };
}

function report(state: AgentReport['state'], facts: Partial<Omit<AgentReport, 'state'>> = {}): AgentReport {
  return {
    state,
    os: undefined,
    fileSystems: undefined,
    hostName: undefined,
    users: undefined,
    timezone: undefined,
    clockAhead: undefined,
    cpus: undefined,
    ...facts,
  };
}
