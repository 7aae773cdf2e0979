/** The answer of `list_guests passthrough=true`: what each guest uses of its node's devices and folders. */

import { int, list, namedBy, type RowOf, type SortKey, table, text } from '../../answer/spec.ts';
import { counted, inSentence } from '../../answer/units.ts';
import { visiblePrefix } from '../../api/gap-words.ts';
import type { Call } from '../../pve/api/call.ts';
import { type ClaimedDevice, claimedDevices, hostPaths, withoutOptions } from '../../pve/guests/claimed-devices.ts';
import { scanGuestConfigs } from '../../pve/guests/config-scan.ts';
import { remainingGuests, resumePoint } from '../../pve/inventory/guest-by-guest.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import { isOnline } from '../../pve/inventory/inventory.ts';
import type { PageRequest } from '../common/define-tool.ts';
import { opening } from '../common/first-lines.ts';
import { collectGaps, type Selection } from './device-lists.ts';

export const passthroughTable = namedBy(
  [['vmid', 'name']],
  table({
    vmid: int(),
    name: text(),
    node: text(),
    devices: list('PCI, USB and other devices and disks of the node'),
    folders: list('bind mounts and virtiofs'),
  }),
);

/** A cursor is a stage and a vmid. This scan has only one stage. */
const STAGE = 0;

/** Reads one configuration per guest, and continues behind a cursor if time runs out. */
export async function passthroughAnswer(call: Call, selection: Selection, { after }: PageRequest) {
  const { guests, inventory, coverage } = selection;
  const readable = guests.filter(({ node }) => isOnline(inventory.nodes, node));
  const scan = await scanGuestConfigs(call, remainingGuests(readable, after, STAGE) ?? []);
  const rows = scan.configs.flatMap(({ guest: { vmid, name, node }, config }) => {
    const claims = [...claimedDevices(config), ...hostPaths(config)];
    const devices = claims.filter((claim) => !isFolder(claim)).map(labelOf);
    return claims.length === 0 ? [] : [{ vmid, name, node, devices, folders: claims.filter(isFolder).map(labelOf) }];
  });
  const progress = `Read ${scan.configs.length} of ${counted(guests.length, `${visiblePrefix(coverage)}guest`)}`;
  const nameList = rows.length === 0 ? '' : `: ${inSentence(rows.map(labelInSentence), 'and', 3)}`;
  return {
    ...opening([`Found ${counted(rows.length, 'guest')} with passthrough or host folders${nameList}`, progress]),
    gapsToHighlight: scan.gaps,
    sections: {
      passthrough: {
        rows,
        key: ({ vmid }: RowOf<typeof passthroughTable.columns>): SortKey => [STAGE, vmid ?? 0],
        unfinished: resumePoint(STAGE, scan.stoppedAfter, 'time ran out'),
      },
    },
    gaps: collectGaps(scan, selection),
  };
}

function isFolder({ key, device }: ClaimedDevice): boolean {
  return key.startsWith('virtiofs') || (device.startsWith('/') && !device.startsWith('/dev/'));
}

function labelOf(claim: ClaimedDevice): string {
  const { key, mapping } = claim;
  return `${key}: ${mapping === undefined ? withoutOptions(claim) : `mapping ${mapping}`}`;
}
