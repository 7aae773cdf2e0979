import { z } from 'zod';
import { bytes, int, percent, type RowOf, type SortKey, table, text } from '../../answer/spec.ts';
import { counted, formatPercent, inSentence, shortList } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { byText } from '../../api/lenient.ts';
import { brokenIn } from '../../api/outage.ts';
import { type Gaps, mergeGaps, NO_GAPS, visiblePrefix } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { hostMemoryNotes, listedMemoryNotes } from '../../models/guests/guest-memory.ts';
import type { Call } from '../../pve/api/call.ts';
import { readGuestFileSystems } from '../../pve/guests/read-guest-file-systems.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import { HALTED, runningText, statusOf } from '../../pve/inventory/guest-state.ts';
import { discountSilentMembers } from '../../pve/inventory/out-of-cluster.ts';
import { membershipOutages, stepToAbsentNode } from '../../pve/inventory/outage.ts';
import { isInPool, requirePool } from '../../pve/inventory/pools.ts';
import {
  type Guest,
  guestCoverage,
  type Inventory,
  offlineGaps,
  readInventory,
  staleInventoryGaps,
} from '../../pve/inventory/read-inventory.ts';
import { namelessNote, requireNode } from '../../pve/inventory/resolve.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { resolveValue } from '../../toolkit/synonyms.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { type Fields, resolveFields } from '../common/fields.ts';
import { firstLines } from '../common/first-lines.ts';
import { guestAndState, noGuestsVisible } from '../common/guest-text.ts';
import { guestType, node, query, storage } from '../common/params.ts';
import { passthroughAnswer, passthroughTable } from '../guests/passthrough.ts';
import { listDisks, listNics, nicTable } from './device-lists.ts';
import { diskTable, totalsTable } from './disk-rows.ts';
import { keyOf, type Listed, leaderSentences, SORTS, type Sort, sorterOf } from './guest-order.ts';
import { COUNTERS_SINCE, GUEST_FIELDS, guestRows, guestTable, inventoryRow, isCounter } from './guest-table.ts';

/** Accepted values for the `status` filter. A guest can be `locked` in addition to having any other status. */
const STATUSES = ['running', 'stopped', 'paused', 'suspended', 'prelaunch', 'unknown', 'template', 'locked'];

const fileSystemColumns = { vmid: int(), name: text(), node: text(), mount: text(), used: percent(), free: bytes() };

