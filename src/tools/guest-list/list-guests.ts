import { z } from 'zod';
import { inOrder } from '../../answer/page.ts';
import { bytes, int, percent, type RowOf, type SortKey, table, text } from '../../answer/spec.ts';
import { counted, formatPercent, shortList } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { byText } from '../../api/lenient.ts';
import { brokenIn } from '../../api/outage.ts';
import { type Gaps, mergeGaps, visiblePrefix } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Call } from '../../pve/api/call.ts';
import { listedMemoryNotes, memoryShare, showsHostMemory } from '../../pve/guests/guest-memory.ts';
import { readGuestFileSystems } from '../../pve/guests/read-guest-file-systems.ts';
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
  reportGaps,
} from '../../pve/inventory/read-inventory.ts';
import { namelessNote, requireNode } from '../../pve/inventory/resolve.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { resolveValue } from '../../toolkit/synonyms.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { see, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { guestType, node, query, storage } from '../common/params.ts';
import { passthroughAnswer, passthroughTable } from '../guests/passthrough.ts';
import { listDisks, listNics, nicTable } from './device-lists.ts';
import { diskTable, totalsTable } from './disk-rows.ts';
import { resolveFields } from './fields.ts';
import { GUEST_FIELDS, guestRows, guestTable } from './guest-table.ts';

/** Accepted values for the `status` filter. A guest can be `locked` in addition to having any other status. */
const STATUSES = ['running', 'stopped', 'paused', 'suspended', 'prelaunch', 'unknown', 'template', 'locked'];

const SORTS = ['vmid', 'name', 'cpu', 'mem', 'uptime'] as const;

const fileSystemColumns = { vmid: int(), name: text(), node: text(), mount: text(), used: percent(), free: bytes() };

export const listGuests = defineTool({
  name: 'list_guests',
  title: 'VMs and containers',
  toolset: 'guests',
  description:
    'List of all virtual machines (VMs) and containers (LXC): running, stopped or locked, their CPU and RAM usage, uptime, node, tags and, in fields=, IP, OS or any setting. sort=disk shows how full their file systems are.',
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
    sort: z.enum([...SORTS, 'disk']).optional(),
    passthrough: z.boolean().describe('With host devices or folders').optional(),
    list: z
      .enum(['guests', 'disks', 'nics'])
      .describe(
        'A row per disk (size, backup, format, cache, shared; totals by storage; sort=disk: largest first) or network card',
      )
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
        .filter(filterOf(args))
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
    if (args.sort === 'disk') return fullestFirst(call, wanted(), inventory, coverage);
    const sort = args.sort ?? 'vmid';
    const listed = derive(derive(inventory, listedGuests), IN_ORDER[sort]);
    const found = Object.keys(args).every((key) => key === 'sort') ? listed : listed.filter(filterOf(args));
    const all = inventory.guests.length;
    const matching = found.length === all ? '' : `${found.length} of `;
    const fields = resolveFields(GUEST_FIELDS, page.fields);
    const showsMemory = fields.names.length === 0 || fields.names.includes('mem');
    const showsUsage = showsMemory || fields.names.includes('status');
    const showsState = fields.names.length === 0 || fields.names.some((name) => name === 'lock' || name === 'status');
    const shown = await guestRows(call, inventory, found, { key: KEYS[sort], fields }, page);
    const gaps = mergeGaps(coverage, members, shown.gaps, reportGaps(inventory, derive(found, nodesOf)));
    return {
      ...shown,
      broken: [...membershipOutages(inventory), ...brokenIn(gaps.problems)],
      headline: `${matching}${counted(all, `${visiblePrefix(coverage)}guest`)}${found.length === 0 ? '' : `: ${derive(found, statesText)}`}`,
      gaps,
      notes: [
        ...(shown.notes ?? []),
        ...leftOutNotes(args, listed, inventory),
        ...(showsUsage ? derive(found, memoryNotes) : []),
        ...(showsMemory ? listedMemoryNotes(found.map(({ guest }) => guest)) : []),
      ],
      next:
        args.status === 'locked' && found.length > 0
          ? [see('check_health', 'check=G01 shows which locks are stale')]
          : [...(showsState ? derive(found, stepToOddGuest) : []), ...stepToAbsentNode(inventory, derive(found, nodesOf))],
    };
  },
});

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

function stepToOddGuest(listed: readonly { readonly row: Pick<Guest, 'vmid' | 'status' | 'lock'> }[]): readonly Words[] {
  const { row: odd } = listed.find(({ row }) => HALTED.has(row.status)) ?? listed.find(({ row }) => row.lock !== undefined) ?? {};
  return odd === undefined
    ? []
    : [see('get_guest', `vmid=${odd.vmid} shows why it is ${HALTED.has(odd.status) ? 'halted' : 'locked'}`)];
}

