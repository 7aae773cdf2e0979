/** Whether storages can be reached, and whether they are what their definitions say. */

import { formatBytes, shortList } from '../../answer/units.ts';
import type { CheckContext } from '../../findings/check.ts';
import type { CheckId } from '../../findings/check-ids.ts';
import { type Cause, type Change, type Finding, onPart, onStorage, type StateAdvice } from '../../findings/finding.ts';
import type { Severity } from '../../findings/severity.ts';
import { isOftenAway } from '../../models/metrics/read-absences.ts';
import { sizeChangeText } from '../../models/metrics/size-change.ts';
import { isEssentialDisk } from '../../models/placement/guest-dependencies.ts';
import {
  isDetachable,
  nodesWithItOnRoot,
  nodesWithoutMount,
  sharedInNameOnly,
  zfsPoolOf,
} from '../../models/storage/storage-health.ts';
import { describeServer } from '../../models/storage-map/map-text.ts';
import { namedPool } from '../../models/storage-map/storage-map.ts';
import { type ServedStorage, servedStorages } from '../../models/storage-map/storage-servers.ts';
import { targetStoragesOf } from '../../pve/backups/read-jobs.ts';
import type { StorageRow } from '../../pve/inventory/read-inventory.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import type { FactData } from '../all-facts.ts';
import { cephCauses } from '../ceph/ceph-parts.ts';
import { type Check, defineCheck, whenFull } from '../engine/define-check.ts';
import { usageOf } from '../guests/guest-intent.ts';
import { outlookOf } from './storage-space.ts';
import { type StorageUsers, usersOf } from './storage-users.ts';

/**
 * The checks that say why a guest is down: it stopped despite a start, is paused or crashed, can't start, or is in HA's
 * error state.
 */
const GUEST_DOWN_CHECKS: readonly CheckId[] = ['PVE-G37', 'PVE-G02', 'PVE-G30', 'PVE-H01'];

const MAX_GUESTS_NAMED = 8;

/** The kinds of content that a guest's configuration can name. */
const GUEST_CONTENT: ReadonlySet<string> = new Set(['images', 'rootdir', 'vm-state', 'iso', 'snippets']);

const NOT_ACTIVATED: StateAdvice = {
  headline: "Storage <label> can't be activated",
  remark: "read in the node's journal why it can't be activated, and don't remove or recreate its pool",
};

const NOT_IMPORTED: StateAdvice = {
  remark:
    "connect the pool's disks, and Proxmox VE imports it or logs why it can't; don't create it anew, or force an import while another host uses it; if this node shouldn't have it, restrict or disable the storage",
};

const THIN_POOL_INACTIVE: StateAdvice = {
  ...NOT_ACTIVATED,
  remark:
    "read the reason in the node's journal; repair the thin pool only if LVM asks for that, and don't recreate it; if it was removed on purpose, disable the storage",
};

