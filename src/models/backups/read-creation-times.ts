/** Finds out when guests were created, so that the backups of earlier guests with the same VMID can be told apart. */

import { counted } from '../../answer/units.ts';
import { eachGuest } from '../../api/fan-out.ts';
import { propertiesOf, timeOf } from '../../api/lenient.ts';
import { capGaps, NOT_ASKED, problemGaps, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type GuestConfig, parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readPending } from '../../pve/guests/read-pending.ts';
import { type Guest, type Inventory, isOnline, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import { UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import { type BackupCopy, type CreationTimes, copiesByGuest, NO_CREATION_TIMES } from './copy.ts';
import type { BackupHistory } from './history/history.ts';
import { loggedCreationOf, restoresOf } from './history/lineage.ts';
import { readBackupHistory } from './history/read-history.ts';
import { groupsOf, type ServerListing } from './servers/listing.ts';

/** Maximum number of VMs whose configuration is read in one call on a large cluster. */
export const MAX_LOOKUPS = 30;
/** Among this many guests or fewer, all are looked up. */
const MAX_GUESTS_FOR_FULL_LOOKUP = 60;

/** A VM's configuration records its creation, and a restore keeps that record. A clone inherits its source's. */
export function creationTimeOf(config: GuestConfig | undefined): number | undefined {
  return timeOf(propertiesOf(config?.values.get('meta')).get('ctime'));
}

/** The backups of a guest that may be older than it. A guest can't have been created since it last started. */
interface UncertainGuest {
  readonly guest: Guest;
  /** The times of its backups, newest first. */
  readonly times: readonly number[];
  /** The time of its newest backup. */
  readonly newest: number;
  /** Whether even the newest may be older than the guest, so that it would have no backup at all. */
  readonly isDecisive: boolean;
}

/**
 * Reads when guests were created, for those whose uptime doesn't show that they are older than their backups. Guests with the
 * oldest backups come first.
 *
 * Source: GET /nodes/{node}/qemu/{vmid}/pending, and the history of backups.
 *
 * @param listing with it, answers say how far back a guest's backups go and where they are copied, so the older ones matter too
 * @param configs configurations that have been read already
 */
export async function readCreationTimes(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
  copies: readonly BackupCopy[],
  listing?: ServerListing,
  configs: ReadonlyMap<number, GuestConfig> = new Map(),
): Promise<Reading<CreationTimes>> {
  const now = call.now() / 1000;
  const copiesOf = copiesByGuest(copies, NO_CREATION_TIMES);
  const isFew = guests.length <= MAX_GUESTS_FOR_FULL_LOOKUP;
  const uncertainGuests = guests
    .filter(({ node }) => isOnline(inventory.nodes, node))
    .flatMap((guest): UncertainGuest[] => {
      const { own } = copiesOf(guest);
      const newest = own[0]?.time ?? now - UNKNOWN_SCHEDULE;
      // A synced copy can be older than all that the cluster has.
      const onServers = listing === undefined ? [] : oldestTimes(listing, guest);
      const since = Math.min(own.at(-1)?.time ?? newest, ...onServers);
      const started = now - (guest.uptime ?? 0);
      const times = own.flatMap(({ time }) => time ?? []);
      return since < started ? [{ guest, times, newest, isDecisive: newest < started }] : [];
    })
    .sort((a, b) => Number(b.isDecisive) - Number(a.isDecisive) || a.newest - b.newest);
  const vms = uncertainGuests.filter(({ guest }) => guest.type === 'qemu' || configs.has(guest.vmid));
  const usual = isFew ? MAX_GUESTS_FOR_FULL_LOOKUP : MAX_LOOKUPS;
  const most = call.readsAll ? Math.max(usual, vms.filter(({ isDecisive }) => isDecisive).length) : usual;
  const skippedCount = vms.slice(most).filter(({ isDecisive }) => isDecisive).length;
  const why = `the check for a reused VMID was skipped for ${counted(skippedCount, 'guest')}; vmid= runs it`;
  const readRecorded = async (_: Call, guest: Guest): Promise<number | undefined> =>
    creationTimeOf(configs.get(guest.vmid) ?? (await readRunningConfig(call, guest)));
  const [recorded, { data: history, problems }] = await Promise.all([
    eachGuest(
      call,
      vms.slice(0, most).map(({ guest }) => guest),
      readRecorded,
    ),
    uncertainGuests.length === 0
      ? NOT_ASKED
      : readHistoryWithRestores(
          call,
          inventory,
          uncertainGuests.map(({ guest }) => guest),
        ),
  ]);
  const creationTimes = uncertainGuests.map(({ guest, times }): [number, number] => {
    const logged = history === undefined ? 0 : loggedCreationOf(history, guest, times);
    return [guest.vmid, Math.max(logged, recorded.byItem.get(guest) ?? 0)];
  });
  // Only a task that is found changes anything, so it is no gap that older ones have been dropped.
  const failures = problems.filter(({ where }) => uncertainGuests.some(({ guest }) => guest.node === where.node));
  return withGaps(
    new Map(creationTimes.filter(([, time]) => time > 0)),
    capGaps(skippedCount > 0, "some guests' creation times", why),
    recorded.gaps,
    problemGaps(failures),
  );
}

/** The vmids of the guests whose creation time was asked for, and didn't arrive in time. */
export function undatedAmong(guests: readonly Guest[], { data, problems }: Reading<CreationTimes>): ReadonlySet<number> {
  const timeouts = problems.filter(({ kind }) => kind === 'timeout').map(({ where }) => where);
  const isLate = ({ vmid, node }: Guest) =>
    timeouts.some((where) => (where.vmid ?? vmid) === vmid && (where.node ?? node) === node);
  return new Set(guests.filter((guest) => !data.has(guest.vmid) && isLate(guest)).map(({ vmid }) => vmid));
}

/** The time of the oldest snapshot in each of a guest's groups; 0 if it wasn't read. */
function oldestTimes(listing: ServerListing, guest: Guest): readonly number[] {
  const nonEmptyGroups = groupsOf(listing, guest).filter(({ count }) => count > 0);
  return nonEmptyGroups.map((group) => listing.snapshots.get(group)?.at(-1)?.time ?? 0);
}

export async function readRunningConfig(call: Call, guest: Guest): Promise<GuestConfig> {
  return parseGuestConfig((await readPending(call, guest)).running, guest.type);
}

/** A guest may have been created or restored on any node. The logs of its backups give the name that it had before a restore. */
async function readHistoryWithRestores(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
): Promise<Reading<BackupHistory>> {
  const nodes = onlineNodes(inventory);
  const history = await readBackupHistory(call, inventory, { guests: [] }, nodes);
  const restored = guests.filter(({ vmid }) => restoresOf(history.data, vmid).length > 0);
  if (restored.length === 0) return history;
  const restores = restored.flatMap(({ vmid }) => restoresOf(history.data, vmid));
  return readBackupHistory(call, inventory, { guests: restored, also: [() => restores] }, nodes);
}
