/**
 * Predicts what goes wrong when a node boots again, from its guests' start obstacles and the findings of the checks that set
 * `atBoot`.
 */

import type { CheckFinding } from '../../findings/check.ts';
import { evidenceByObject, type ObjectEvidence } from '../../findings/evidence.ts';
import { vmidsOf } from '../../findings/finding.ts';
import { whatHappenedTo } from '../../findings/titles.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { mergeStorages } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { Model } from './model.ts';
import type { MoveOptions } from './move-options.ts';
import { startObstacles } from './start-obstacles.ts';

export interface BootChecks {
  /** The node's findings, of the checks that matter at boot. */
  readonly findings: readonly CheckFinding[];
  /** Its ZFS pools that have damaged data, lack a disk or have stopped. */
  readonly poolFaults?: readonly CheckFinding[];
  /** Set if a read failed, or time or requests ran out. */
  readonly isCutShort?: boolean;
}

export interface BootFacts extends BootChecks {
  /** Inserted ISO images that are no longer on their storage, by vmid. */
  readonly lostImages: ReadonlyMap<number, readonly GuestDisk[]>;
}

/** Why a guest wouldn't start with its node; undefined if it would, or if its configuration wasn't read. */
export function whyStaysOff({ model, guest, parsed, resource: haResource }: MoveOptions, facts: BootFacts): string | undefined {
  if (parsed === undefined) return undefined;
  const { config } = parsed;
  const { inventory, storages } = model.facts;
  // A storage without a definition would be reported as not defined. It may only be hidden, so the definitions are then
  // withheld.
  const areStoragesKnown = parsed.needed.every(
    ({ storage, storageFacts }) => storage === undefined || storageFacts !== undefined,
  );
  const reasons = startObstacles({
    // At boot, a node removes the locks that backups have left behind.
    guest: guest.lock === 'backup' ? { ...guest, lock: undefined } : guest,
    config,
    lost: facts.lostImages.get(guest.vmid),
    node: model.hosts.get(guest.node),
    definitions: areStoragesKnown ? storages : undefined,
    storages: mergeStorages(inventory, storages ?? []),
  }).map(({ text }) => text);
  const blocking = facts.findings.filter(
    ({ check, finding }) => check.atBoot === 'blocks a guest' && finding.on.vmid === guest.vmid,
  );
  for (const { what, evidence } of byCheckAndObject(blocking)) reasons.push(`${what}: ${evidence}`);
  // HA starts its own guests, whatever they are set to.
  if (haResource === undefined && !summarizeConfig(config).onBoot) reasons.unshift('not set to start at boot');
  return reasons.join(', ') || undefined;
}

/** Merges the findings of one check on one object into one entry. */
export function byCheckAndObject(
  findings: readonly CheckFinding[],
): readonly (ObjectEvidence & Pick<CheckFinding['check'], 'id' | 'what'>)[] {
  return [...groupBy(findings, ({ check }) => check)].flatMap(([check, checkFindings]) =>
    evidenceByObject(checkFindings.map(({ finding }) => finding)).map((evidence) => ({
      ...evidence,
      id: check.id,
      what: whatHappenedTo(checkFindings.filter(({ finding }) => finding.on.name === evidence.on.name)),
    })),
  );
}

export interface BootFinding extends CheckFinding {
  /** Whether it makes the reboot unsafe. */
  readonly isHarmful: boolean;
}

/**
 * Returns the findings that matter at boot, apart from those that keep a guest off.
 *
 * @param starting the guests that the node would start
 */
export function bootFindings(model: Model, node: string, starting: readonly Guest[], facts: BootFacts): readonly BootFinding[] {
  const runningElsewhere = model.facts.inventory.guests.filter((guest) => guest.node !== node && isActive(guest));
  return facts.findings.flatMap((checkFinding) => {
    const vmids = vmidsOf(checkFinding.finding.on);
    const affectedAmong = (guests: readonly Guest[]) => guests.filter(({ vmid }) => vmids.includes(vmid));
    const isAlarm = checkFinding.severity !== 'info';
    switch (checkFinding.check.atBoot) {
      case 'clashes': {
        // Such a finding does harm only once its guests run, so it matters only if the boot starts one that is off now.
        const startsAnew = affectedAmong(starting).some((guest) => !isActive(guest));
        const runningAfterBoot = affectedAmong(starting).length + affectedAmong(runningElsewhere).length;
        const needsNoSecondGuest = vmids.length === 1;
        const hasConflict = needsNoSecondGuest || runningAfterBoot > 1;
        return startsAnew && hasConflict ? [{ ...checkFinding, isHarmful: isAlarm }] : [];
      }
      case 'endangers the node':
        return [{ ...checkFinding, isHarmful: isAlarm }];
      case 'may matter':
        return vmids.length === 0 || affectedAmong(starting).length > 0 ? [{ ...checkFinding, isHarmful: false }] : [];
      default:
        return [];
    }
  });
}
