/** Whether storages and thin pools have room, and what wastes it. */

import { formatBytes, shareOf, shortList, wholePercent } from '../../answer/units.ts';
import { overSsh } from '../../findings/advice.ts';
import type { CheckContext } from '../../findings/check.ts';
import {
  type Cause,
  type Finding,
  type FindingTarget,
  onPart,
  onStorage,
  related,
  type StateAdvice,
  sameFault,
} from '../../findings/finding.ts';
import type { Severity } from '../../findings/severity.ts';
import { DATASTORE_FILLING, FREE_ZFS_SPACE, POOL_HAS_ROOM, RELEASE_RESERVATION } from '../../findings/space-advice.ts';
import { reliablyFullIn, type StorageForecast } from '../../models/metrics/forecast.ts';
import { provisionedSize, storagesOn } from '../../models/metrics/read-thin-pool-use.ts';
import { createVolumeJudge, isOrphan, useText } from '../../models/placement/volume-use.ts';
import { fullnessOf, isFullerThanPool, isThick, zfsPoolOf } from '../../models/storage/storage-health.ts';
import { poolUnder } from '../../models/storage-map/storage-map.ts';
import { isOnline, type Node } from '../../pve/inventory/read-inventory.ts';
import type { ThinPool } from '../../pve/nodes/read-lvm.ts';
import { isUsedUp } from '../../pve/nodes/read-lvm.ts';
import { byFileSystem, isOnRoot } from '../../pve/storage/file-systems.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import type { FactData } from '../all-facts.ts';
import { bytesUsed, type Check, defineCheck, limitCheck, whenFull } from '../engine/define-check.ts';
import { disksOf } from '../guests/each-guest.ts';
import { withAmpleRoom } from './ample-room.ts';
import { ALL_ALLOCATED, FULL, metadataAdvice, NEARLY_FULL, THIN_POOL_FULL } from './space-states.ts';
import { type StorageUsers, usersOf } from './storage-users.ts';
import { wasteOn } from './storage-waste.ts';

const GIB = 2 ** 30;
/** Leftover disks on a nearly full storage are worth deleting if they take up this share of it. */
const MIN_ORPHAN_SHARE = 0.05;

/** Guests can fill a thin pool that is far overcommitted at any time, so it warns this many percentage points earlier. */
const OVERCOMMIT_MARGIN_POINTS = 5;

/** With this much room and no forecast against it, a high percentage is less urgent. */
const AMPLE_FREE_BYTES = 1024 * GIB;
/** The kinds of content that guests and jobs write. The others are uploaded by hand. */
const GROWING_CONTENT: ReadonlySet<string> = new Set(['images', 'rootdir', 'vm-state', 'backup']);

