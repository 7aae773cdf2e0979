/**
 * Finds the object that review_access is asked about, and the pools from which it inherits permissions.
 *
 *     on=                 ACL path
 *     100, or vm:100      /vms/100
 *     pve1                /nodes/pve1
 *     prod                /pool/prod
 *
 * If VM 100 is in the pool `prod`, a permission on `/pool/prod` applies to it too. The *inventory* lists the cluster's nodes,
 * storages, guests and pools, as far as the token sees them. `Gaps` say what an answer is missing.
 */

import { attempt, errorOf } from '../../api/attempt.ts';
import { ApiError } from '../../api/errors.ts';
import { omissionGaps } from '../../api/make-gaps.ts';
import { coverageOf, type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import { type PoolMembers, readPoolMembers, readPools } from '../../pve/access/read-pools.ts';
import { guestOfPath } from '../../pve/api/acl-paths.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { readDisabledStorages } from '../../pve/storage/read-storage.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { speltAs } from '../../util/words/spelt-as.ts';
import { normalAclPath } from './permission-resolution.ts';

/** Maximum number of pools to read when working out which pools contain a storage or VNet. */
const MAX_POOLS = 20;

/** Matches `100`, `vm:100` or `qemu/100`. */
const GUEST_ID = /^(?:(?:qemu|lxc|vm|ct)[/:])?(\d{3,9})$/i;

/** Resolves a vmid, an exact name or a path to an ACL path. */
export async function resolveAclPath(call: Call, on: string, inventory: Inventory): Promise<string> {
  const given = on.trim();
  if (given.startsWith('/')) {
    const path = normalAclPath(given);
    if (path === undefined) throw new ApiError('bad-argument', `on: ${JSON.stringify(given.slice(0, 60))} is not an ACL path.`);
    return path;
  }
  const vmid = GUEST_ID.exec(given)?.[1];
  return vmid === undefined ? resolveName(call, given, inventory) : `/vms/${vmid}`;
}

/** Returns the path of the one guest, node, storage or pool with this name. Throws if there is none, or several. */
async function resolveName(call: Call, given: string, inventory: Inventory): Promise<string> {
  // A disabled storage can have permissions too, so its name is accepted.
  const disabledStorages = await readDisabledStorages(call);
  const storages = new Set([...inventory.storages.map((entry) => entry.storage), ...disabledStorages.data]);
  const names = [
    ...inventory.guests.flatMap((guest) => guest.name ?? []),
    ...inventory.nodes.map((entry) => entry.node),
    ...storages,
    ...inventory.pools,
  ];
  // Correct the case: `PVE1` becomes `pve1`.
  const name = speltAs(given, names);
  const candidates = [
    ...inventory.guests.filter((guest) => guest.name === name).map((guest) => `/vms/${guest.vmid}`),
    ...inventory.nodes.filter((entry) => entry.node === name).map((entry) => `/nodes/${entry.node}`),
    ...(storages.has(name) ? [`/storage/${name}`] : []),
    ...inventory.pools.filter((pool) => pool === name).map((pool) => `/pool/${pool}`),
  ];
  if (candidates.length > 1)
    throw new ApiError('bad-argument', `on: ${JSON.stringify(given)} could be ${candidates.join(' or ')}.`, {
      hint: 'Give one of these paths.',
    });
  const [onlyCandidate] = candidates;
  if (onlyCandidate !== undefined) return onlyCandidate;
  // If the storage list couldn't be read, report that error rather than "not found", because the name could belong to a disabled
  // storage.
  const [failure] = disabledStorages.problems;
  if (failure !== undefined) throw errorOf(failure, 'The storage list');
  throw noSuch('guest, node, storage or pool named', given, names, omissionGaps({ cause: 'unsure' }));
}

/**
 * Marks the result as incomplete if `path` refers to a guest that the token can't see. The guest's pool is then unknown, so
 * permissions inherited from it are missing.
 */
export async function guestCoverageAt(call: Call, path: string, inventory: Inventory): Promise<Gaps> {
  const vmid = vmidAt(path);
  if (vmid === undefined || inventory.guests.some((guest) => guest.vmid === vmid)) return NO_GAPS;
  const guestListGaps = await guestCoverage(call);
  // The token sees all guests, so this one isn't hidden: it doesn't exist.
  if (coverageOf(guestListGaps) === 'complete') throw new ApiError('not-found', `There is no guest ${vmid} in this cluster.`);
  return mergeGaps(
    guestListGaps,
    omissionGaps({ cause: 'unsure', why: `guest ${vmid} is not visible, so permissions from its pool are not included` }),
  );
}

/** Returns 100 for `/vms/100`, and undefined for a path that isn't a guest's. */
function vmidAt(path: string): number | undefined {
  const digits = guestOfPath(path);
  return digits === undefined ? undefined : Number(digits);
}

interface PoolMembership {
  /** The pools that contain the object, by its ACL path. */
  readonly poolsOf: ReadonlyMap<string, readonly string[]>;
  readonly gaps: Gaps;
  /** The pools whose members weren't read. */
  readonly unread: readonly string[];
}

/** Finds the pools that contain an object. Guests are looked up in the inventory; others take one request per pool. */
export async function readPoolMembership(call: Call, path: string, inventory: Inventory): Promise<PoolMembership> {
  const vmid = vmidAt(path);
  if (vmid !== undefined) {
    const pool = inventory.guests.find((guest) => guest.vmid === vmid)?.pool;
    return { poolsOf: new Map(pool === undefined ? [] : [[path, [pool]]]), gaps: NO_GAPS, unread: [] };
  }
  const containsObject = membershipTest(path);
  // Other objects, such as nodes, are in no pool.
  if (containsObject === undefined) return { poolsOf: new Map(), gaps: NO_GAPS, unread: [] };
  const { data: pools, ...poolListGaps } = await readPools(call);
  const readings = await Promise.all(
    pools
      .slice(0, MAX_POOLS)
      .map(async ({ pool }) => ({ pool, ...(await attempt({}, () => readPoolMembers(call, pool, pools))) })),
  );
  const containing = readings.filter(({ data: members }) => members !== undefined && containsObject(members));
  const skipped = pools.slice(MAX_POOLS);
  const failed = readings.filter(({ data: members }) => members === undefined);
  return {
    poolsOf: new Map([[path, containing.map(({ pool }) => pool)]]),
    gaps: mergeGaps(poolListGaps, ...readings),
    unread: [...skipped, ...failed].map(({ pool }) => pool),
  };
}

/** Captures `zone/vnet`, and the VLAN tag with its slash if there is one. */
const VNET_PATH = /^\/sdn\/zones\/([^/]+\/[^/]+)(\/\d+)?$/;

/** Returns a test of whether a pool contains the storage or VNet at `path`. Returns undefined for any other path. */
function membershipTest(path: string): ((pool: PoolMembers) => boolean) | undefined {
  const storage = /^\/storage\/([^/]+)$/.exec(path)?.[1];
  if (storage !== undefined) return (pool) => pool.storages.includes(storage);
  const [, vnet, tag = ''] = VNET_PATH.exec(path) ?? [];
  if (vnet === undefined) return undefined;
  // The pool must list this very VNet and tag, or the VNet with `*`, which stands for all tags.
  return (pool) => pool.networks.includes(`vnet/${vnet}${tag}`) || pool.networks.includes(`vnet/${vnet}/*`);
}
