/** What is still to be done before a node is rebooted. A plan's first line and its key `ready` both go by this. */

import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Model } from './model.ts';
import { isDisarmed } from './obstacles/state.ts';
import type { Reboot } from './reboot.ts';
import { isMigratedByHand, needsMaintenanceMode } from './reboot-actions.ts';
import { guestsThat } from './reboot-effects.ts';
import type { Step } from './reboot-steps.ts';

export type Preparation =
  | {
      readonly kind: 'migrate' | 'start maintenance mode' | 'await moves' | 'await HA' | 'await state';
      readonly guests: readonly Guest[];
    }
  | { readonly kind: 'prevent arrivals' | 'set noout' };

/**
 * Lists the steps that aren't done yet, in their order. A guest that stops with the node is no step, and neither is one that HA
 * moves during the shutdown.
 */
export function listPreparations(reboot: Reboot): readonly Preparation[] {
  const { model, isInMaintenance, needsNoout } = reboot;
  const isLeaving = ({ action }: Step): boolean => isInMaintenance && action === 'HA moves it';
  const guestSteps = [
    { kind: 'migrate', guests: guestsThat(reboot, isMigratedByHand) },
    { kind: 'start maintenance mode', guests: guestsThat(reboot, needsMaintenanceMode) },
    { kind: 'await moves', guests: guestsThat(reboot, isLeaving) },
    { kind: 'await HA', guests: guestsThat(reboot, (step) => isHeldByHa(step, model)) },
    { kind: 'await state', guests: guestsThat(reboot, ({ guest }) => guest.status === 'unknown') },
  ] as const;
  const openSteps = guestSteps.filter(({ guests }) => guests.length > 0);
  return [
    ...(reboot.arrivals === 'preventable' ? [{ kind: 'prevent arrivals' } as const] : []),
    ...openSteps,
    ...(needsNoout ? [{ kind: 'set noout' } as const] : []),
  ];
}

/**
 * Whether a guest can't leave because HA isn't working. For example, HA freezes a node's guests while an update restarts its
 * service there, which is just when a playbook asks. Disarming HA is a choice, so nobody waits for that to end.
 */
function isHeldByHa({ guest, action, obstacles }: Step, model: Model): boolean {
  if (action !== 'shut down' || isDisarmed({ model, resource: model.ha?.resources.get(guest.vmid) })) return false;
  return obstacles.some(({ what }) => what === 'HA');
}
