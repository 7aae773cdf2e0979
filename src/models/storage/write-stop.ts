/** A write stop is the health checks' verdict that a storage's writes fail on a node, in the form that models and tools use. */

import { least } from 'd3-array';
import { shareOf } from '../../answer/units.ts';
import type { Finding } from '../../findings/finding.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';

/** Whether all writes fail, some do, or that is only suspected. The worst comes first. */
const EXTENTS = ['all', 'some', 'maybe'] as const;
/** The state that such a storage is shown with. A suspicion doesn't change its state. */
export const STOPPED_STATES = { all: 'unwritable', some: 'impaired', maybe: undefined } as const;
export const STOP_WORDS = { all: 'takes no writes', some: 'fails some writes', maybe: 'may take no writes' } as const;

export interface WriteStop {
  readonly storage: string;
  readonly node: string;
  readonly extent: (typeof EXTENTS)[number];
  readonly cause: Finding;
}

/** Returns a storage's worst write stop on any of its nodes. */
export function worstWriteStop(
  { storage, nodes }: Pick<Storage, 'storage' | 'nodes'>,
  stops: readonly WriteStop[] = [],
): WriteStop | undefined {
  const storageStops = stops.filter((stop) => stop.storage === storage && nodes.includes(stop.node));
  return least(storageStops, ({ extent }) => EXTENTS.indexOf(extent));
}

const FILE_SYSTEM_PLUGINS: readonly (string | undefined)[] = ['dir', 'nfs', 'cifs'];
/** By default, ext4 reserves the last 5%. */
const RESERVE_FROM_SHARE = 0.95;

/** Whether all that is left of a storage may be its file system's reserve. Only its free space then shows if it takes writes. */
function mayHaveOnlyReserve({ state, plugin, used, total, unreachableFrom }: Storage): boolean {
  // A storage that only some nodes can't reach must stay `available`, to show that the others can. So it never counts here.
  if (unreachableFrom.length > 0) return false;
  return state === 'available' && FILE_SYSTEM_PLUGINS.includes(plugin) && (shareOf(used, total) ?? 0) >= RESERVE_FROM_SHARE;
}

/** The state and the free bytes that a table shows for a storage. */
export function stateAndRoom(
  storage: Storage,
  stops: readonly WriteStop[],
  free: number | undefined,
): { state: string; free: number | undefined } {
  const stop = worstWriteStop(storage, stops);
  const stoppedState = stop && STOPPED_STATES[stop.extent];
  if (stoppedState === undefined && free === undefined && mayHaveOnlyReserve(storage)) return { state: 'unknown', free };
  return { state: stoppedState ?? storage.state, free: stoppedState === 'unwritable' ? 0 : free };
}

/** Follows the storage's name in a sentence. */
export function stopText({ storage, extent, cause }: WriteStop): string {
  const causePrefix = cause.on.storage === storage ? '' : `${cause.on.name}: `;
  return `${STOP_WORDS[extent]} (${causePrefix}${cause.evidence})`;
}
