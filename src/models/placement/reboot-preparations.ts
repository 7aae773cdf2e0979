/** What is still to be done before a node is rebooted. A plan's first line and its key `ready` both go by this. */

import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Reboot } from './reboot.ts';
import { isMigratedByHand, needsMaintenanceMode, type Step } from './reboot-steps.ts';

export type Preparation =
  | { readonly kind: 'migrate' | 'start maintenance mode' | 'wait for HA'; readonly guests: readonly Guest[] }
  | { readonly kind: 'set noout' };

/**
 * Lists the steps that aren't done yet, in their order. A guest that stops with the node is no step, and neither is one that HA
 * moves during the shutdown.
 */
export function listPreparations({ steps, isInMaintenance, needsNoout }: Reboot): readonly Preparation[] {
  const guestsThat = (applies: (step: Step) => boolean): readonly Guest[] => steps.filter(applies).map(({ guest }) => guest);
  const isLeaving = ({ action }: Step): boolean => isInMaintenance && action === 'HA moves it';
  const moves = [
    { kind: 'migrate', guests: guestsThat(isMigratedByHand) },
    { kind: 'start maintenance mode', guests: guestsThat(needsMaintenanceMode) },
    { kind: 'wait for HA', guests: guestsThat(isLeaving) },
  ] as const;
  const openMoves = moves.filter(({ guests }) => guests.length > 0);
  return needsNoout ? [...openMoves, { kind: 'set noout' }] : openMoves;
}
