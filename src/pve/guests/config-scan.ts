import type { Call } from '../../api/call.ts';
import type { Gaps } from '../../api/reading.ts';
import { readByGuest } from '../../tool/guest-by-guest.ts';
import { type Guest, type Inventory, onlineNodes } from '../inventory/read-inventory.ts';
import { type ConfigQuery, type GuestConfig, readGuestConfig } from './read-guest-config.ts';

/** The guest configurations that could be read within the time limit. */
export interface ConfigScan {
  readonly configs: readonly { readonly guest: Guest; readonly config: GuestConfig }[];
  /** One problem for each unreadable configuration. */
  readonly gaps: Gaps;
  /** Set if time ran out: every guest up to this vmid was read, none after it. */
  readonly stoppedAfter: number | undefined;
}

/** Guests whose configuration can be read now: those on online nodes, sorted by vmid. */
export function readableGuests(inventory: Inventory): readonly Guest[] {
  const online = new Set(onlineNodes(inventory));
  return inventory.guests.filter((g) => online.has(g.node));
}

/**
 * Reads the configuration of each guest. This needs one request per guest, so use it only if there is no cheaper source.
 *
 * @param query `current` for the running configuration instead of the one after the next start
 */
export async function scanGuestConfigs(call: Call, guests: readonly Guest[], query: ConfigQuery = {}): Promise<ConfigScan> {
  const { results, gaps, stoppedAfter } = await readByGuest(call, guests, (guest) => readGuestConfig(call, guest, query));
  return { configs: results.map(({ guest, data }) => ({ guest, config: data })), gaps, stoppedAfter };
}
