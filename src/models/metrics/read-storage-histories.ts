import { capFor } from '../../api/call.ts';
import { fanOut } from '../../api/fan-out.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { mergeGaps, type Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { type Point, readMetrics } from '../../pve/metrics/read-metrics.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';

/** Maximum number of storages whose history is read in one call, fullest first. */
const MAX_HISTORIES = 60;

export interface StorageHistory {
  readonly storage: Storage;
  /** The storage's usage over the last month; undefined if not read. */
  readonly points: readonly Point[] | undefined;
}

/**
 * Reads storage usage over the last month. Sends one request per storage, even if it is shared.
 *
 * Source: GET /nodes/{node}/storage/{storage}/rrddata?timeframe=month.
 */
export async function readStorageHistories(
  call: Call,
  storages: readonly Storage[],
  inventory: Inventory,
): Promise<Reading<readonly StorageHistory[]>> {
  const online = new Set(onlineNodes(inventory));
  const measured = storages
    .flatMap((storage) => {
      const node = storage.nodes.find((candidate) => online.has(candidate) && !storage.unreachableFrom.includes(candidate));
      const { used, total } = storage;
      const isMeasured = storage.state === 'available' && used !== undefined && total !== undefined;
      return isMeasured && node !== undefined ? [{ storage, node, share: used / total }] : [];
    })
    .sort((a, b) => b.share - a.share);
  const selected = measured.slice(0, capFor(call, MAX_HISTORIES));
  const histories = await fanOut(
    call,
    selected,
    ({ node, storage }) => ({ node, storage: storage.storage }),
    ({ node, storage }) => readMetrics(call, { kind: 'storage', node, storage: storage.storage }, 'month'),
  );
  const pointsByStorage = new Map(histories.results.map((result) => [result.item.storage, result.data]));
  const why = `history was read only for the ${MAX_HISTORIES} fullest of ${measured.length} storages`;
  const limitGaps = capGaps(measured.length > selected.length, 'the other storages', why);
  return {
    data: storages.map((storage) => ({ storage, points: pointsByStorage.get(storage) })),
    ...mergeGaps(histories.gaps, limitGaps),
  };
}
