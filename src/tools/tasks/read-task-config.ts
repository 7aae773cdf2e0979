/** The configuration of a failed task's guest, and what it says about a start. */

import { attempt } from '../../api/attempt.ts';
import { NOT_ASKED, type Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type GuestConfig, readGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import type { Involved } from '../../pve/tasks/involved.ts';
import { shorten } from '../../util/words/cut.ts';
import { startSettings } from '../common/start-settings.ts';

const MAX_SETTINGS = 16;
const MAX_SETTING_CHARS = 200;

/**
 * Reads the configuration if the task has exactly one guest, on an online node. The checks on the task use the same
 * response.
 */
export async function readTaskConfig(
  call: Call,
  { nodes }: Inventory,
  { guests }: Involved,
): Promise<Reading<GuestConfig | undefined>> {
  const [guest, secondGuest] = guests;
  if (guest === undefined || secondGuest !== undefined || !isOnline(nodes, guest.node)) return NOT_ASKED;
  return attempt({ node: guest.node, vmid: guest.vmid }, () => readGuestConfig(call, guest, { current: true }));
}

/**
 * Lists the settings that a start can fail on. Undefined for a guest that has started since: its settings are then no longer
 * those that failed, or weren't the reason.
 */
export function startSettingsText(config: GuestConfig | undefined, { guests }: Involved): string | undefined {
  if (config === undefined || guests.some(isActive)) return undefined;
  const settings = startSettings(config).map((line) => shorten(line, MAX_SETTING_CHARS));
  const more = settings.length > MAX_SETTINGS ? [`and ${settings.length - MAX_SETTINGS} more`] : [];
  return [...settings.slice(0, MAX_SETTINGS), ...more].join('\n') || undefined;
}
