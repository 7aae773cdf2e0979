/** The obstacles for a guest that uses a shared storage which its own node, or another guest there, serves. */

import { isManaged } from '../../../pve/inventory/guest-state.ts';
import { describeServer } from '../../storage-map/map-text.ts';
import type { ServedStorage } from '../../storage-map/storage-servers.ts';
import { describeIfAny, EVACUATIONS, type Rule, type RuleTest } from '../verdict.ts';
import type { ParsedGuest } from './parsed-guest.ts';

interface GuestAndLosses {
  readonly parsed: ParsedGuest;
  readonly lostStorages: readonly ServedStorage[];
}

export const STORAGE_SERVER_RULES: readonly Rule<GuestAndLosses>[] = [
  { topic: 'storage server', when: needsLostStorage(staysDown), recovery: 'no' },
  { topic: 'storage server', when: needsLostStorage((served) => !staysDown(served)), recovery: 'unknown' },
  { topic: 'storage server', when: needsLostStorage(({ isCertain }) => isCertain), migration: 'no', onlyFor: EVACUATIONS },
  { topic: 'storage server', when: needsLostStorage(({ isCertain }) => !isCertain), migration: 'unknown', onlyFor: EVACUATIONS },
];

/**
 * Whether the storage certainly stays down without the node. HA may bring a server back, but doesn't wait for it before it
 * starts the other guests.
 */
export function staysDown({ isCertain, guest }: ServedStorage): boolean {
  return isCertain && !isManaged(guest?.haState);
}

/** Builds a `when` that applies if the guest needs such a storage, and doesn't serve it itself. */
function needsLostStorage(applies: (served: ServedStorage) => boolean): RuleTest<GuestAndLosses> {
  return ({ parsed, lostStorages }) => {
    const needed = lostStorages.filter(
      (served) => parsed.sharedStorages.includes(served.storage) && served.guest?.vmid !== parsed.guest.vmid && applies(served),
    );
    return describeIfAny(needed, () =>
      needed.map((served) => `storage ${served.storage} is ${describeServer(served)}`).join('; '),
    );
  };
}
