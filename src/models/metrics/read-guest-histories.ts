import { shortList } from '../../answer/units.ts';
import { eachGuest } from '../../api/fan-out.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { gather, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { guestCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { type Consolidation, readMetrics, type Timeframe } from '../../pve/metrics/read-metrics.ts';
import type { GuestHistory } from './busy-guests.ts';

/** The budget of one call: a day of 9.x has 1,440 points, or half a megabyte, for each guest. */
const MAX_GUESTS = 60;
const MAX_POINTS = 30_000;
const MAX_NAMED_GUESTS = 12;

export interface HistoryChoice {
  readonly timeframe: Timeframe;
  /** Whether each point is the average or the maximum of its interval. */
  readonly cf: Consolidation;
  /** How many points such a history has. */
  readonly points: number;
}

/**
 * Reads the history of some guests, one request for each. The entry node answers from its own files, so neither the guests
 * nor an overloaded node are touched. Running and large guests come first, and the gaps name those left out.
 *
 * Source: GET /nodes/{node}/{qemu,lxc}/{vmid}/rrddata.
 */
export async function readHistoriesOf(
  call: Call,
  candidates: readonly Guest[],
  { timeframe, cf, points }: HistoryChoice,
): Promise<Reading<readonly GuestHistory[]>> {
  const guests = candidates.filter(({ template }) => !template).sort(likeliestFirst);
  const maxGuests = Math.min(MAX_GUESTS, Math.floor(MAX_POINTS / points));
  const { data, ...gaps } = await gather({
    read: eachGuest(call, guests.slice(0, maxGuests), (_, { node, vmid, type }) =>
      readMetrics(call, { kind: 'guest', node, vmid, type }, timeframe, cf),
    ),
    coverage: guestCoverage(call),
  });
  const skippedVmids = [...data.read.left, ...guests.slice(maxGuests)].map(({ vmid }) => vmid);
  const why = `${skippedVmids.length} of ${guests.length} guests weren't compared with the rise: ${shortList(skippedVmids, MAX_NAMED_GUESTS)}`;
  const histories = data.read.results.map(({ item, data }) => ({ guest: item, points: data }));
  return withGaps(histories, gaps, capGaps(skippedVmids.length > 0, "some guests' usage", why));
}

function likeliestFirst(a: Guest, b: Guest): number {
  const statusRank = ({ status }: Guest): number => (status === 'stopped' ? 1 : 0);
  return (
    statusRank(a) - statusRank(b) || (b.maxCpu ?? 0) - (a.maxCpu ?? 0) || (b.maxMem ?? 0) - (a.maxMem ?? 0) || a.vmid - b.vmid
  );
}