export const storageSpaceChecks: readonly Check[] = [
  defineCheck({
    id: 'PVE-S03',
    area: 'storage',
    severity: 'critical',
    gauge: 'space',
    what: 'Storage full or nearly full',
    why: 'guests on a full storage stop at their next write, and backups fail',
    remark: 'enlarge the storage, move something elsewhere, or delete backups, snapshots or disks that you no longer need',
    command: 'ssh <node> pvesm list <storage>',
    needs: ['storages', 'nodes'],
    uses: ['fillings', 'storageMap', 'allGuests', 'fileSystems', 'replicationJobs'],
    thresholds: ['storage-warning', 'storage-critical', 'forecast-warning', 'forecast-critical'],
    judge: (facts, context) => facts.storages.flatMap((storage) => fullnessFinding(storage, facts, context) ?? []),
  }),
  defineCheck({
    id: 'PVE-S08',
    area: 'storage',
    severity: 'critical',
    isTransient: true,
    gauge: 'space',
    forecasts: 'PVE-S03',
    what: 'Storage will soon be full',
    headline: 'Storage <label> will soon be full',
    why: "at the last month's rate it runs out of space; guests on it then stop, and backups fail",
    remark: 'find out what is growing, and free or add space before that date',
    next: suggestCall('check_capacity', 'storage=<storage>'),
    needs: ['fillings', 'nodes'],
    uses: ['definitions'],
    thresholds: ['forecast-warning', 'forecast-critical'],
    judge: ({ fillings: outlooks, nodes, definitions }, context) => {
      // A storage that is nearly full already has its forecast in that finding.
      const isReported = ({ storage, free }: StorageForecast) =>
        fullnessOf(storage, free, context.threshold) !== undefined && !isOnRoot(storage, nodes);
      const soonFull = outlooks.filter(
        (candidate) =>
          severityByForecast(candidate, context) !== undefined && !isReported(candidate) && !isThick(candidate.storage),
      );
      return byFileSystem(soonFull.map(({ storage }) => storage)).map(([storage]): Finding => {
        const outlook = outlookOf(storage, soonFull);
        const onRoot = isOnRoot(storage, nodes);
        const growth = `${formatBytes(outlook?.free ?? 0)} left, ${formatBytes(outlook?.forecast?.perDay ?? 0)} more a day`;
        return {
          on: storageTarget(storage, nodes),
          severity: severityByForecast(outlook, context),
          evidence: [
            ...(onRoot ? ['on the root file system'] : []),
            ...whenFull(outlook, context),
            ...(outlook?.free === 0 ? [] : [growth]),
          ].join(', '),
          // The storage's disk may not be mounted (S09), and N02 reports the same root file system.
          causedBy: onRoot
            ? [{ check: 'PVE-S09', node: storage.nodes[0] }, ...sameFault({ check: 'PVE-N02', node: storage.nodes[0] })]
            : fullPoolCauses(storage, definitions),
        };
      });
    },
  }),
  limitCheck({
    id: 'PVE-S05',
    area: 'storage',
    severity: 'critical',
    what: 'Thin pool metadata nearly full',
    headline: 'Thin pool <name> on <node> is running out of metadata space',
    why: 'once it is full, writes to the pool fail even if there is still room for data, and repairing it requires downtime',
    command: 'ssh <node> lvs -o +lv_metadata_size,vg_free <name>',
    remark: 'extend the metadata if the volume group has room; trimming and deleting snapshots free some',
    needs: ['thinPools'],
    uses: ['volumeGroups'],
    limits: ['metadata-warning', 'metadata-critical'],
    measure: ({ thinPools, volumeGroups }) =>
      [...thinPools].flatMap(([node, pools]) =>
        pools.map((pool) => {
          const group = volumeGroups?.get(node)?.find(({ name }) => pool.name.startsWith(`${name}/`));
          const usage = bytesUsed(onPart(node, pool.name), pool.metadataUsed, pool.metadataSize);
          const advice = metadataAdvice(pool, group?.free);
          return { ...usage, ...advice, of: advice.stopsWrites === undefined ? usage.of : `${usage.of}, so writes fail` };
        }),
      ),
  }),
  limitCheck({
    id: 'PVE-S06',
    area: 'storage',
    severity: 'critical',
    what: 'Thin pool nearly full (not configured as a storage)',
    headline: 'Thin pool <name> on <node> is nearly full',
    why: 'once it is full, writes to its volumes fail',
    remark: 'extend the pool, trim its volumes, or delete volumes and snapshots that you no longer need',
    command: 'ssh <node> lvs -a',
    needs: ['thinPools', 'allStorages'],
    limits: ['storage-warning', 'storage-critical'],
    measure: ({ thinPools, allStorages }) => {
      // Skip thin pools that back a storage: their usage is already reported for the storage.
      const storagePools = new Set(allStorages.map((definition) => `${definition.vgname ?? ''}/${definition.thinpool ?? ''}`));
      return [...thinPools].flatMap(([node, pools]) =>
        pools
          .filter((pool) => !storagePools.has(pool.name))
          .map(({ name, used, size }) => ({
            ...bytesUsed(onPart(node, name), used, size),
            ...(isUsedUp(used, size) ? THIN_POOL_FULL : {}),
          })),
      );
    },
  }),
  defineCheck({
    id: 'PVE-S07',
    area: 'storage',
    severity: 'warning',
    what: 'Thin pool overcommitted',
    headline: 'Thin pool <name> on <node> is overcommitted',
    why: 'guest disks on it can outgrow the pool, and snapshots take up extra space',
    remark: "trim the guests' disks, extend the pool before it fills, or delete snapshots that you no longer need",
    command: 'ssh <node> lvs -a',
    needs: ['thinPools', 'details', 'fullScan', 'definitions'],
    also: ['volumes'],
    thresholds: ['thin-overcommit', 'storage-warning'],
    judge: ({ details, thinPools, definitions, volumes }, context) =>
      [...thinPools].flatMap(([node, pools]) => {
        // Without the storages' content, only the disks that have a size in a configuration can be counted.
        const configured = [...details.values()]
          .flatMap(({ guest, config }) => (guest.node === node ? (config?.disks ?? []) : []))
          .map(({ volume, storage, size }) => ({ volid: volume, storage, size }));
        return pools.flatMap((pool): Finding[] => {
          const storages = storagesOn(pool, node, definitions);
          const inPool = ({ storage = '' }: { readonly storage?: string | undefined }): boolean => storages.includes(storage);
          const listed = volumes?.all.filter((volume) => volume.node === node && inPool(volume)) ?? [];
          const isExact = listed.length > 0;
          const provisioned = provisionedSize(isExact ? listed : configured.filter(inPool));
          const verdict = judgeOvercommitment(pool, provisioned, isExact, context);
          if (verdict === undefined) return [];
          // The pool's storages are full or nearly so.
          const causedBy = related(...storages.map((storage): Cause => ({ check: 'PVE-S03', storage, node })));
          return [{ on: onPart(node, pool.name), ...verdict, causedBy }];
        });
      }),
  }),
  defineCheck({
    id: 'PVE-S11',
    area: 'storage',
    severity: 'warning',
    hasSeveralFaults: true,
    what: 'Disks that no guest uses',
    headline: 'Storage <label> holds disks that no guest uses',
    why: 'they take up space, and a leftover copy makes a migration to its node fail',
    next: suggestCall('list_storage_content', 'storage=<storage>'),
    remark:
      "make sure that no snapshot or other cluster uses them, and that none holds a guest's newest data; then delete those that you don't need",
    stake: 'other',
    needs: ['volumes', 'details', 'fullScan', 'allGuests', 'definitions', 'storages'],
    also: ['replicas'],
    thresholds: ['storage-warning'],
    judge: ({ volumes, details, allGuests, definitions, storages, replicas }, context) => {
      const useOf = createVolumeJudge({
        guests: allGuests,
        seesAll: true,
        disks: new Map(
          [...details].flatMap(([vmid, detail]) => (detail.config === undefined ? [] : [[vmid, disksOf(detail)] as const])),
        ),
        replication: replicas?.jobs.map(({ job }) => job),
        definitions,
      });
      const orphans = volumes.all.map((volume) => ({ ...volume, use: useOf(volume) })).filter(({ use }) => isOrphan(use));
      return [...groupBy(orphans, ({ storage, node }) => `${storage} ${node}`).values()].flatMap((group) => {
        const [{ storage, node }] = group;
        const holder = storages.find((s) => s.storage === storage && (node === undefined || s.nodes.includes(node)));
        const isNearlyFull = holder !== undefined && fullnessOf(holder, undefined, context.threshold) !== undefined;
        const wastedBytes = group.reduce((sum, { size = 0 }) => sum + size, 0);
        const severity = isNearlyFull && wastedBytes >= (holder.total ?? 0) * MIN_ORPHAN_SHARE ? 'warning' : 'info';
        return group
          .toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0))
          .map((volume): Finding => {
            const name = volumeName(volume.volid);
            const evidence = `${name} (${formatBytes(volume.size ?? 0)}, ${useText(volume.use, volume)})`;
            return { on: onStorage(storage, node), fault: name, severity, evidence };
          });
      });
    },
  }),
];