export const listGuests = defineTool({
  name: 'list_guests',
  title: 'VMs and containers',
  toolset: 'guests',
  description:
    'List all virtual machines (VMs) and containers (LXC): running, stopped or locked, CPU and RAM usage, uptime, node, tags; in fields=, IP, OS or any setting. sort=disk shows how full file systems are.',
  searchHint:
    'vm vms virtual machine machines lxc ct container containers qemu kvm running stopped off locked ram tag tags inventory file system disk full inside passthrough',
  params: {
    node: node.optional(),
    guest_type: guestType.optional(),
    status: z.string().max(20).describe('running, stopped, locked, ...').optional(),
    pool: z.string().max(100).optional(),
    tag: z.string().max(60).optional(),
    template: z.boolean().optional(),
    query: query.describe('Part of name, vmid or tag').optional(),
    sort: z
      .enum([...SORTS, 'disk'])
      .describe("Largest first. cpu and mem are shares; counters run since the guest's start")
      .optional(),
    passthrough: z.boolean().describe('With host devices or folders').optional(),
    list: z
      .enum(['guests', 'disks', 'nics'])
      .describe('Row per disk (size, backup; sort=disk: largest first) or network card')
      .optional(),
    storage: storage.describe('Only disks on it').optional(),
  },
  paged: true,
  aboutFields:
    'Columns; also ip, mac, bridge, vlan, os, hostname, agent, cpu_type, storage, disk_size, iso, clone_of, last_backup, snapshots, firewall, created, stopped_since, notes and any Proxmox setting (onboot, bios, ...)',
  output: {
    guests: guestTable,
    filesystems: table(
      fileSystemColumns,
      'the fullest of each guest, and others from 80% on; for containers the root file system',
    ),
    passthrough: passthroughTable,
    disks: diskTable,
    storages: totalsTable,
    nics: nicTable,
  },
  async run({ passthrough, list, storage, ...given }, call, page) {
    const [coverage, members] = await Promise.all([guestCoverage(call), discountSilentMembers(call)]);
    const inventory = await readInventory(call);
    const args = given.status === undefined ? given : { ...given, status: resolveStatus(given.status, inventory) };
    await requireFilters(call, args, inventory, coverage);
    const wanted = () =>
      derive(inventory, listedGuests)
        .filter(createFilter(args))
        .map(({ guest }) => guest);
    const devices = list === 'nics' || storage === undefined ? (list ?? 'guests') : 'disks';
    requireOneTable({ passthrough, devices, storage, sort: args.sort });
    if (passthrough === true) return passthroughAnswer(call, wanted(), { inventory, coverage, after: page.after });
    if (devices === 'nics') return listNics(call, { guests: wanted(), inventory, coverage }, page);
    if (devices === 'disks')
      return listDisks(call, { guests: wanted(), inventory, coverage }, { storage, isLargestFirst: args.sort === 'disk' }, page);
    if (args.sort === 'disk' && page.fields?.includes('disk_size'))
      throw new ApiError('bad-argument', 'sort=disk shows how full file systems are, not disk_size.', {
        hint: 'Omit sort=, or use list=disks sort=disk for the largest disks.',
      });
    if (args.sort === 'disk') return listFileSystems(call, wanted(), inventory, coverage);
    const sort = args.sort ?? 'vmid';
    const sorted = derive(derive(inventory, listedGuests), sorterOf);
    const isFiltered = Object.keys(args).some((key) => key !== 'sort');
    const foundBy = (order: Sort) => (isFiltered ? sorted(order).filter(createFilter(args)) : sorted(order));
    const matches = foundBy(sort);
    const guests = matches.map(({ guest }) => guest);
    const fields = withSortColumn(resolveFields(GUEST_FIELDS, page.fields), sort);
    const shows = (...names: string[]) => fields.names.length === 0 || fields.names.some((name) => names.includes(name));
    const shown = await guestRows(call, inventory, matches, { key: (row) => keyOf(sort, row), fields }, page);
    const gaps = mergeGaps(coverage, members, shown.gaps, staleInventoryGaps(inventory, derive(matches, nodesOf)));
    const blind = noGuestsVisible(inventory, coverage);
    const allGuests = counted(inventory.guests.length, `${visiblePrefix(coverage)}guest`);
    const count = blind ?? countSentence(matches, allGuests, args);
    const leaders = leaderSentences(sort, foundBy);
    const stuckGuest = leaders.length === 0 && shows('lock', 'status') ? derive(matches, findHaltedOrLocked) : undefined;
    const single = guests.length === 1 ? guests[0] : stuckGuest;
    const named = isFiltered && guests.length > 1 && `They are ${inSentence(guests.map(labelInSentence), 'and', MAX_NAMED)}`;
    const since = [sort, ...fields.names].some(isCounter) && COUNTERS_SINCE;
    return {
      ...shown,
      ...(leaders.length > 0
        ? firstLines(leaders, since, count)
        : firstLines([count, named, single && guestAndState(single)], since)),
      outages: [...membershipOutages(inventory), ...brokenIn(gaps.problems)],
      gaps,
      gapsInHeadline: blind === undefined ? undefined : { ...NO_GAPS, hidden: coverage.hidden },
      notes: [
        ...(shown.notes ?? []),
        ...leftOutNotes(args, sorted(sort), inventory),
        ...(shows('mem', 'mem_used') ? hostMemoryNotes(guests) : []),
        ...(shows('status', 'disk_read', 'disk_written') ? unconfirmedNotes(guests) : []),
        ...(shows('mem') ? listedMemoryNotes(guests) : []),
      ],
      next:
        args.status === 'locked' && matches.length > 0
          ? [suggestCall('check_health', 'check=G01 shows which locks are stale')]
          : [...stuckGuestStep(stuckGuest), ...stepToAbsentNode(inventory, derive(matches, nodesOf))],
    };
  },
});

const MAX_NAMED = 3;

/** A ranking shows what it ranks, even if that column usually has to be asked for. */
function withSortColumn(fields: Fields, sort: Sort): Fields {
  const column = fields.table.columns[sort];
  if (!column?.extra) return fields;
  return { ...fields, table: { ...fields.table, columns: { ...fields.table.columns, [sort]: { kind: column.kind } } } };
}

interface TableChoice {
  readonly passthrough: boolean | undefined;
  readonly devices: 'guests' | 'disks' | 'nics';
  readonly storage: string | undefined;
  readonly sort: string | undefined;
}

