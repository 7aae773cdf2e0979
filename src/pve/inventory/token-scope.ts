/**
 * Decides how much of a cluster a token is meant to see. One that is limited to some pools or guests is a set-up that we
 * recommend, and one that sees nothing is a fault.
 */

import { counted, inSentence } from '../../answer/units.ts';
import { holds, type Permissions } from '../../api/permissions.ts';
import { unique } from '../../util/collections/unique.ts';
import { isAudit } from '../api/privileges.ts';
import type { Guest, Inventory } from './inventory.ts';

const MAX_NAMED = 3;

/** What a token for some pools or guests covers. */
export interface TokenScope {
  readonly pools: readonly string[];
  /** All its guests, including those in `pools`. */
  readonly vmids: readonly number[];
  /** Its guests outside `pools`. */
  readonly singleVmids: readonly number[];
  readonly storages: readonly string[];
  readonly nodes: readonly string[];
}

/**
 * Returns the scope of a token that has VM.Audit on at least one guest, and no audit privilege on `/`. Undefined for any other.
 * The flag Propagate says nothing here, because it is never set on a pool's members.
 */
export function findTokenScope(permissions: Permissions, inventory: Inventory): TokenScope | undefined {
  const auditsRoot = [...(permissions.get('/')?.keys() ?? [])].some(isAudit);
  // Proxmox VE lists only the guests and storages that the token can audit.
  const { guests, storages, nodes } = inventory;
  if (auditsRoot || guests.length === 0 || !holdsBelow(permissions, 'VM.Audit', '/vms')) return undefined;
  const isInOwnPool = ({ pool }: Guest): boolean => pool !== undefined && holds(permissions, 'VM.Audit', `/pool/${pool}`);
  const vmidsOf = (some: readonly Guest[]): readonly number[] => some.map(({ vmid }) => vmid).sort((a, b) => a - b);
  return {
    pools: unique(guests.filter(isInOwnPool).flatMap(({ pool = [] }) => pool)).toSorted(),
    vmids: vmidsOf(guests),
    singleVmids: vmidsOf(guests.filter((guest) => !isInOwnPool(guest))),
    storages: unique(storages.map(({ storage }) => storage)).toSorted(),
    nodes: nodes.map(({ node }) => node).filter((node) => holds(permissions, 'Sys.Audit', `/nodes/${node}`)),
  };
}

/**
 * Whether the token can audit no guest, storage or node.
 *
 * @param listsGuests false if its list of guests is empty, as when its only entry is for a VMID that isn't in use
 */
export function seesNothing(permissions: Permissions, listsGuests = true): boolean {
  const seesGuest = listsGuests && holdsBelow(permissions, 'VM.Audit', '/vms');
  return !(seesGuest || holdsBelow(permissions, 'Datastore.Audit', '/storage') || holdsBelow(permissions, 'Sys.Audit', '/nodes'));
}

/** Whether any object below the path has the privilege, through an entry of its own or by inheritance. */
function holdsBelow(permissions: Permissions, privilege: string, parent: string): boolean {
  const listedPaths = [...permissions.keys()].filter((path) => path.startsWith(`${parent}/`));
  return [`${parent}/*`, ...listedPaths].some((path) => holds(permissions, privilege, path));
}

/**
 * Whether a token for some pools or guests lacks this privilege only because of that limit. A privilege on guests other than
 * VM.Audit is missing on its own guests, since those are the only ones that it knows of.
 */
export function isOutOfScope(privilege: string): boolean {
  return privilege === 'VM.Audit' || !privilege.startsWith('VM.');
}

export function scopeSentence(scope: TokenScope): string {
  return `This token sees only ${describeScope(scope)}`;
}

/** For example, `pool shop (3 guests) and storage nas`. */
export function describeScope({ pools, vmids, singleVmids, storages, nodes }: TokenScope): string {
  const pooledGuests = counted(vmids.length - singleVmids.length, 'guest');
  return inSentence([
    ...nameOrCount(pools, 'pool').map((text) => `${text} (${pooledGuests})`),
    ...nameOrCount(singleVmids, 'guest'),
    ...nameOrCount(storages, 'storage'),
    ...nameOrCount(nodes, 'node'),
  ]);
}

function nameOrCount(names: readonly (string | number)[], noun: string): readonly string[] {
  if (names.length === 0) return [];
  if (names.length > MAX_NAMED) return [counted(names.length, noun)];
  return [`${noun}${names.length === 1 ? '' : 's'} ${names.join(', ')}`];
}