type FullnessFacts = Pick<FactData, 'nodes'> & {
  readonly [K in 'fillings' | 'storageMap' | 'allGuests' | 'fileSystems' | 'replicationJobs']: FactData[K] | undefined;
};

/** Reports a storage that is full or nearly so. Space that is only set aside for guests' disks is less urgent than written data. */
function fullnessFinding(storage: Storage, facts: FullnessFacts, context: CheckContext): Finding | undefined {
  const { nodes, storageMap } = facts;
  const outlook = outlookOf(storage, facts.fillings);
  const severityByShare = fullnessOf(storage, outlook?.free, context.threshold);
  // The root file system has its own check.
  if (severityByShare === undefined || isOnRoot(storage, nodes)) return undefined;

  const on = storageTarget(storage, nodes);
  const users = usersOf(storage.storage, storage.nodes, facts);
  const usage = `${wholePercent(shareOf(storage.used, storage.total))} of ${formatBytes(storage.total ?? 0)}`;
  const pool = storageMap?.zfsPools?.get(storage.nodes[0] ?? '')?.find(({ name }) => name === zfsPoolOf(storage));
  const poolHasRoom = isFullerThanPool(storage, pool);
  const isReserved = poolHasRoom && reservesDisks(storage, users);
  const advice = zfsAdvice(storage, isReserved, poolHasRoom);

  const guestsHaveTheirSpace = isThick(storage) || (isReserved && hasOnlyVmDisks(users));
  if (guestsHaveTheirSpace) {
    const replicated = severityByShare === 'critical' ? replicatedVmids(users, facts.replicationJobs) : [];
    const allocation = isReserved
      ? `reserved, with ${wholePercent(shareOf(pool?.used, pool?.size))} of the pool written`
      : 'allocated';
    return { on, ...gradeAllocation(`${usage} ${allocation}`, replicated), ...ALL_ALLOCATED, ...advice };
  }

  const fillText = [isReserved ? `${usage}, much of it reserved for VM disks` : usage, ...whenFull(outlook, context)].join(', ');
  const waste = wasteOn(storage, users, facts.fileSystems);
  const isFull = isUsedUp(storage.used, storage.total) || outlook?.free === 0;
  return {
    on,
    severity: gradeFullness(storage, severityByShare, outlook, users, context),
    evidence: waste === undefined ? fillText : `${fillText}; ${waste.evidence}`,
    ...advice,
    remark: waste?.remark ?? advice.remark,
    ...(isFull ? FULL : NEARLY_FULL),
    ...fullStorageAdvice(storage, outlook?.free, isReserved),
    causedBy: fullPoolCauses(storage, storageMap?.definitions, storageMap),
  };
}