/** Refuses arguments that the chosen table would ignore. */
function requireOneTable({ passthrough, devices, storage, sort = 'vmid' }: TableChoice): void {
  const refusal = (why: string, hint: string): ApiError => new ApiError('bad-argument', why, { hint });
  if (storage !== undefined && devices !== 'disks')
    throw refusal('storage= selects disks, not network cards.', 'Omit list= or storage=.');
  // The table of passthrough=true has the node's disks and cards, so it answers for any list=.
  if (passthrough === true && storage !== undefined)
    throw refusal('A passed-through device is on no storage.', 'Omit storage= or passthrough=.');
  if (sort === 'vmid') return;
  if (passthrough === true) throw refusal('passthrough=true lists guests by vmid.', 'Omit sort=.');
  if (sort === 'disk' && devices === 'disks') return;
  if (devices !== 'guests') throw refusal(`list=${devices} can't be sorted by ${sort}.`, 'Omit sort=.');
}

function findHaltedOrLocked(listed: readonly Listed[]): Guest | undefined {
  const guests = listed.map(({ guest }) => guest);
  return guests.find(({ status }) => HALTED.has(status)) ?? guests.find(({ lock }) => lock !== undefined);
}

function stuckGuestStep(stuckGuest: Guest | undefined): readonly Words[] {
  return stuckGuest === undefined
    ? []
    : [
        suggestCall(
          'get_guest',
          `vmid=${stuckGuest.vmid} shows why it is ${HALTED.has(stuckGuest.status) ? 'halted' : 'locked'}`,
        ),
      ];
}

async function listFileSystems(call: Call, guests: readonly Guest[], inventory: Inventory, coverage: Gaps) {
  const fileSystems = await readGuestFileSystems(call, guests, inventory);
  const rows = fileSystems.data.map(({ guest: { vmid, name, node }, ...system }) => ({ vmid, name, node, ...system }));
  const measuredGuestCount = new Set(rows.map(({ vmid }) => vmid)).size;
  const running = counted(guests.filter((g) => g.status === 'running').length, `${visiblePrefix(coverage)}running guest`);
  const warningPercent = thresholdOf(call.session.health.thresholds, 'guest-disk-warning');
  const nearlyFullCount = rows.filter(({ used }) => used * 100 >= warningPercent).length;
  const fullest = rows
    .toSorted((a, b) => b.used - a.used)
    .map((row) => `${row.mount} in ${labelInSentence(row)} at ${formatPercent(row.used)}`);
  const verdict =
    nearlyFullCount === 0
      ? `No file system that was read is nearly full. The fullest is ${fullest[0]}`
      : `${counted(nearlyFullCount, 'file system is', 'file systems are')} nearly full: ${inSentence(fullest.slice(0, nearlyFullCount), 'and', MAX_NAMED)}`;
  return {
    ...firstLines([measuredGuestCount > 0 && verdict, `File system usage is known for ${measuredGuestCount} of ${running}`]),
    essentialGaps: fileSystems,
    gapsInHeadline: { ...NO_GAPS, why: fileSystems.why },
    sections: {
      filesystems: {
        rows,
        key: ({ used, vmid, mount }: RowOf<typeof fileSystemColumns>): SortKey => [-(used ?? 0), vmid ?? 0, mount ?? ''],
      },
    },
    gaps: mergeGaps(coverage, fileSystems, staleInventoryGaps(inventory, new Set(guests.map(({ node }) => node)))),
  };
}

interface Filters {
  readonly node?: string | undefined;
  readonly guest_type?: string | undefined;
  readonly status?: string | undefined;
  readonly pool?: string | undefined;
  readonly tag?: string | undefined;
  readonly template?: boolean | undefined;
  readonly query?: string | undefined;
}

/**
 * Throws if a filter names an unknown node, pool or tag. Returning an empty list would suggest that it exists but has no guests.
 */
async function requireFilters(call: Call, filters: Filters, inventory: Inventory, coverage: Gaps): Promise<void> {
  const { node, pool, tag } = filters;
  const { guests } = inventory;
  if (node !== undefined) requireNode(inventory, node);
  if (pool !== undefined) await requirePool(call, pool, inventory);
  if (tag !== undefined && !guests.some((g) => hasTag(g, tag))) {
    const tags = guests.flatMap((g) => g.tags).sort(byText);
    throw noSuch('tag', tag, tags, mergeGaps(coverage, offlineGaps(inventory)));
  }
}

function resolveStatus(status: string, { guests }: Inventory): string {
  const validStatuses = [...STATUSES, ...guests.map((g) => g.status)];
  const resolved = resolveValue(status, validStatuses);
  if (resolved === undefined) throw noSuch('status', status, validStatuses);
  return resolved;
}

