/** Helpers for the checks that judge each guest by itself. */

import { type Finding, type FindingTarget, onGuest } from '../../findings/finding.ts';
import { type GuestDisk, parseDisks } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { FactData } from '../all-facts.ts';
import type { GuestDetail } from '../engine/guest-detail.ts';
import { findingsOn, type ObjectFaults } from '../engine/judge-each.ts';

/** A finding about a guest, without its target. */
export type GuestFault = Omit<Finding, 'on'>;

/** Creates the findings for which the callback returns evidence. */
export function judgeEachGuest(
  details: FactData['details'],
  judge: (detail: GuestDetail, guest: Guest) => ObjectFaults,
): readonly Finding[] {
  return [...details.values()].flatMap((detail) => findingsOn(onGuest(detail.guest), judge(detail, detail.guest)));
}

/** Does the same for the guests whose configuration was read. */
export function judgeEachConfig(
  details: FactData['details'],
  judge: (config: GuestConfig, guest: Guest) => ObjectFaults,
): readonly Finding[] {
  return judgeEachGuest(details, ({ config }, guest) => config && judge(config, guest));
}

/** A guest's disks, including those that it gets at its next start: they exist already. */
export function disksOf({ guest, config, changes = [] }: GuestDetail): readonly GuestDisk[] {
  const pending = new Map(changes.flatMap(({ key, after }) => (after === undefined ? [] : [[key, after] as const])));
  return [...(config?.disks ?? []), ...parseDisks(pending, guest.type)];
}

export function guestsWithDisk(
  details: FactData['details'],
  matches: (disk: GuestDisk, guest: Guest) => boolean,
): FindingTarget[] {
  return [...details.values()].flatMap((detail) =>
    disksOf(detail).some((disk) => matches(disk, detail.guest)) ? onGuest(detail.guest) : [],
  );
}
