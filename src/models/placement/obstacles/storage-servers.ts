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

// Columns: topic; whether live migration, offline migration and recovery work if the row applies; test; and the purposes
// that the row is limited to. See `Rule`.
export const STORAGE_SERVER_RULES: readonly Rule<GuestAndLosses>[] = [
  ['storage server', 'yes', 'yes', 'no', needsLostStorage(staysDown)],
  ['storage server', 'yes', 'yes', 'unknown', needsLostStorage((served) => !staysDown(served))],
  ['storage server', 'no', 'no', 'yes', needsLostStorage(({ isCertain }) => isCertain), EVACUATIONS],
  ['storage server', 'unknown', 'unknown', 'yes', needsLostStorage(({ isCertain }) => !isCertain), EVACUATIONS],
];

/**
 * Whether the storage certainly stays down without the node. HA may bring a server back, but doesn't wait for it before it
 * starts the other guests.
 */
export function staysDown({ isCertain, guest }: ServedStorage): boolean {
  return isCertain && !isManaged(guest?.haState);
}

/** Builds a row's test that applies if the guest needs such a storage, and doesn't serve it itself. */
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
