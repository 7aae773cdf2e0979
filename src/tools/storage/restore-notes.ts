/** What list_storage_content adds for someone who looks for a backup of one guest to restore. */

import { inSentence } from '../../answer/units.ts';
import { eachGuest } from '../../api/fan-out.ts';
import { type Gaps, type Reading, withGaps } from '../../api/reading.ts';
import { leftOutByConfig } from '../../models/backups/left-out.ts';
import { OVERWRITING_RULE, overwritingText } from '../../models/backups/overwriting.ts';
import { readRunningConfig } from '../../models/backups/read-creation-times.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import { asSentence, said } from '../common/first-lines.ts';
import type { StorageVolumes } from './read-volumes.ts';

interface Context {
  readonly inventory: Inventory;
  readonly definitions: readonly StorageDefinition[];
  /** Of the storages' lists. */
  readonly gaps: Gaps;
}

/** Whether the token lacks a privilege that listing backups needs. */
export function hidesBackups({ hidden }: Gaps): boolean {
  return hidden.some(({ privilege }) => privilege === 'VM.Backup' || privilege === 'Datastore.AllocateSpace');
}

/** Warns if a restore over the container would delete a volume, and names the command that lists the backups that are hidden. */
export async function readRestoreNotes(
  call: Call,
  vmid: number | undefined,
  listed: readonly StorageVolumes[],
  { inventory, definitions, gaps }: Context,
): Promise<Reading<readonly string[]>> {
  if (vmid === undefined) return withGaps([]);
  const namesBackup = listed.some(({ volumes }) => volumes.some(({ backup }) => backup !== undefined));
  const containers = inventory.guests.filter((guest) => namesBackup && guest.vmid === vmid && guest.type === 'lxc');
  const readable = containers.filter(({ node }) => call.guestSettings && isOnline(inventory.nodes, node));
  const configs = await eachGuest(call, readable, readRunningConfig);
  const lacking = configs.results.map(({ item, data }) => ({ guest: item, lacks: leftOutByConfig(data, definitions) }));
  // A mount point that backups include today may be missing from earlier ones, or be skipped by `exclude-path`.
  const mayHaveMounts = containers.some((guest) => configs.byItem.get(guest)?.disks.some(isMountPoint) ?? true);
  const warning = overwritingText(lacking) ?? (mayHaveMounts && OVERWRITING_RULE);
  return withGaps(said([warning, hidesBackups(gaps) && listingCommandText(vmid, listed)]).map(asSentence), configs.gaps);
}

function isMountPoint({ kind }: GuestDisk): boolean {
  return kind === 'mount';
}

function listingCommandText(vmid: number, listed: readonly StorageVolumes[]): string | undefined {
  const unlisted = listed.filter(({ storage, isComplete }) => !isComplete && storage.content.includes('backup'));
  const [first, ...others] = unique(unlisted.map(({ storage }) => storage.storage));
  const likewise = others.length === 0 ? '' : `; do the same for ${inSentence(others, 'and', 4)}`;
  return (
    first &&
    `in a node's shell, pvesm list ${shellWord(first)} --content backup --vmid ${vmid} lists its earlier backups too${likewise}`
  );
}
