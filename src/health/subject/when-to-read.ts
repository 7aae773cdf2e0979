/** Keeps an answer about one thing cheap: a costly fact is read only if it can explain what was found. */

import { isManaged } from '../../pve/inventory/guest-state.ts';
import type { Dependencies } from '../../pve/needs/read-dependencies.ts';
import { isClockOff } from '../../util/time/clock-tolerance.ts';
import type { FactName } from '../all-facts.ts';
import type { Subject, Symptom } from './subject.ts';

/**
 * A list has the symptoms for which the fact is read. `never` is for a fact that can't lead to a finding here, or that costs too
 * much. A check that has found something gets its facts anyway.
 */
type When = 'at once' | readonly Symptom[] | 'never';

const IF_UNEXPLAINED = ['unexplained'] as const;
const IF_INFRASTRUCTURE = [...IF_UNEXPLAINED, 'infrastructure'] as const;
const IF_CLOCK = [...IF_INFRASTRUCTURE, 'clock'] as const;
const IF_WRONG = [...IF_CLOCK, 'self-evident'] as const;

export function isDue(when: When, symptoms: readonly Symptom[]): boolean {
  if (typeof when === 'string') return when === 'at once';
  return when.some((symptom) => symptoms.includes(symptom));
}

/** Where HA could recover a guest takes three requests per node. */
const MAX_NODES_FOR_FAILOVER = 4;

export function whenToRead({ guest, isNode = false, needs }: Subject, { list, parts }: Dependencies): Record<FactName, When> {
  const { nodes, clockAhead } = parts.inventory;
  const onlyIf = (applies: boolean, when: When = 'at once'): When => (applies ? when : 'never');
  const withNode = needs.withoutNode !== true;
  const ofNode = (when: When): When => (isNode ? 'at once' : onlyIf(withNode, when));
  const ofStorage = isNode ? IF_WRONG : IF_INFRASTRUCTURE;
  const ofSafeguards = isNode ? IF_WRONG : 'at once';
  const isClustered = nodes.length > 1;
  const usesHa = isClustered && (isNode || isManaged(guest?.haState));
  const hasCeph = list.some(({ kind }) => kind === 'Ceph');
  // A finding about a disk names its node and its guests, but no storage.
  const isOnPool = guest !== undefined && list.some(({ kind }) => kind === 'ZFS pool' || kind === 'volume group');
  const hasDisks = isNode || isOnPool;
  const isListed = (bridge: string): boolean => parts.network?.interfaces.some(({ name }) => name === bridge) ?? true;
  const { bridges = [] } = needs;
  return {
    // The list of services holds one of the node's three workers for seconds. The time service is in doubt only if the
    // cluster's clock differs from ours too.
    services: ofNode(isClockOff(clockAhead) ? IF_CLOCK : IF_INFRASTRUCTURE),
    clocks: ofNode(isClustered ? IF_CLOCK : IF_INFRASTRUCTURE),
    dns: ofNode(IF_INFRASTRUCTURE),
    crashes: ofNode(IF_INFRASTRUCTURE),
    crashCauses: 'never',
    nodeStatus: onlyIf(withNode),
    hangs: onlyIf(withNode),
    ioWait: onlyIf(withNode),
    cpuUse: onlyIf(withNode),
    zfsCaches: onlyIf(withNode),
    journal: withNode ? 'at once' : IF_WRONG,
    membership: onlyIf(isClustered && (isNode || nodes.some(({ status }) => status !== 'online'))),
    quorum: onlyIf(isClustered && isNode),
    links: onlyIf(isClustered && isNode),
    ha: onlyIf(usesHa || guest?.haState !== undefined),
    placement: onlyIf(usesHa && !isNode, nodes.length <= MAX_NODES_FOR_FAILOVER ? 'at once' : IF_UNEXPLAINED),
    ceph: onlyIf(hasCeph),
    cephPools: onlyIf(hasCeph),
    cephParts: onlyIf(hasCeph),
    silentMonitors: onlyIf(hasCeph),
    disks: onlyIf(hasDisks, ofStorage),
    smart: onlyIf(hasDisks, ofStorage),
    fillings: ofStorage,
    storageOutlooks: 'never',
    containerOutlooks: 'never',
    networks: onlyIf(isNode || parts.network !== undefined),
    // A bridge that its node doesn't list may be a VNet.
    sdn: onlyIf(!bridges.every(isListed)),
    peers: onlyIf(guest !== undefined, IF_UNEXPLAINED),
    neighbours: IF_UNEXPLAINED,
    // These list storages, which hangs on a dead mount.
    silentStorages: 'never',
    volumes: 'never',
    // It only grades what the rules of a guest's firewall show.
    clusterFirewall: onlyIf(isNode, IF_UNEXPLAINED),
    nodeFirewalls: ofSafeguards,
    securityGroups: isNode ? IF_UNEXPLAINED : 'at once',
    subscriptions: ofSafeguards,
    repositories: ofSafeguards,
    fullScan: 'never',
    vnetFirewalls: 'never',
    guestFirewalls: onlyIf(guest !== undefined),
    // It needs a privilege that can write.
    updates: 'never',
    recentUpgrades: 'never',
    // The rest are cheap, or no check of a subject needs them to find something.
    nodes: 'at once',
    release: 'at once',
    everyNode: 'at once',
    running: 'at once',
    ended: 'at once',
    latestTasks: 'at once',
    deadTasks: 'at once',
    taskCauses: 'at once',
    guestOutcomes: 'at once',
    savedElsewhere: 'at once',
    lastRuns: 'at once',
    undelivered: 'at once',
    notifications: 'at once',
    onlyLocalMail: 'never',
    metricServers: 'at once',
    storages: 'at once',
    definitions: 'at once',
    allStorages: 'at once',
    absences: 'at once',
    replicas: 'at once',
    storageMap: 'at once',
    guestAddresses: 'at once',
    jobs: 'at once',
    failedRuns: 'at once',
    workingJobs: 'at once',
    nodePatterns: 'at once',
    backups: 'at once',
    unscheduledRuns: 'at once',
    backupDetails: 'at once',
    allBackups: 'at once',
    serverBackups: 'at once',
    unreadServers: 'at once',
    nextGroupPage: 'at once',
    serverDatastores: 'at once',
    serverJobs: 'at once',
    serverSnapshots: 'at once',
    serverHosts: 'at once',
    replication: 'at once',
    replicationLogs: 'at once',
    thinPools: 'at once',
    zfsPools: 'at once',
    volumeGroups: 'at once',
    figures: 'at once',
    certificates: 'at once',
    usesAcme: 'at once',
    versions: 'at once',
    zones: 'at once',
    access: 'at once',
    users: 'at once',
    pools: 'at once',
    firewallNames: 'at once',
    everyFirewall: 'at once',
    guests: 'at once',
    guestStates: 'at once',
    allGuests: 'at once',
    details: 'at once',
    snapshots: 'at once',
    agents: 'at once',
    missingImages: 'at once',
    takenDevices: 'at once',
    lastStarts: 'at once',
    liveStatus: 'at once',
    confirmedStates: 'at once',
    reportClocks: 'at once',
    fileSystems: 'at once',
    leftOutFileSystems: 'at once',
  };
}
