/** Finds the local disks that the migrations of a reboot plan have to copy. With terabytes, that takes hours. */

import { configuredGuests } from './model.ts';
import { copiedVolumes, parseGuest, type Volume } from './obstacles/parsed-guest.ts';
import { volumesCopiedInFull } from './obstacles/replication.ts';
import type { RebootEffects } from './reboot-effects.ts';
import type { Step } from './reboot-steps.ts';

export interface LocalDiskMove {
  readonly step: Step;
  /** The disks that have no replica on the target. Empty if all have one. */
  readonly copiedInFull: readonly Volume[];
}

/** Returns the migrations of guests that have local disks, whether the administrator or HA makes them. */
export function listLocalDiskMoves({ model, steps }: RebootEffects): readonly LocalDiskMove[] {
  // After a recovery by HA, the guest starts from what is on the target already.
  const migrations = steps.filter(({ action }) => action !== 'HA restarts it elsewhere');
  return migrations.flatMap((step) => {
    const host = model.hosts.get(step.to ?? '');
    const [configured] = configuredGuests(model, [step.guest]);
    if (host === undefined || configured === undefined) return [];
    const parsed = parseGuest(model, configured.guest, configured.config);
    if (!copiedVolumes(parsed).some(holdsData)) return [];
    return { step, copiedInFull: volumesCopiedInFull({ parsed, host }).filter(holdsData) };
  });
}

/** A cloud-init drive has only a few MiB, which every start writes anew. */
function holdsData({ kind }: Volume): boolean {
  return kind !== 'cloud-init';
}