async function fullestFirst(call: Call, guests: readonly Guest[], inventory: Inventory, coverage: Gaps) {
  const inside = await readGuestFileSystems(call, guests, inventory);
  const rows = inside.data.map(({ guest: { vmid, name, node }, ...system }) => ({ vmid, name, node, ...system }));
  const seen = new Set(rows.map(({ vmid }) => vmid)).size;
  const running = counted(guests.filter((g) => g.status === 'running').length, `${visiblePrefix(coverage)}running guest`);
  const limit = thresholdOf(call.session.health.thresholds, 'guest-disk-warning');
  const full = rows
    .filter(({ used }) => used * 100 >= limit)
    .sort((a, b) => b.used - a.used)
    .map(({ vmid, mount, used }) => `${mount} in ${vmid} (${formatPercent(used)})`);
  return {
    headline: `File system usage for ${seen} of ${running}${full.length === 0 ? '' : `; nearly full: ${shortList(full, 3)}`}`,
    sections: {
      filesystems: {
        rows,
        key: ({ used, vmid, mount }: RowOf<typeof fileSystemColumns>): SortKey => [-(used ?? 0), vmid ?? 0, mount ?? ''],
      },
    },
    gaps: mergeGaps(coverage, inside, reportGaps(inventory, new Set(guests.map(({ node }) => node)))),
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
  const known = [...STATUSES, ...guests.map((g) => g.status)];
  const meant = resolveValue(status, known);
  if (meant === undefined) throw noSuch('status', status, known);
  return meant;
}

/** Returns notes about guests that might also match, but whose name or state is currently unknown. */
function leftOutNotes(filters: Filters, listed: readonly Listed[], inventory: Inventory): readonly string[] {
  const { status, query } = filters;
  const nameless = query === undefined ? undefined : namelessNote(inventory);
  const others = status === undefined || status === 'unknown' ? [] : listed.filter(filterOf({ ...filters, status: 'unknown' }));
  return [
    ...(/[*?|^$[,]/.test(query ?? '') ? ['query= is literal text: a part of one name, vmid or tag, without wildcards.'] : []),
    ...(nameless === undefined ? [] : [nameless]),
    ...(others.length === 0
      ? []
      : [`The state of ${counted(others.length, 'more guest')} is currently unknown; use status=unknown to list them.`]),
  ];
}

function filterOf(filters: Filters): (listed: Listed) => boolean {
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

/** Summarises the guests' states, e.g. `17 running, 3 unknown (on pve3), 3 templates`. */
function statesText(found: readonly Listed[]): string {
  const guests = found.map(({ guest }) => guest);
  const unknown = guests.filter((g) => g.status === 'unknown' && !g.template);
  const nodes = [...new Set(unknown.map((g) => g.node))];
  const templates = guests.filter((g) => g.template).length;
  return [
    runningText(guests),
    ...(unknown.length === 0 || unknown.length === guests.length
      ? []
      : [`${unknown.length} unknown (on ${nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')})`]),
    ...(templates === 0 ? [] : [counted(templates, 'template')]),
  ].join(', ');
}

function memoryNotes(found: readonly Listed[]): readonly string[] {
  const byHost = found.map(({ guest }) => guest).filter(showsHostMemory);
  const groups = groupBy(byHost, ({ isGuessed }) =>
    isGuessed
      ? 'pvestatd has no figures from QEMU, so "running" is unconfirmed too, unless it boots without a virtual disk'
      : 'no balloon driver reports from inside',
  );
  return [...groups].map(([why, guests]) => {
    const vmids = guests.map(({ vmid }) => vmid);
    return `For ${shortList(vmids, 8)}, mem is what the VM takes on the host, cache included: ${why}.`;
  });
}

function nodesOf(found: readonly Listed[]): ReadonlySet<string> {
  return new Set(found.map(({ guest }) => guest.node));
}

/**
 * Start times are rounded to the minute to keep them stable between reads, since nodes only report uptimes about every ten seconds.
 */
const STEADY_S = 60;

type Row = ReturnType<typeof toRow>;

interface Listed {
  readonly guest: Guest;
  readonly row: Row;
  /** The lower-case search text for this guest, with one field per line. */
  readonly words: string;
}

/** Builds each guest's row and search text. This is slow with thousands of guests, so the result is cached per inventory. */
function listedGuests({ guests, readAt }: Inventory): readonly Listed[] {
  return guests.map((guest) => ({
    guest,
    row: toRow(guest, readAt),
    words: [guest.name ?? '', guest.vmid, ...guest.tags].join('\n').toLowerCase(),
  }));
}

function toRow(g: Guest, readAt: number) {
  return {
    // Spread `g` last: in Node 20, adding properties after a spread is 20 times slower.
    cpus: g.maxCpu,
    memory: g.maxMem,
    boot_disk: g.maxDisk === 0 ? undefined : g.maxDisk,
    started: g.uptime === undefined ? undefined : Math.round((readAt - g.uptime) / STEADY_S),
    ha: g.haState,
    mem_from_host: showsHostMemory(g),
    ...g,
    mem: memoryShare(g),
    tags: nonEmpty(g.tags),
    status: statusOf(g),
    template: g.template ? 'template' : undefined,
  };
}

/** Sort keys: names ascending, CPU, memory and uptime descending, guests without a value last. The vmid breaks ties. */
const KEYS = {
  vmid: (row) => [row.vmid],
  name: (row) => [row.name ?? '\uffff', row.vmid],
  cpu: (row) => [-(row.cpu ?? -1), row.vmid],
  mem: (row) => [-(row.mem ?? -1), row.vmid],
  // Sort by start time, which unlike uptime doesn't change between page requests.
  uptime: (row) => [row.started ?? Number.MAX_SAFE_INTEGER, row.vmid],
} satisfies Record<(typeof SORTS)[number], (row: Row) => SortKey>;

/** Each sort order has its own function, because the session uses the function as the cache key for the sorted list. */
const IN_ORDER = {
  vmid: (all) => inOrder(all, ({ row }) => KEYS.vmid(row)),
  name: (all) => inOrder(all, ({ row }) => KEYS.name(row)),
  cpu: (all) => inOrder(all, ({ row }) => KEYS.cpu(row)),
  mem: (all) => inOrder(all, ({ row }) => KEYS.mem(row)),
  uptime: (all) => inOrder(all, ({ row }) => KEYS.uptime(row)),
} satisfies Record<(typeof SORTS)[number], (all: readonly Listed[]) => readonly Listed[]>;

/** Proxmox VE ignores the case of tags. */
function hasTag({ tags }: Guest, wanted: string): boolean {
  return tags.some((tag) => tag.toLowerCase() === wanted.toLowerCase());
}