/** Returns notes about guests that might also match, but whose name or state is currently unknown. */
function leftOutNotes(filters: Filters, listed: readonly Listed[], inventory: Inventory): readonly string[] {
  const { status, query } = filters;
  const nameless = query === undefined ? undefined : namelessNote(inventory);
  const unknownGuests =
    status === undefined || status === 'unknown' ? [] : listed.filter(createFilter({ ...filters, status: 'unknown' }));
  return [
    ...(/[*?|^$[,]/.test(query ?? '') ? ['query= is literal text: a part of one name, vmid or tag, without wildcards.'] : []),
    ...(nameless === undefined ? [] : [nameless]),
    ...(unknownGuests.length === 0
      ? []
      : [`The state of ${counted(unknownGuests.length, 'more guest')} is currently unknown; use status=unknown to list them.`]),
  ];
}

function createFilter(filters: Filters): (listed: Listed) => boolean {
  const wanted = filters.query?.toLowerCase();
  return ({ guest, words }) =>
    (filters.node === undefined || guest.node === filters.node) &&
    (filters.guest_type === undefined || guest.type === filters.guest_type) &&
    (filters.status === undefined ||
      statusOf(guest) === filters.status ||
      (filters.status === 'locked' && guest.lock !== undefined) ||
      (HALTED.has(filters.status) && (HALTED.has(guest.status) || guest.lock === 'suspended'))) &&
    (filters.pool === undefined || isInPool(guest, filters.pool)) &&
    (filters.tag === undefined || hasTag(guest, filters.tag)) &&
    (filters.template === undefined || guest.template === filters.template) &&
    (wanted === undefined || words.includes(wanted));
}

/** @param allGuests the number of all guests, with its noun */
function countSentence(matches: readonly Listed[], allGuests: string, args: Filters): string {
  const filters = Object.keys(args).filter((key) => key !== 'sort');
  const states = matches.length === 0 ? '' : `: ${derive(matches, statesText)}`;
  if (filters.length === 0) return `Found ${allGuests}${states}`;
  const [be, match] = matches.length === 1 ? ['is', 'matches'] : ['are', 'match'];
  // Each of the other values of status= covers several states, or isn't an adjective.
  if (args.status !== 'running' && args.status !== 'stopped') return `${matches.length} of ${allGuests} ${match}${states}`;
  return `${matches.length} of ${allGuests} ${filters.length === 1 ? be : `${match} and ${be}`} ${args.status}`;
}

/** Summarises the guests' states, e.g. `17 running, 3 unknown (on pve3), 3 templates`. */
function statesText(matches: readonly Listed[]): string {
  const guests = matches.map(({ guest }) => guest);
  const unknown = guests.filter((g) => g.status === 'unknown' && !g.template);
  const nodes = [...new Set(unknown.map((g) => g.node))];
  const templates = guests.filter((g) => g.template).length;
  const byState = groupBy(guests.map(statusOf), (status) => (HALTED.has(status) ? 'halted' : status));
  return [
    ...(byState.has('running') || byState.has('unknown') ? [runningText(guests)] : []),
    ...(unknown.length === 0 || unknown.length === guests.length
      ? []
      : [`${unknown.length} unknown (on ${nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')})`]),
    ...[...byState].flatMap(([state, { length }]) =>
      ['running', 'unknown', 'template'].includes(state) ? [] : `${length} ${state}`,
    ),
    ...(templates === 0 ? [] : [counted(templates, 'template')]),
  ].join(', ');
}

function unconfirmedNotes(guests: readonly Guest[]): readonly string[] {
  const vmids = guests.filter(({ isGuessed, status }) => isGuessed && status === 'running').map(({ vmid }) => vmid);
  if (vmids.length === 0) return [];
  return [
    `QEMU gives no figures for ${shortList(vmids, 8)}, so "running" is unconfirmed, unless the VM boots without a virtual disk.`,
  ];
}

function nodesOf(matches: readonly Listed[]): ReadonlySet<string> {
  return new Set(matches.map(({ guest }) => guest.node));
}

/** Builds each guest's row and search text. This is slow with thousands of guests, so the result is cached per inventory. */
function listedGuests({ guests, readAt }: Inventory): readonly Listed[] {
  return guests.map((guest) => ({
    guest,
    row: inventoryRow(guest, readAt),
    words: [guest.name ?? '', guest.vmid, ...guest.tags].join('\n').toLowerCase(),
  }));
}

/** Proxmox VE ignores the case of tags. */
function hasTag({ tags }: Guest, wanted: string): boolean {
  return tags.some((tag) => tag.toLowerCase() === wanted.toLowerCase());
}