export const storageChecks: readonly Check[] = [
  defineCheck({
    id: 'PVE-S01',
    area: 'storage',
    severity: 'critical',
    isTransient: true,
    recheckBeforeAlert: true,
    what: 'Storage not reachable',
    headline: "Storage <label> can't be reached",
    why: 'guests and jobs that use it stop or fail',
    remark: 'check that its server or disk is on and connected; if it is no longer used, disable the storage',
    // Not `pvesm status`, which activates every storage, and hangs on any that is dead.
    command: 'ssh <node> journalctl -u pvestatd -n 30 --no-pager; pvesh get /storage/<storage>',
    needs: ['storages'],
    uses: ['allGuests', 'storageMap', 'jobs', 'workingJobs', 'absences'],
    isFreeOfLogText: true,
    requiredValues: [],
    judge: (facts) => {
      const { storages, storageMap } = facts;
      // The storages that one of the cluster's own nodes or guests serves.
      const served = storageMap === undefined ? [] : servedStorages(storageMap);
      return storages
        .filter(({ state }) => state === 'inactive')
        .map((inactive): Finding => {
          const { storage, plugin, shared, nodes } = inactive;
          const node = shared ? undefined : nodes[0];
          const users = usersOf(storage, nodes, facts);
          const server = served.find((candidate) => candidate.storage === storage);
          const { severity, because } = gradeOutage(inactive, users, facts);
          const { lacks, ...advice } = diagnoseInactive(inactive, storageMap);
          const evidence = [
            `${plugin}, inactive on ${node ?? 'all nodes'}`,
            server && serverText(server),
            lacks,
            usersText(inactive, users),
            because,
          ];
          return {
            // Earlier releases made one finding of a local storage that was away on several nodes.
            on: { ...onStorage(storage, node), nodes, formerNames: shared ? undefined : [storage] },
            ...advice,
            severity,
            isUnexpectedAbsence: !isUsuallyAway(inactive, facts),
            evidence: evidence.filter(Boolean).join(', '),
            lastedSeconds: facts.absences?.find((absence) => absence.storage === storage)?.lasted,
            causedBy: [
              ...datastoreCauses(storage, storageMap),
              ...cephCauses(storage, storageMap?.definitions),
              ...(server === undefined ? poolCauses(inactive, storageMap) : serverCauses(server)),
            ],
          };
        });
    },
  }),
  defineCheck({
    id: 'PVE-S02',
    area: 'storage',
    severity: 'critical',
    hasSeveralFaults: true,
    isTransient: true,
    recheckBeforeAlert: true,
    what: 'Shared storage unreachable from some nodes',
    headline: "Some nodes can't reach the shared storage <label>",
    why: "guests that use it stop on those nodes, and can't start there or migrate to them",
    remark: "check the network from that node to the storage's server, and that the server lets the node in",
    command: 'ssh <node> journalctl -u pvestatd -n 30 --no-pager; pvesh get /storage/<storage>',
    needs: ['storages'],
    uses: ['allGuests', 'storageMap', 'jobs'],
    requiredValues: ['health'],
    judge: (facts) =>
      facts.storages.flatMap((storage) =>
        storage.unreachableFrom.map((node): Finding => {
          const users = usersOf(storage.storage, [node], facts);
          const isIdle = isUnused(storage, usersOf(storage.storage, storage.nodes, facts), facts.jobs);
          const ifHarmless = isIdle ? 'info' : 'warning';
          return {
            on: { ...onStorage(storage.storage), node },
            fault: node,
            severity: stopsGuests(storage, users) ? 'critical' : ifHarmless,
            evidence: [`unreachable from ${node}`, usersText(storage, users)].filter(Boolean).join(', '),
            causedBy: cephCauses(storage.storage, facts.storageMap?.definitions),
          };
        }),
      ),
  }),
  defineCheck({
    id: 'PVE-S04',
    area: 'storage',
    about: 'cluster',
    severity: 'warning',
    what: 'Storage restricted to a node that does not exist',
    why: "the node was removed, or its name is misspelt and it can't use the storage",
    remark: "correct the storage's list of nodes under Datacenter > Storage",
    command: 'pvesh get /storage/<storage>',
    needs: ['definitions', 'nodes'],
    judge: ({ definitions, nodes }) => {
      const nodeNames = new Set(nodes.map((node) => node.node));
      return definitions.flatMap((definition): Finding[] => {
        const missingNodes = definition.nodes.filter((node) => !nodeNames.has(node));
        if (missingNodes.length === 0) return [];
        const finding = { on: onStorage(definition.storage), evidence: `there is no node ${shortList(missingNodes)}` };
        const existingNodes = definition.nodes.filter((node) => nodeNames.has(node));
        if (existingNodes.length === 0) return [{ ...finding, severity: definition.enabled ? 'warning' : 'info' }];
        const change: Change = {
          steps: [`pvesm set <storage> --nodes ${shellWord(existingNodes.join())}`],
          risk: "A node that joins under the old name won't have the storage. If the name is only misspelt, correct it instead",
        };
        return [{ ...finding, severity: 'info', change }];
      });
    },
  }),
  defineCheck({
    id: 'PVE-S09',
    area: 'storage',
    severity: 'critical',
    what: "Storage's disk seems not to be mounted",
    headline: "The disk of storage <label> doesn't seem to be mounted",
    why: "what is written to it lands on the node's root file system, fills it and is lost with it",
    command: 'ssh <node> findmnt --real',
    remark:
      'move away what was written there, as mounting hides it, then mount the disk and set is_mountpoint on the storage, so that it goes offline without its disk',
    needs: ['storages', 'nodes'],
    uses: ['fillings', 'zfsPools'],
    judge: (facts, context) => facts.storages.flatMap((storage) => unmountedFindings(storage, facts, context)),
  }),
  defineCheck({
    id: 'PVE-S10',
    area: 'storage',
    severity: 'warning',
    what: 'Storage marked as shared, but not the same on all nodes',
    why: "the flag shares nothing; it only stops migration from copying disks, so a guest that moves won't find them",
    remark: "mount the same share on every node, or clear the storage's Shared flag",
    command: 'pvesh get /storage/<storage>',
    change: {
      steps: ['pvesm set <storage> --shared 0'],
      risk: "Migrations then copy its disks, and HA can't recover the guests on it. If it should be one share, mount that on every node instead",
    },
    needs: ['storages', 'nodes'],
    uses: ['zfsPools'],
    unknown: ({ storages }) =>
      storages.flatMap((storage) =>
        storage.shared && (storage.reports?.length ?? 0) < storage.nodes.length ? onStorage(storage.storage) : [],
      ),
    judge: ({ storages, nodes, zfsPools }) =>
      storages.flatMap((storage): Finding[] => {
        const differingReports = sharedInNameOnly(storage, nodes);
        if (differingReports === undefined || nodesWithoutMount(storage, poolNames(storages, zfsPools), nodes).length > 0)
          return [];
        const on = { ...onStorage(storage.storage), nodes: storage.nodes };
        const onRoot = differingReports.every(({ node }) => nodesWithItOnRoot(storage, nodes).includes(node));
        const evidence = onRoot ? "it is on each node's own root file system" : differingReports.map(figuresText).join(', but ');
        return [{ on, severity: holdsDisks(storage) ? 'warning' : 'info', evidence }];
      }),
  }),
];

