/** What Ceph's state means for the storages on it. */

import { attemptReading, capGaps, deniedAsHidden, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { CephSilent, readCephStatus } from '../../pve/ceph/read-ceph.ts';
import { isAmiss, readCephMap } from '../../pve/ceph/read-ceph-map.ts';
import { type CephMap, type CephPlace, isOnPool } from '../../pve/ceph-map/ceph-map.ts';
import type { CephPool, CephStatus } from '../../pve/ceph-map/parse-ceph.ts';
import { NO_QUORUM, type Stoppage, stoppagesOf } from '../../pve/ceph-map/stoppages.ts';
import { type ConfigScan, readableGuests, scanGuestConfigs } from '../../pve/guests/config-scan.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';

const MAX_GUESTS = 60;

/** By storage. */
export type Stoppages = ReadonlyMap<string, Stoppage>;

export interface CephStorages {
  /** Undefined if Ceph is absent, or couldn't be read. */
  readonly map: CephMap | undefined;
  readonly isAbsent: boolean;
  readonly stoppages: Stoppages;
}

type Defined = Pick<StorageDefinition, 'storage'> &
  Partial<Pick<StorageDefinition, 'ceph' | 'cephIfOwn' | 'externalMonitors' | 'enabled'>>;

export function onOwnCeph(definitions: readonly Defined[]): readonly { readonly storage: string; readonly ceph: CephPlace }[] {
  return definitions.flatMap(({ storage, ceph, enabled }) => (ceph === undefined || enabled === false ? [] : { storage, ceph }));
}

/** A storage that names its monitors counts as external, but they can be those of these nodes. */
export function mayHideUsers(definitions: readonly Defined[]): boolean {
  return definitions.some(({ externalMonitors }) => externalMonitors !== undefined);
}

/** Places a storage on this Ceph if it names one of its monitors, as the storages of early releases all did. */
export function withOwnMonitors(definition: Defined, { monitors, monitorAddresses = [] }: CephStatus): Defined {
  const own = [...monitors, ...monitorAddresses].map(withoutPort);
  const named = definition.externalMonitors?.split(/[\s,;]+/).map(withoutPort) ?? [];
  return named.some((host) => own.includes(host)) ? { ...definition, ceph: definition.cephIfOwn } : definition;
}

function withoutPort(address: string): string {
  return /^\[(.+)\]/.exec(address)?.[1] ?? /^([^:]+):[\d/]+$/.exec(address)?.[1] ?? address;
}

export function storagesOnPools(definitions: readonly Defined[], pools: readonly CephPool[]): readonly string[] {
  return onOwnCeph(definitions).flatMap(({ storage, ceph }) => (pools.some((pool) => isOnPool(ceph, pool)) ? storage : []));
}

/**
 * Asks Ceph only if one of these storages is on it.
 *
 * @param withOsds whether to read the OSDs and rules even while Ceph reports nothing, and for a storage that only may be on it
 */
export async function readCephStorages(
  call: Call,
  inventory: Inventory,
  definitions: readonly Defined[],
  withOsds = false,
): Promise<Reading<CephStorages>> {
  const own = onOwnCeph(definitions);
  const unread = { map: undefined, isAbsent: false, stoppages: new Map() };
  const { data = unread, ...gaps } = await attemptReading<CephStorages>(async () => {
    const isNeeded = own.length > 0 || (withOsds && mayHideUsers(definitions));
    const status = isNeeded ? await readCephStatus(call, onlineNodes(inventory)).catch(keepSilence) : undefined;
    if (status instanceof CephSilent)
      return withGaps({ ...unread, stoppages: new Map(own.map(({ storage }) => [storage, NO_QUORUM])) });
    if (status?.state !== 'present') return withGaps({ ...unread, isAbsent: true });
    const { data: map, ...mapGaps } = await readCephMap(call, inventory, status.data, withOsds || isAmiss(status.data));
    const placed = onOwnCeph(definitions.map((one) => withOwnMonitors(one, status.data)));
    const worst = placed.flatMap(({ storage, ceph }) =>
      stoppagesOf(map, ceph)
        .slice(0, 1)
        .map((one) => [storage, one] as const),
    );
    return withGaps({ map, isAbsent: false, stoppages: new Map(worst) }, mapGaps);
  });
  return withGaps(data, deniedAsHidden(gaps, 'Ceph'));
}

/** For `catch`: that Ceph doesn't answer is a result. */
export function keepSilence(thrown: unknown): CephSilent {
  if (thrown instanceof CephSilent) return thrown;
  throw thrown;
}

/** Only guests' configurations say which storages they use. Source: GET /nodes/{node}/{qemu,lxc}/{vmid}/config. */
export async function readGuestsForCeph(call: Call, inventory: Inventory): Promise<Reading<ConfigScan['configs']>> {
  const guests = readableGuests(inventory);
  const { configs, gaps } = await scanGuestConfigs(call, guests.slice(0, MAX_GUESTS), { current: true });
  const unread = inventory.guests.length - configs.length;
  return withGaps(
    configs,
    gaps,
    capGaps(unread > 0, "some guests' disks", `the pools of ${unread} of the guests were not checked`),
  );
}
