/** `list_guests sort=disk`: the file systems inside the guests. */

import { priorityOf } from '../../answer/priority.ts';
import { bytes, int, percent, type RowOf, type SortKey, text } from '../../answer/spec.ts';
import { counted, formatPercent, inSentence } from '../../answer/units.ts';
import { visiblePrefix } from '../../api/gap-words.ts';
import { omissionGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Call } from '../../pve/api/call.ts';
import { readGuestFileSystems } from '../../pve/guests/read-guest-file-systems.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { staleInventoryGaps } from '../../pve/inventory/inventory-gaps.ts';
import { opening } from '../common/first-lines.ts';

const MAX_NAMED = 3;

export const fileSystemColumns = {
  vmid: int(),
  name: text(),
  node: text(),
  mount: text(),
  used: percent(),
  free: bytes(),
  used_in_proxmox: percent('if it differs: Proxmox VE counts the reserve as free'),
};

/** Answers `sort=disk` with the file systems inside the guests, fullest first. */
export async function listFileSystems(call: Call, guests: readonly Guest[], inventory: Inventory, coverage: Gaps) {
  const fileSystems = await readGuestFileSystems(call, guests, inventory);
  const rows = fileSystems.data.fileSystems.map(({ guest: { vmid, name, node }, shareInProxmox, ...system }) => ({
    vmid,
    name,
    node,
    ...system,
    used_in_proxmox: shareInProxmox,
  }));
  const measuredGuestCount = new Set(rows.map(({ vmid }) => vmid)).size;
  const running = counted(guests.filter((g) => g.status === 'running').length, `${visiblePrefix(coverage)}running guest`);
  const warningPercent = thresholdOf(call.session.health.thresholds, 'guest-disk-warning');
  const nearlyFullCount = rows.filter(({ used }) => used * 100 >= warningPercent).length;
  const fullest = rows
    .toSorted((a, b) => b.used - a.used)
    .map((row) => `${row.mount} in ${labelInSentence(row)} at ${formatPercent(row.used)}`);
  const isCutShort = fileSystems.data.lateCount > 0;
  const among = isCutShort ? ` in the ${counted(measuredGuestCount, 'guest')} measured before time ran out` : '';
  const verdict =
    nearlyFullCount === 0
      ? `No file system that was read is nearly full. The fullest${among} is ${fullest[0]}`
      : `${counted(nearlyFullCount, 'file system is', 'file systems are')} nearly full${among}: ${inSentence(fullest.slice(0, nearlyFullCount), 'and', MAX_NAMED)}`;
  return {
    ...opening([measuredGuestCount > 0 && verdict, `File system usage is known for ${measuredGuestCount} of ${running}`]),
    priority: priorityOf({ warning: [nearlyFullCount > 0] }),
    gapsToHighlight: fileSystems,
    gapsAlreadyInHeadline: omissionGaps(...fileSystems.omissions),
    sections: {
      filesystems: {
        rows,
        key: ({ used, vmid, mount }: RowOf<typeof fileSystemColumns>): SortKey => [-(used ?? 0), vmid ?? 0, mount ?? ''],
      },
    },
    gaps: mergeGaps(coverage, fileSystems, staleInventoryGaps(inventory, new Set(guests.map(({ node }) => node)))),
  };
}
