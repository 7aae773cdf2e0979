/** What a storage that goes down with a guest's node means for the guest. */

import { isManaged } from '../../../pve/inventory/guest-state.ts';
import { describeServer } from '../../storage-map/map-text.ts';
import type { ServedStorage } from '../../storage-map/storage-servers.ts';
import { EVACUATIONS, ifAny, type Rule } from '../verdict.ts';
import type { ParsedGuest } from './parsed-guest.ts';

interface GuestAndLosses {
  readonly parsed: ParsedGuest;
  readonly lostStorages: readonly ServedStorage[];
}

// Columns: topic, live, offline, recovery, test, and the purposes that the row is limited to.
export const STORAGE_SERVER_RULES: readonly Rule<GuestAndLosses>[] = [
  ['storage server', 'yes', 'yes', 'no', needs(staysDown)],
  ['storage server', 'yes', 'yes', 'unknown', needs((lost) => !staysDown(lost))],
  ['storage server', 'no', 'no', 'yes', needs(({ isCertain }) => isCertain), EVACUATIONS],
  ['storage server', 'unknown', 'unknown', 'yes', needs(({ isCertain }) => !isCertain), EVACUATIONS],
];

/** HA may bring a server back, but doesn't wait for it before it starts the other guests. */
function staysDown({ isCertain, guest }: ServedStorage): boolean {
  return isCertain && !isManaged(guest?.haState);
}

function needs(applies: (lost: ServedStorage) => boolean): Rule<GuestAndLosses>[4] {
  return ({ parsed, lostStorages }) => {
    const needed = lostStorages.filter(
      (lost) => parsed.sharedStorages.includes(lost.storage) && lost.guest?.vmid !== parsed.guest.vmid && applies(lost),
    );
    return ifAny(needed, () => needed.map((lost) => `storage ${lost.storage} is ${describeServer(lost)}`).join('; '));
  };
}
