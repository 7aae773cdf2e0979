/** Finds out when guests were created, so that the backups of earlier guests with the same VMID can be told apart. */

import { counted } from '../../answer/units.ts';
import { fanOut } from '../../api/fan-out.ts';
import { propertiesOf, timeOf } from '../../api/lenient.ts';
import { capGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type GuestConfig, parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readPending } from '../../pve/guests/read-pending.ts';
import { type Guest, type Inventory, isOnline } from '../../pve/inventory/read-inventory.ts';
import { hasSucceeded, readTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import { type BackupCopy, type CreationTimes, copiesByGuest, NO_CREATION_TIMES } from './copy.ts';
import { groupsOf, type ServerListing } from './servers/listing.ts';

/** Maximum number of guests looked up in one call on a large cluster. Each costs up to two requests. */
export const MAX_LOOKUPS = 30;
/** Among this many guests or fewer, all are looked up. */
const FEW_GUESTS = 60;
const MAX_TASKS = 500;

/**
 * Returns the earliest time at which a guest can have been created, if that is known. A VM's configuration records it, and a
 * restore keeps that record. Containers have no such record and clones inherit their source's, so the tasks count too: the last
 * creation or deletion under this VMID, unless a restore followed.
 *
 * @param tasks the guest's tasks, newest first
 */
export function creationTimeOf(config: GuestConfig | undefined, tasks: readonly Task[]): number | undefined {
  const recorded = timeOf(propertiesOf(config?.values.get('meta')).get('ctime'));
  // A VM's creation is in its configuration.
  const event = tasks.filter(hasSucceeded).find((task) => does(task, 'destroy', 'restore') || task.type === 'vzcreate');
  const logged = does(event, 'restore') ? undefined : event?.start;
  return logged === undefined ? recorded : Math.max(logged, recorded ?? 0);
}

/** The backups of a guest that may be older than it. A guest can't have been created since it last started. */
interface UncertainGuest {
  readonly guest: Guest;
  /** The time of its oldest backup, or how far back a new guest without one is looked for. */
  readonly since: number;
  /** The time of its newest backup. */
  readonly newest: number;
  /** Whether even the newest may be older than the guest, so that it would have no backup at all. */
  readonly isDecisive: boolean;
  /** Whether it is worth reading its tasks, which are the only record of a container's creation. */
  readonly asksLog: boolean;
}

/**
 * Reads when guests were created, for those whose uptime doesn't show that they are older than their backups. Guests with the
 * oldest backups come first.
 *
 * Source: GET /nodes/{node}/qemu/{vmid}/pending, GET /nodes/{node}/tasks?vmid=.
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
  const isFew = guests.length <= FEW_GUESTS;
  const doubts = guests
    .filter(({ node }) => isOnline(inventory.nodes, node))
    .flatMap((guest): UncertainGuest[] => {
      const { own } = copiesOf(guest);
      const newest = own[0]?.time ?? now - UNKNOWN_SCHEDULE;
      // A synced copy can be older than all that the cluster has.
      const onServers = listing === undefined ? [] : oldestTimes(listing, guest);
      const since = Math.min(own.at(-1)?.time ?? newest, ...onServers);
      const started = now - (guest.uptime ?? 0);
      const isDecisive = newest < started;
      const asksLog = isDecisive || (guest.type === 'lxc' && onServers.length > 0 && isFew);
      return since < started && (asksLog || guest.type === 'qemu') ? [{ guest, since, newest, isDecisive, asksLog }] : [];
    })
    .sort((a, b) => Number(b.isDecisive) - Number(a.isDecisive) || a.newest - b.newest);
  const usual = isFew ? FEW_GUESTS : MAX_LOOKUPS;
  const most = call.readsAll ? Math.max(usual, doubts.filter(({ isDecisive }) => isDecisive).length) : usual;
  const left = doubts.slice(most).filter(({ isDecisive }) => isDecisive).length;
  const why = `the check for a reused VMID was skipped for ${counted(left, 'guest')}; vmid= runs it`;
  const out = await fanOut(
    call,
    doubts.slice(0, most),
    ({ guest: { node, vmid } }) => ({ node, vmid }),
    async (doubt) => {
      const { guest } = doubt;
      const config = configs.get(guest.vmid) ?? (guest.type === 'qemu' ? await readRunningConfig(call, guest) : undefined);
      const recorded = creationTimeOf(config, []);
      const isSettled = !doubt.asksLog || (recorded ?? 0) > doubt.newest;
      return isSettled ? withGaps(recorded) : readLoggedCreation(call, inventory, doubt, config);
    },
  );
  const creationTimes = out.results.flatMap(({ item, data: { data } }) =>
    data === undefined ? [] : [[item.guest.vmid, data] as const],
  );
  return withGaps(
    new Map(creationTimes),
    capGaps(left > 0, "some guests' creation times", why),
    out.gaps,
    ...out.results.map(({ data }) => data),
  );
}

/** The vmids of the guests whose creation time was asked for, and didn't arrive in time. */
export function undatedAmong(guests: readonly Guest[], { data, problems }: Reading<CreationTimes>): ReadonlySet<number> {
  const late = problems.filter(({ kind }) => kind === 'timeout').map(({ where }) => where);
  const isLate = ({ vmid, node }: Guest) => late.some((where) => (where.vmid ?? vmid) === vmid && (where.node ?? node) === node);
  return new Set(guests.filter((guest) => !data.has(guest.vmid) && isLate(guest)).map(({ vmid }) => vmid));
}

/** The time of the oldest snapshot in each of a guest's groups; 0 if it wasn't read. */
function oldestTimes(listing: ServerListing, guest: Guest): readonly number[] {
  const filled = groupsOf(listing, guest).filter(({ count }) => count > 0);
  return filled.map((group) => listing.snapshots.get(group)?.at(-1)?.time ?? 0);
}

export async function readRunningConfig(call: Call, guest: Guest): Promise<GuestConfig> {
  return parseGuestConfig((await readPending(call, guest)).running, guest.type);
}

async function readLoggedCreation(
  call: Call,
  inventory: Inventory,
  { guest, since }: UncertainGuest,
  config: GuestConfig | undefined,
): Promise<Reading<number | undefined>> {
  // Only a task that is found changes anything, so how far back the list reaches isn't asked.
  const query = { vmid: guest.vmid, since: since || undefined, completeSince: Number.POSITIVE_INFINITY, perNode: MAX_TASKS };
  const own = await readTasks(call, inventory, { ...query, node: guest.node });
  // The guest may have been restored on another node since.
  const asksAll = creationTimeOf(undefined, own.data.tasks) !== undefined && inventory.nodes.length > 1;
  const { data, problems } = asksAll ? await readTasks(call, inventory, query) : own;
  return withGaps(
    creationTimeOf(config, data.tasks),
    problems.length === 0 ? NO_GAPS : { ...NO_GAPS, problems, coverage: 'partial' },
  );
}
