/**
 * Predicts whether Ceph goes on serving without a node, or *stalls*, so that the guests on its storages hang. It stalls if:
 * - no majority of the monitors is left: `1 of 3 Ceph monitors would be left, with mon.hv2 down`
 * - a pool has too few copies left: `Ceph pool vmpool would have 1 copy left, with min_size 2`
 * - CephFS loses its metadata server: `CephFS has no standby metadata server`
 *
 * An OSD is one of Ceph's disks. `ceph-pool-loss.ts` counts the copies that a pool keeps on them.
 */

import { counted } from '../../answer/units.ts';
import { type CephMap, type CephPlace, cephPlaceOf, holdsData } from '../../pve/ceph-map/ceph-map.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Stoppages, storagesOnOwnCeph, storagesOnPools, withOwnMonitors } from '../storage/ceph-storages.ts';
import { type PoolStall, predictPoolStall } from './ceph-pool-loss.ts';

type CephStorage = Pick<StorageDefinition, 'storage'> & Partial<StorageDefinition>;
/** Its `ceph` says where it keeps its data: in an RBD pool, or in a CephFS file system. */
type StorageOnCeph = CephStorage & { readonly ceph: CephPlace };

/** Ceph would stop serving I/O on these storages, or might. */
export interface CephStall extends PoolStall {
  readonly storages: readonly string[];
}

/**
 * Returns what would stall if the node were lost; undefined if Ceph isn't used, or keeps working.
 *
 * @param ceph `absent` if the cluster doesn't use Ceph, and undefined if it couldn't be read
 * @param stoppages why storages have stopped already. If Ceph couldn't be read, the first is given as the reason
 */
export function predictCephStall(
  ceph: CephMap | 'absent' | undefined,
  allStorages: readonly CephStorage[],
  node: string,
  stoppages: Stoppages = new Map(),
): CephStall | undefined {
  if (ceph === 'absent') return undefined;
  const cephStorages = listStoragesOnOwnCeph(ceph, allStorages);
  if (cephStorages.length === 0) return undefined;
  const storages = namesOf(cephStorages);
  if (ceph === undefined) {
    const [firstStoppage] = stoppages.values();
    return { isCertain: false, why: firstStoppage?.why ?? "Ceph's state wasn't read", storages };
  }
  // Without a majority of the monitors, all these storages stall, so nothing else needs checking.
  const monitorLoss = whyMonitorsLoseQuorum(ceph, node);
  if (monitorLoss !== undefined) return { isCertain: true, why: monitorLoss, storages };

  const metadataStalls = listMetadataStalls(ceph, cephStorages, node);
  // A node without data can't leave a pool short of copies.
  if (!mayServeData(ceph, node)) return mergeStalls(metadataStalls);
  if (ceph.pools === undefined) return { isCertain: false, why: "Ceph's pools weren't read", storages };
  const poolStalls = ceph.pools.flatMap((pool) => {
    const poolStorages = storagesOnPools(cephStorages, [pool]);
    const poolStall = poolStorages.length === 0 ? undefined : predictPoolStall(ceph, pool, node);
    return poolStall === undefined ? [] : [{ ...poolStall, storages: poolStorages }];
  });
  return mergeStalls([...poolStalls, ...metadataStalls]);
}

/** Leaves out the storages on an external Ceph. One that names this cluster's own monitors only seems external, and is kept. */
function listStoragesOnOwnCeph(ceph: CephMap | undefined, allStorages: readonly CephStorage[]): readonly StorageOnCeph[] {
  const definitions = allStorages.map(withAssumedPool);
  if (ceph === undefined) return storagesOnOwnCeph(definitions);
  return storagesOnOwnCeph(definitions.map((definition) => withOwnMonitors(definition, ceph.status)));
}

function namesOf(storages: readonly CephStorage[]): readonly string[] {
  return storages.map(({ storage }) => storage);
}

/** CephFS stalls if the node runs an active metadata server (MDS), and no standby could take over. */
function listMetadataStalls({ status }: CephMap, storages: readonly StorageOnCeph[], node: string): readonly CephStall[] {
  const onCephfs = storages.filter((storage) => storage.ceph.kind === 'cephfs');
  const losesMetadataServer = status.mdsStandby === 0 && status.mdsActive?.includes(node) === true;
  if (onCephfs.length === 0 || !losesMetadataServer) return [];
  return [{ isCertain: true, why: 'CephFS has no standby metadata server', storages: namesOf(onCephfs) }];
}

/** Merges the certain stalls or, if there are none, the possible ones. The first gives the reason. */
function mergeStalls(stalls: readonly CephStall[]): CephStall | undefined {
  const certain = stalls.filter(({ isCertain }) => isCertain);
  const worst = certain.length > 0 ? certain : stalls;
  const [first] = worst;
  return first && { ...first, storages: unique(worst.flatMap(({ storages }) => storages)) };
}

/** Returns undefined if a majority of the monitors is left without the node. */
function whyMonitorsLoseQuorum({ status: { monitors, inQuorum } }: CephMap, node: string): string | undefined {
  const remaining = inQuorum.filter((monitor) => monitor !== node).length;
  if (monitors.length === 0 || remaining * 2 > monitors.length) return undefined;
  const downMonitors = monitors.filter((name) => !inQuorum.includes(name)).map((name) => `mon.${name}`);
  const alreadyDown = downMonitors.length === 0 ? '' : `, with ${downMonitors.join(', ')} down`;
  return `${remaining} of ${counted(monitors.length, 'Ceph monitor')} would be left${alreadyDown}`;
}

/** Whether the node has an OSD with data, or the OSDs weren't read. */
export function mayServeData({ osds }: CephMap, node: string): boolean {
  return osds === undefined || osds.some((osd) => osd.host === node && holdsData(osd));
}

/** The codes of Ceph's own health checks that report damaged data. */
const DAMAGE_CODES = ['PG_DAMAGED', 'OBJECT_UNFOUND', 'OSD_SCRUB_ERRORS'];

/**
 * Returns Ceph's report of copies that are bad or can't be found, even if it is muted: `1 PG active+clean+inconsistent` (a PG,
 * or placement group, is a part of a pool). Ceph doesn't say which OSDs have the good copies.
 */
export function findCephDamage({ status }: CephMap): string | undefined {
  const group = status.groupStates.find(({ state }) => /inconsistent|unfound|incomplete|down|stale|unknown/.test(state));
  if (group !== undefined) return `${counted(group.count, 'PG')} ${group.state}`;
  return status.checks.find(({ check }) => DAMAGE_CODES.includes(check))?.summary;
}

/** If a storage's definition is hidden, only its type is known, so its pool is assumed to have the storage's name. */
function withAssumedPool(storage: CephStorage): CephStorage {
  // Only a definition has the field `enabled`.
  const isHidden = storage.enabled === undefined;
  return isHidden ? { ...storage, ceph: cephPlaceOf({ type: storage.plugin, pool: storage.storage }) } : storage;
}
