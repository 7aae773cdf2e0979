import { byText } from '../../api/lenient.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import type { Guest, Inventory } from './inventory.ts';
import { offlineGaps } from './inventory-gaps.ts';

/** Proxmox VE ignores the case of tags. */
export function hasTag({ tags }: Guest, wanted: string): boolean {
  return tags.some((tag) => tag.toLowerCase() === wanted.toLowerCase());
}

/**
 * Throws if no visible guest has the tag.
 *
 * @param guestGaps says whether guests may be hidden from the token
 */
export function requireTag(inventory: Inventory, tag: string, guestGaps: Gaps): void {
  if (inventory.guests.some((guest) => hasTag(guest, tag))) return;
  const tags = inventory.guests.flatMap((guest) => guest.tags).sort(byText);
  throw noSuch('tag', tag, tags, mergeGaps(guestGaps, offlineGaps(inventory)));
}