interface MountFacts extends Pick<FactData, 'storages' | 'nodes'> {
  readonly fillings: FactData['fillings'] | undefined;
  readonly zfsPools: FactData['zfsPools'] | undefined;
}

/**
 * Returns a finding for each node on which a storage has the figures of the root file system instead of its own. That is only a
 * suspicion, unless the storage's history proves that its file system was replaced.
 */
function unmountedFindings(
  storage: Storage,
  { storages, nodes, fillings: forecasts, zfsPools }: MountFacts,
  context: CheckContext,
): readonly Finding[] {
  // The history of a shared storage comes from only one of its nodes.
  const outlook = storage.shared ? undefined : outlookOf(storage, forecasts);
  const replacement = outlook?.resized?.replaced === true ? outlook.resized : undefined;
  const isProven = replacement !== undefined;
  const affectedNodes = isProven
    ? nodesWithItOnRoot(storage, nodes)
    : nodesWithoutMount(storage, poolNames(storages, zfsPools), nodes);
  const isMountedElsewhere = storage.shared && affectedNodes.length < (storage.reports?.length ?? 0);
  const verb = isProven ? 'is on' : 'has the size and usage of';
  const location = [`${storage.place ?? 'it'} ${verb} the root file system`, ...whenFull(outlook, context)].join(', ');
  return affectedNodes.map((node) => ({
    on: onStorage(storage.storage, node),
    severity: gradeUnmounted(storage, isProven, isMountedElsewhere),
    stake: storage.content.includes('backup') ? 'copy' : 'service',
    evidence: isProven ? `${location}; ${sizeChangeText(replacement)}` : location,
  }));
}