type Grade = Pick<Finding, 'severity' | 'evidence'>;

/** Grades a storage whose space is set aside for its guests. That is a warning only if it endangers their replication. */
function gradeAllocation(usage: string, replicated: readonly number[]): Grade {
  if (replicated.length === 0)
    return { severity: 'info', evidence: `${usage}; that stops new disks and snapshots, but no guest` };
  return { severity: 'warning', evidence: `${usage}; replication of ${shortList(replicated)} needs room for snapshots` };
}

/**
 * Grades a thin pool that is far overcommitted, or overcommitted and nearly full. Undefined for any other.
 *
 * @param provisioned the total size of its disks in bytes; only a lower bound unless `isExact`
 */
function judgeOvercommitment(pool: ThinPool, provisioned: number, isExact: boolean, context: CheckContext): Grade | undefined {
  const provisionedShare = shareOf(provisioned, pool.size) ?? 0;
  const usedShare = shareOf(pool.used, pool.size) ?? 0;
  const isFarOver = provisionedShare * 100 >= context.threshold('thin-overcommit');
  const isNearlyFull = usedShare * 100 >= context.threshold('storage-warning') - (isFarOver ? OVERCOMMIT_MARGIN_POINTS : 0);
  if (!isFarOver && !(isNearlyFull && provisionedShare > 1)) return undefined;
  const sizes = `${formatBytes(provisioned)} of disks in a pool of ${formatBytes(pool.size ?? 0)} (${wholePercent(provisionedShare)})`;
  const evidence = `${wholePercent(usedShare)} full, with ${isExact ? sizes : `at least ${sizes}`}`;
  // Overcommitting is what thin pools are for, so it needs no action while the pool has room.
  return { evidence, severity: isNearlyFull ? 'warning' : 'info' };
}

/** Finds a storage's forecast. Facts are read separately, so the same storage is a different object in each. */
export function outlookOf(storage: Storage, outlooks: readonly StorageForecast[] = []): StorageForecast | undefined {
  return outlooks.find(
    (candidate) => candidate.storage.storage === storage.storage && candidate.storage.nodes[0] === storage.nodes[0],
  );
}

/**
 * Says which writes fail on a storage, with any advice that is particular to its type.
 *
 * @param isReserved whether VM disks have their space set aside, and so can still be written
 */
function fullStorageAdvice({ plugin, used, total }: Storage, free: number | undefined, isReserved: boolean): StateAdvice {
  const pluginAdvice = plugin === 'pbs' ? DATASTORE_FILLING : {};
  // Root may still be able to write to a file system's reserve.
  if (!isUsedUp(used, total)) return free === 0 ? { ...pluginAdvice, stopsWrites: 'some' } : pluginAdvice;
  if (plugin === 'lvmthin') return THIN_POOL_FULL;
  return { ...pluginAdvice, stopsWrites: isReserved ? 'some' : 'all' };
}

