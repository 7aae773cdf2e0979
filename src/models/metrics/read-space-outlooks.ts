import { shareOf } from '../../answer/units.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { readFreeSpace } from '../storage/read-free-space.ts';
import { forecastStorages, type StorageForecast } from './forecast.ts';
import { readStorageHistories, type StorageHistory } from './read-storage-histories.ts';

/** From this usage on, a file system's reserve may be all that is left. */
export const NEARLY_FULL = 0.85;

/**
 * Forecasts when storages will be full. Asking a node for free space makes it touch all its storages, which is slow if one hangs,
 * so that is done only for storages that are growing or nearly full. The others have no `free`.
 */
export async function readSpaceOutlooks(
  call: Call,
  storages: readonly Storage[],
  inventory: Inventory,
): Promise<Reading<readonly StorageForecast[]>> {
  const histories = await readStorageHistories(call, storages, inventory);
  const estimates = estimateOutlooks(histories.data);
  const atRisk = estimates.filter(isAtRisk).map(({ storage }) => storage);
  const space = await readFreeSpace(call, atRisk, inventory);
  const outlooks = forecastStorages(histories.data, space.data.free).map((outlook, index) =>
    atRisk.includes(outlook.storage) ? outlook : { ...outlook, forecast: estimates[index]?.forecast },
  );
  return withGaps(outlooks, space, histories);
}

/** Makes a first forecast, with the unused space in place of the free space, to pick the storages worth asking about. */
export function estimateOutlooks(histories: readonly StorageHistory[]): readonly StorageForecast[] {
  const withSize = histories.filter(({ storage }) => storage.total !== undefined);
  const unusedBytes = new Map(withSize.map(({ storage }) => [storage, (storage.total ?? 0) - (storage.used ?? 0)]));
  return forecastStorages(histories, unusedBytes);
}

function isAtRisk({ storage, forecast }: StorageForecast): boolean {
  const isGrowing = forecast?.trend === 'growing' || forecast?.isStillFilling === true;
  return isGrowing || (shareOf(storage.used, storage.total) ?? 0) >= NEARLY_FULL;
}