function gradeUnmounted(storage: Storage, isProven: boolean, isMountedElsewhere: boolean): Severity {
  if (storage.content.includes('backup') || holdsDisks(storage)) return isProven || isMountedElsewhere ? 'critical' : 'warning';
  // Images and templates can be downloaded again.
  return isProven ? 'warning' : 'info';
}

function poolNames(storages: readonly Storage[], imported: FactData['zfsPools'] | undefined): readonly string[] {
  return [
    ...storages.flatMap((storage) => zfsPoolOf(storage) ?? []),
    ...[...(imported?.values() ?? [])].flat().map(({ name }) => name),
  ];
}

interface OutageFacts {
  readonly storages: FactData['storages'];
  readonly jobs: FactData['jobs'] | undefined;
  readonly workingJobs: FactData['workingJobs'] | undefined;
  readonly absences: FactData['absences'] | undefined;
}

/** Grades an inactive storage by what depends on it. `because` is added to the evidence. The first case that fits decides. */
function gradeOutage(
  inactive: Storage,
  users: StorageUsers,
  { storages, jobs, workingJobs, absences }: OutageFacts,
): { readonly severity: Severity; readonly because?: string } {
  const { storage, nodes } = inactive;
  if (stopsGuests(inactive, users)) return { severity: 'critical' };
  if (activeUsers(users).length > 0 || jobs === undefined) return { severity: 'warning' };
  const because = worksOnOtherNodes(inactive, storages) ? 'so restrict it to the nodes that have it' : 'in no backup job';
  if (isUnused(inactive, users, jobs)) return { severity: 'info', because };
  const isOftenOff = isOftenAway(absences, storage, nodes);
  if (isOftenOff === false) return { severity: 'warning', because: 'not usually away this long' };
  const writers = jobs.filter((job) => job.enabled && targetStoragesOf(job).includes(storage));
  if (writers.length > 0) {
    // A working job alone proves nothing: the last backup to a storage that has just died worked too.
    const isExpected = isOftenOff === true && writers.every(({ id }) => workingJobs?.has(id));
    return isExpected
      ? { severity: 'info', because: 'but it is often away, and the last backup to it worked' }
      : { severity: 'warning' };
  }
  return isDetachable(inactive) || hasNoGuests(inactive, users) ? { severity: 'info', because } : { severity: 'warning' };
}

/** Whether a local storage is available elsewhere. A new one is defined for all nodes, whether or not they have its pool. */
function worksOnOtherNodes({ storage, shared }: Storage, storages: OutageFacts['storages']): boolean {
  return !shared && storages.some((other) => other.storage === storage && other.state === 'available');
}

/**
 * Whether the storage's history shows it often inactive. Without a history, a local storage that works on other nodes has
 * probably never been on this one.
 */
function isUsuallyAway(inactive: Storage, { absences, storages }: OutageFacts): boolean {
  return isOftenAway(absences, inactive.storage, inactive.nodes) ?? worksOnOtherNodes(inactive, storages);
}

function activeUsers({ known }: StorageUsers): StorageUsers['known'] {
  return known.filter(({ config, guest }) => usageOf(guest, config) !== 'off');
}

/** Whether a guest in use can't run without the storage, or one that wasn't read may have a disk on it. */
function stopsGuests(storage: Storage, users: StorageUsers): boolean {
  const needsIt = activeUsers(users).some(({ disks }) => disks.some((disk) => isEssentialDisk(disk) || disk.kind === 'bind'));
  return needsIt || (holdsDisks(storage) && !users.isWhole);
}

function hasNoGuests({ content }: Storage, { known, isWhole }: StorageUsers): boolean {
  // An iSCSI target without content is there for another storage, such as LVM, to rest on.
  if (content.includes('none')) return false;
  return known.length === 0 && (isWhole || !content.some((kind) => GUEST_CONTENT.has(kind)));
}

