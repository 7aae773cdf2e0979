import { capFor } from '../../api/call.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { type Gaps, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import { readByGuest, readEachGuest } from '../inventory/guest-by-guest.ts';
import { type Guest, type Inventory, onlineNodes } from '../inventory/inventory.ts';
import { type ConfigQuery, type GuestConfig, readGuestConfig } from './read-guest-config.ts';

const MAX_TEMPLATE_LOOKUPS = 100;

/** The guest configurations that could be read within the time limit. */
export interface ConfigScan {
  readonly configs: readonly { readonly guest: Guest; readonly config: GuestConfig }[];
  /** One problem for each unreadable configuration. */
  readonly gaps: Gaps;
  /** Set if the scan timed out. Only guests up to and including this vmid were read. */
  readonly stoppedAfter: number | undefined;
}

/** Returns the guests on online nodes, sorted by vmid. Configurations on offline nodes can't be read. */
export function readableGuests(inventory: Inventory): readonly Guest[] {
  const online = new Set(onlineNodes(inventory));
  return inventory.guests.filter((g) => online.has(g.node));
}

/**
 * Reads each guest's configuration. This takes one request per guest, so use it only if there is no cheaper source.
 *
 * @param query set `current` to get the running configuration, without pending changes
 */
export async function scanGuestConfigs(call: Call, guests: readonly Guest[], query: ConfigQuery = {}): Promise<ConfigScan> {
  const { results, gaps, stoppedAfter } = await readByGuest(call, guests, (guest) => readGuestConfig(call, guest, query));
  return { configs: results.map(({ guest, data }) => ({ guest, config: data })), gaps, stoppedAfter };
}

/** Reads running configurations for an answer without pages, in which the guests that weren't reached in time are a gap. */
export async function readCurrentConfigs(call: Call, guests: readonly Guest[]): Promise<Reading<ConfigScan['configs']>> {
  const { results, gaps } = await readEachGuest(call, guests, (guest) => readGuestConfig(call, guest, { current: true }));
  const configs = results.map(({ guest, data }) => ({ guest, config: data }));
  return withGaps(configs, gaps);
}

/**
 * Corrects the `template` flag of guests whose node isn't reporting. The inventory lacks it then, so their configurations
 * are read.
 */
export async function withTemplatesKnown(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
): Promise<Reading<readonly Guest[]>> {
  const unreported = readableGuests({ ...inventory, guests }).filter(({ status }) => status === 'unknown');
  const { configs, gaps } = await scanGuestConfigs(call, unreported.slice(0, capFor(call, MAX_TEMPLATE_LOOKUPS)));
  const templates = configs.filter(({ config }) => config.values.get('template') === '1').map(({ guest }) => guest);
  const correctedGuests = guests.map((guest) => (templates.includes(guest) ? { ...guest, template: true } : guest));
  const why = "on a node that isn't reporting, some of the guests may be templates";
  return withGaps(correctedGuests, gaps, capGaps(configs.length < unreported.length, 'which guests are templates', why));
}
