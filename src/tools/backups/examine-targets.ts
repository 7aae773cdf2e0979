/** Asks the health checks about the storages that backup jobs write to. */

import { shareOf, shortList } from '../../answer/units.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { readStorageVerdicts, type StorageAlarm, type StorageVerdicts } from '../../health/subject/examine-storages.ts';
import { NEARLY_FULL } from '../../models/metrics/read-space-outlooks.ts';
import { readFreeSpace } from '../../models/storage/read-free-space.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { type Storage, storageLabel } from '../../pve/storage/read-storage.ts';
import { describeStorageAlarm } from '../common/storage-alarms.ts';

export async function examineTargets(
  call: Call,
  inventory: Inventory,
  targets: readonly Storage[],
): Promise<Reading<StorageVerdicts>> {
  const nearlyFull = targets.filter((target) => (shareOf(target.used, target.total) ?? 0) >= NEARLY_FULL);
  const space = await readFreeSpace(call, nearlyFull, inventory);
  const verdicts = await readStorageVerdicts(call, inventory, { storages: targets, ...space.data });
  return withGaps(verdicts.data, space, verdicts);
}

/** Words the worst alarm, and names the other targets that have one. */
export function describeTargetAlarms([worst, ...others]: readonly StorageAlarm[]): string | undefined {
  if (worst === undefined) return undefined;
  const labels = others.map(({ storage }) => storageLabel(storage));
  return `${describeStorageAlarm(worst)}${labels.length === 0 ? '' : `; there are also alarms about ${shortList(labels)}`}`;
}
