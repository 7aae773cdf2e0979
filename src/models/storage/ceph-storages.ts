/** What Ceph's state means for the storages on it. */

import { attemptReading } from '../../api/attempt.ts';
import { capGaps, deniedAsHidden } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { CephSilent, readCephStatus } from '../../pve/ceph/read-ceph.ts';
import { hasCephProblem, readCephMap } from '../../pve/ceph/read-ceph-map.ts';
import { type CephMap, type CephPlace, isOnPool } from '../../pve/ceph-map/ceph-map.ts';
import type { CephPool, CephStatus } from '../../pve/ceph-map/parse-ceph.ts';
import { NO_QUORUM, type Stoppage, stoppagesOf } from '../../pve/ceph-map/stoppages.ts';
import { type ConfigScan, readableGuests, scanGuestConfigs } from '../../pve/guests/config-scan.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { monitorsOf } from '../../pve/inventory/storage-kinds.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';

const MAX_GUESTS = 60;

/** By storage, the worst reason why Ceph stops its I/O. */
export type Stoppages = ReadonlyMap<string, Stoppage>;

export interface CephStorages {
  /** Undefined if Ceph is absent, or couldn't be read. */
  readonly map: CephMap | undefined;
  readonly isAbsent: boolean;
  readonly stoppages: Stoppages;
}

type CephDefinition = Pick<StorageDefinition, 'storage'> &
  Partial<Pick<StorageDefinition, 'ceph' | 'cephIfOwn' | 'externalMonitors' | 'enabled'>>;

/** Returns the enabled storages on the cluster's own Ceph, as opposed to an external one. */
export function storagesOnOwnCeph(
  definitions: readonly CephDefinition[],
): readonly { readonly storage: string; readonly ceph: CephPlace }[] {
  return definitions.flatMap(({ storage, ceph, enabled }) => (ceph === undefined || enabled === false ? [] : { storage, ceph }));
}

/** Whether any storage names its monitors. It then counts as external, although they can be those of these nodes. */
export function hasExternalMonitors(definitions: readonly CephDefinition[]): boolean {
  return definitions.some(({ externalMonitors }) => externalMonitors !== undefined);
}

/** Places a storage on this Ceph if it names one of its monitors, as the storages of early releases all did. */
export function withOwnMonitors(definition: CephDefinition, { monitors, monitorAddresses = [] }: CephStatus): CephDefinition {
  const ownMonitors = [...monitors, ...monitorAddresses].map(withoutPort);
  const namedMonitors = monitorsOf(definition).map(withoutPort);
  return namedMonitors.some((host) => ownMonitors.includes(host)) ? { ...definition, ceph: definition.cephIfOwn } : definition;
}

/** Returns the host in `[fd00::1]:6789` or `10.0.0.1:6789/0`. */
function withoutPort(address: string): string {
  return /^\[(.+)\]/.exec(address)?.[1] ?? /^([^:]+):[\d/]+$/.exec(address)?.[1] ?? address;
}

export function storagesOnPools(definitions: readonly CephDefinition[], pools: readonly CephPool[]): readonly string[] {
  return storagesOnOwnCeph(definitions).flatMap(({ storage, ceph }) =>
    pools.some((pool) => isOnPool(ceph, pool)) ? storage : [],
  );
}

/**
 * Reads Ceph's state, and which storages it stops. By default, it asks Ceph only if one of these storages is known to be on
 * it.
 *
 * @param withOsds reads the OSDs and rules even while Ceph is healthy, and also asks for a storage that only seems external
 */
export async function readCephStorages(
  call: Call,
  inventory: Inventory,
  definitions: readonly CephDefinition[],
  withOsds = false,
): Promise<Reading<CephStorages>> {
  const { data = noCephState(), ...gaps } = await attemptReading(() => readCephState(call, inventory, definitions, withOsds));
  return withGaps(data, deniedAsHidden(gaps, 'Ceph'));
}

function noCephState(): CephStorages {
  return { map: undefined, isAbsent: false, stoppages: new Map() };
}

async function readCephState(
  call: Call,
  inventory: Inventory,
  definitions: readonly CephDefinition[],
  withOsds: boolean,
): Promise<Reading<CephStorages>> {
  const ownStorages = storagesOnOwnCeph(definitions);
  const isNeeded = ownStorages.length > 0 || (withOsds && hasExternalMonitors(definitions));
  const status = isNeeded ? await readCephStatus(call, onlineNodes(inventory)).catch(catchCephSilence) : undefined;
  // If Ceph doesn't answer, its monitors are taken to have lost quorum, which stops all its storages.
  if (status instanceof CephSilent)
    return withGaps({ ...noCephState(), stoppages: new Map(ownStorages.map(({ storage }) => [storage, NO_QUORUM])) });
  if (status?.state !== 'present') return withGaps({ ...noCephState(), isAbsent: true });
  const { data: map, ...mapGaps } = await readCephMap(call, inventory, status.data, withOsds || hasCephProblem(status.data));
  const stoppages = findWorstStoppages(
    map,
    definitions.map((definition) => withOwnMonitors(definition, status.data)),
  );
  return withGaps({ map, isAbsent: false, stoppages }, mapGaps);
}

function findWorstStoppages(map: CephMap, definitions: readonly CephDefinition[]): Stoppages {
  const stoppages = new Map<string, Stoppage>();
  for (const { storage, ceph } of storagesOnOwnCeph(definitions)) {
    const [worst] = stoppagesOf(map, ceph);
    if (worst !== undefined) stoppages.set(storage, worst);
  }
  return stoppages;
}

/** For `catch`: returns the error as a result if Ceph didn't answer, and rethrows any other. */
export function catchCephSilence(thrown: unknown): CephSilent {
  if (thrown instanceof CephSilent) return thrown;
  throw thrown;
}

/**
 * Reads guests' configurations, since only these say which storages they use.
 *
 * Source: GET /nodes/{node}/{qemu,lxc}/{vmid}/config.
 */
export async function readGuestsForCeph(call: Call, inventory: Inventory): Promise<Reading<ConfigScan['configs']>> {
  const guests = readableGuests(inventory);
  const { configs, gaps } = await scanGuestConfigs(call, guests.slice(0, MAX_GUESTS), { current: true });
  const unreadCount = inventory.guests.length - configs.length;
  return withGaps(
    configs,
    gaps,
    capGaps(unreadCount > 0, "some guests' disks", `the pools of ${unreadCount} of the guests were not checked`),
  );
}