/** Adjusts the severity that the percentage alone gives, by the storage's content, its forecast and its free bytes. */
function gradeFullness(
  { content, used = 0, total = 0 }: Storage,
  severityByShare: 'critical' | 'warning',
  outlook: StorageForecast | undefined,
  { known }: StorageUsers,
  context: CheckContext,
): Severity {
  const hasBindMount = known.some(({ disks }) => disks.some(({ kind }) => kind === 'bind'));
  const hasOnlyUploads = content.length > 0 && !content.some((kind) => GROWING_CONTENT.has(kind)) && !hasBindMount;
  if (hasOnlyUploads) return 'info';
  const urgency = severityByForecast(outlook, context);
  if (urgency === 'critical') return 'critical';
  if (urgency !== undefined || (outlook?.free ?? total - used) < AMPLE_FREE_BYTES) return severityByShare;
  return withAmpleRoom(severityByShare, 'storage', context);
}

/** Unless it is sparse, a ZFS storage reserves a VM's disk in full, so it can be full while its pool has room. */
function reservesDisks({ sparse }: Storage, { known }: StorageUsers): boolean {
  return sparse !== true && known.some(({ guest }) => guest.type === 'qemu');
}

function zfsAdvice(storage: Storage, isReserved: boolean, poolHasRoom: boolean): StateAdvice {
  const pool = zfsPoolOf(storage);
  if (pool === undefined) return {};
  const command = overSsh(storage.nodes[0] ?? '', 'zfs', 'list', '-o', 'space', '-r', pool);
  if (isReserved) return { command, remark: RELEASE_RESERVATION };
  return { command, remark: poolHasRoom ? POOL_HAS_ROOM : FREE_ZFS_SPACE };
}

function replicatedVmids({ known }: StorageUsers, jobs: FactData['replicationJobs'] = []): readonly number[] {
  const copied = known.filter(({ disks }) => disks.some(({ options }) => !options.includes('replicate=0')));
  return copied.map(({ guest }) => guest.vmid).filter((vmid) => jobs.some((job) => job.vmid === vmid && !job.disabled));
}

/** Whether only VMs use the storage. Nothing is reserved for a container, so it gets only what is left. */
function hasOnlyVmDisks({ known, isWhole }: StorageUsers): boolean {
  return isWhole && known.every(({ guest }) => guest.type === 'qemu');
}

/** Points to the findings that the datastore, Ceph pool or ZFS pool which a storage takes its space from is filling up. */
function fullPoolCauses(
  storage: Storage,
  definitions: FactData['definitions'] = [],
  map?: FactData['storageMap'],
): readonly Cause[] {
  const definition = definitions.find((candidate) => candidate.storage === storage.storage);
  if (definition?.backupServer !== undefined) return [{ check: 'PBS-D03', object: definition.backupServer.datastore }];
  if (storage.plugin === 'rbd' || storage.plugin === 'cephfs') {
    if (definition?.externalMonitors !== undefined) return [];
    return [
      { check: 'PVE-E07', storage: storage.storage },
      { check: 'PVE-E07', name: `Ceph pool ${storage.place}` },
      { check: 'PVE-E07', name: 'Ceph' },
    ];
  }
  const [node = ''] = storage.nodes;
  const underlying = map && definition && poolUnder(map, node, definition);
  const pool = underlying?.kind === 'ZFS pool' ? underlying.name : zfsPoolOf(storage);
  return pool === undefined ? [] : [{ check: 'PVE-D04', name: onPart(node, pool).name }];
}

function severityByForecast(outlook: StorageForecast | undefined, context: CheckContext): 'critical' | 'warning' | undefined {
  const seconds = outlook === undefined ? undefined : reliablyFullIn(outlook);
  if (seconds === undefined || seconds > context.threshold('forecast-warning') * DAY) return undefined;
  return seconds <= context.threshold('forecast-critical') * DAY ? 'critical' : 'warning';
}

function storageTarget(storage: Storage, nodes: readonly Node[]): FindingTarget {
  return {
    ...onStorage(storage.storage, storage.shared ? undefined : storage.nodes[0]),
    nodes: storage.nodes.filter((node) => isOnline(nodes, node) && !storage.unreachableFrom.includes(node)),
  };
}