/** Whether no guest and no job uses a storage. Where there is no job at all, a script may write its backups there. */
function isUnused(storage: Storage, users: StorageUsers, jobs: OutageFacts['jobs']): boolean {
  if (jobs === undefined || !hasNoGuests(storage, users)) return false;
  const jobTargets = jobs.filter(({ enabled }) => enabled).flatMap(targetStoragesOf);
  return jobTargets.length === 0 ? !storage.content.includes('backup') : !jobTargets.includes(storage.storage);
}

function serverText(server: ServedStorage): string {
  const status = server.guest?.status ?? 'running';
  return status === 'running' ? describeServer(server) : `${describeServer(server)}, which is ${status}`;
}

/** Points to the findings that the node or guest which serves a storage is down. */
function serverCauses({ node, guest }: ServedStorage): readonly Cause[] {
  const guestCauses = guest === undefined ? [] : GUEST_DOWN_CHECKS.map((check) => ({ check, vmid: guest.vmid }));
  return [{ check: 'PVE-Q02', node }, ...guestCauses];
}

/** Points to the finding that the storage's datastore on a backup server can't be opened. */
function datastoreCauses(storage: string, map: FactData['storageMap'] | undefined): readonly Cause[] {
  const datastore = map?.definitions.find((definition) => definition.storage === storage)?.backupServer?.datastore;
  return datastore === undefined ? [] : [{ check: 'PBS-D01', object: datastore }];
}

function poolOf(storage: string, map: FactData['storageMap'] | undefined) {
  const definition = map?.definitions.find((definition) => definition.storage === storage);
  return definition && namedPool(definition);
}

/**
 * Points to the finding about the broken ZFS pool or volume group under a storage. A broken pool on one node doesn't explain
 * an outage on several.
 */
function poolCauses({ storage, nodes: [node, secondNode] }: Storage, map: FactData['storageMap'] | undefined): readonly Cause[] {
  const pool = poolOf(storage, map);
  if (pool === undefined || node === undefined || secondNode !== undefined) return [];
  return [{ check: pool.kind === 'ZFS pool' ? 'PVE-D03' : 'PVE-D13', name: onPart(node, pool.name).name }];
}

/** Says what an inactive storage lacks on all its nodes, as far as the cluster shows it. With its pool there, no cable is to blame. */
function diagnoseInactive(
  { storage, plugin, mountPoint, nodes }: Storage,
  map: FactData['storageMap'] | undefined,
): StateAdvice & { readonly lacks?: string | undefined } {
  const pool = poolOf(storage, map);
  if (pool === undefined) return { lacks: mountPoint && `needs a mount at ${mountPoint}` };
  const isZfs = pool.kind === 'ZFS pool';
  const byNode = isZfs ? map?.zfsPools : map?.volumeGroups;
  const isListedOnNode = nodes.map((node) => byNode?.get(node)?.some(({ name }) => name === pool.name));
  const poolText = `${pool.kind} ${pool.name}`;
  if (isListedOnNode.every((isListed) => isListed === false))
    return isZfs ? { ...NOT_IMPORTED, lacks: `${poolText} isn't imported` } : { lacks: `${poolText} isn't there` };
  if (!isListedOnNode.every((isListed) => isListed === true)) return {};
  if (plugin !== 'lvmthin') return { ...NOT_ACTIVATED, lacks: `although ${poolText} is there` };
  return { ...THIN_POOL_INACTIVE, lacks: `${poolText} is there, but its thin pool can't be activated` };
}

function holdsDisks({ content }: Storage): boolean {
  return content.includes('images') || content.includes('rootdir');
}

function usersText(storage: Storage, { known, isWhole }: StorageUsers): string | undefined {
  const vmids = known.map(({ guest }) => guest.vmid);
  if (vmids.length > 0) return `used by ${shortList(vmids, MAX_GUESTS_NAMED)}${isWhole ? '' : ' and perhaps others'}`;
  if (!holdsDisks(storage)) return undefined;
  return isWhole ? 'no guest there uses it' : 'may hold guest disks';
}

function figuresText({ node, used = 0, total = 0 }: StorageRow): string {
  return `${formatBytes(used)} of ${formatBytes(total)} on ${node}`;
}
