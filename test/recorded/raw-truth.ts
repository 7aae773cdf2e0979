import { loadRecordings, type QueryValues, type RecordedRole, type RecordingSet, rowsOf } from './recording-set.ts';

/**
 * Compares answers with values computed from the raw API data, without using any of the program's code. In every answer, guest,
 * node and storage rows must match the API, lists must be complete, and nothing hidden from the token may appear.
 */

type Row = Readonly<Record<string, unknown>>;

export interface Asked {
  readonly tool: string;
  readonly args: Row;
  readonly text: string;
  /** The full answer as structured data, with tables stored by column. */
  readonly viewData?: Row | undefined;
}

/** The mismatches between an answer and the raw data, and the number of values compared. */
export interface Comparison {
  readonly compared: number;
  readonly wrong: readonly string[];
}

export function compareWithRaw(role: RecordedRole, answers: readonly Asked[]): Comparison {
  const raw = rawOf(role);
  const wrong: string[] = [];
  let compared = 0;
  const compare = (where: string, row: Row, truth: Row): void => {
    for (const [column, expected] of Object.entries(truth)) {
      const shown = row[column];
      if (shown === undefined || shown === null) continue;
      compared += 1;
      if (JSON.stringify(shown) !== JSON.stringify(expected))
        wrong.push(`${where}: ${column} is ${JSON.stringify(shown)}, the API says ${JSON.stringify(expected)}`);
    }
  };
  for (const { tool, args, text, viewData = {} } of answers) {
    const where = `${role} ${tool} ${JSON.stringify(args)}`;
    for (const [section, row] of rowsIn(viewData, args)) {
      const guest = guestIn(row, raw.guests);
      if (guest !== undefined) compare(`${where} ${section} ${String(guest['vmid'])}`, row, guestTruth(guest, raw, section, row));
      if (tool === 'check_backup_coverage')
        compare(`${where} ${String(row['vmid'])}`, row, { backups: backupsOf(row['vmid'], raw) });
      const node = section === 'nodes' ? raw.nodes.find((n) => n['node'] === row['node']) : undefined;
      if (node !== undefined) compare(`${where} ${String(node['node'])}`, row, nodeTruth(node));
      if (section === 'storages') compare(`${where} ${String(row['storage'])}`, row, storageTruth(row, raw, args['node']));
    }
    for (const { path, params, section, column, key, keep } of listsIn(tool, args)) {
      const expected = rowsOf(raw.set.find(path, params));
      const shown = column in (tableIn(viewData, section) ?? {}) ? tableIn(viewData, section)?.[column] : undefined;
      if (expected === undefined || !Array.isArray(shown)) continue;
      const names = new Set(expected.filter((r) => keep?.(r) !== false).map((r) => String(r[key])));
      // The tool also finds backups that are missing from the API's content list, so compare only the volumes that the API lists.
      const rest = tool === 'list_storage_content' ? shown.map(String).filter((name) => names.has(name)) : shown.map(String);
      compare(where, { [column]: [...new Set(rest)].sort() }, { [column]: [...names].sort() });
    }
    for (const name of raw.hidden) if (text.includes(name)) wrong.push(`${where}: names ${name}, which the token can't see`);
    compared += raw.hidden.length;
  }
  return { compared, wrong };
}

/** Counts a guest's finished backups across all recorded storages. An auditor sees them only in the prune preview. */
function backupsOf(vmid: unknown, { set, storages }: Raw): number {
  const lists = storages.flatMap((s) => {
    const path = `/nodes/${String(s['node'])}/storage/${String(s['storage'])}`;
    return [set.find(`${path}/content`), set.find(`${path}/prunebackups`, { 'prune-backups': 'keep-all=1' })];
  });
  const found = lists
    .flatMap((list) => rowsOf(list) ?? [])
    .filter((r) => r['vmid'] === vmid && /:backup\//.test(String(r['volid'])));
  // Proxmox VE gives an unfinished snapshot a size of one byte.
  const unfinished = new Set(found.filter((r) => r['size'] === 1).map((r) => r['volid']));
  return new Set(found.map((r) => r['volid'])).size - unfinished.size;
}

interface Raw {
  readonly set: RecordingSet;
  readonly guests: readonly Row[];
  readonly nodes: readonly Row[];
  readonly storages: readonly Row[];
  /** The storages that each node reports. */
  readonly free: ReadonlyMap<unknown, readonly Row[]>;
  /** Names of guests that this token can't see. */
  readonly hidden: readonly string[];
}

function rawOf(role: RecordedRole): Raw {
  const set = loadRecordings(role);
  const rows = resourcesOf(set);
  const nodes = rows.filter((r) => r['type'] === 'node');
  const seen = new Set(rows.map((r) => r['name']));
  const all = resourcesOf(loadRecordings(['full', 'readonly', 'noacl'].includes(role) ? 'full' : 'admin'));
  return {
    set,
    guests: rows.filter((r) => r['vmid'] !== undefined),
    nodes,
    storages: rows.filter((r) => r['type'] === 'storage'),
    free: new Map(nodes.map((n) => [n['node'], rowsOf(set.find(`/nodes/${String(n['node'])}/storage`)) ?? []])),
    hidden: all.flatMap((r) =>
      r['vmid'] === undefined || seen.has(r['name']) ? [] : (String(r['name'] ?? '').match(/^\S{5,}$/) ?? []),
    ),
  };
}

function resourcesOf(set: RecordingSet): readonly Row[] {
  return rowsOf(set.find('/cluster/resources')) ?? [];
}

function tableIn(viewData: Row, section: string): Row | undefined {
  const value = viewData[section];
  return typeof value === 'object' && value !== null ? (value as Row) : undefined;
}

/** Yields every table row and record, along with its section name. */
function* rowsIn(viewData: Row, args: Row): Generator<readonly [string, Row]> {
  for (const section of Object.keys(viewData)) {
    const columns = Object.entries(tableIn(viewData, section) ?? {});
    const length = Math.max(0, ...columns.map(([, cells]) => (Array.isArray(cells) ? cells.length : 0)));
    if (columns.some(([, cells]) => !Array.isArray(cells) || cells.length !== length))
      yield [section, { ...args, ...tableIn(viewData, section) }];
    else
      for (let i = 0; i < length; i += 1)
        yield [section, Object.fromEntries(columns.map(([name, cells]) => [name, Array.isArray(cells) ? cells[i] : undefined]))];
  }
}

function guestIn(row: Row, guests: readonly Row[]): Row | undefined {
  const vmid = row['kind'] === 'guest' ? row['id'] : row['vmid'];
  return vmid === undefined ? undefined : guests.find((g) => String(g['vmid']) === String(vmid));
}

const percent = (part: unknown, whole: unknown): number | undefined =>
  typeof part === 'number' && typeof whole === 'number' && whole > 0 ? Math.round((part / whole) * 1_000) / 10 : undefined;

/** Sections to skip, because their node, state or size columns don't describe the guest. */
const ABOUT_OTHERS = new Set(['tasks', 'events', 'volumes', 'orphans', 'config', 'disks', 'filesystems', 'running', 'failures']);

/** Returns the expected values for a guest's row in `section`. Volatile values, such as CPU usage, are checked only in `guests`. */
function guestTruth(g: Row, { nodes }: Raw, section: string, row: Row): Row {
  const name = g['name'];
  if (section === 'snapshots') return { guest: name };
  if (ABOUT_OTHERS.has(section)) return { name, guest: name };
  const online = nodes.some((n) => n['node'] === g['node'] && n['status'] === 'online');
  // A single-guest answer has a separate `template` field; lists show "template" as the status.
  const isInList = section !== 'subject' && row['template'] !== true;
  const moving = { mem_pct: percent(g['mem'], g['maxmem']), cpu_pct: percent(g['cpu'], 1), uptime_s: g['uptime'] };
  return {
    name,
    guest: name,
    node: g['node'],
    status: Number(g['template'] ?? 0) === 1 && isInList ? 'template' : online ? g['status'] : 'unknown',
    pool: g['pool'],
    tags: String(g['tags'] ?? '')
      .split(';')
      .filter((tag) => tag !== '')
      .sort(),
    lock: g['lock'],
    memory_bytes: g['maxmem'],
    boot_disk_bytes: g['maxdisk'],
    // Compare `cpus` with `maxcpu` only in guest lists. Answers about a single guest show the configured CPUs and the CPU limit
    // separately.
    ...(section === 'guests' ? { ...moving, cpus: g['maxcpu'] } : {}),
  };
}

function nodeTruth(n: Row): Row {
  return {
    status: n['status'],
    cpu_pct: percent(n['cpu'], 1),
    mem_pct: percent(n['mem'], n['maxmem']),
    memory_bytes: n['maxmem'],
    root_pct: percent(n['disk'], n['maxdisk']),
    uptime_s: n['uptime'],
  };
}

/**
 * Computes the expected values for a storage row from the raw API data.
 *
 * @param asked the node specified in the call
 */
function storageTruth(row: Row, { storages, free, nodes }: Raw, asked: unknown): Row {
  const isUp = (name: unknown): boolean => nodes.some((n) => n['node'] === name && n['status'] === 'online');
  const named: unknown[] = isUp(asked) ? [asked] : [row['nodes'] ?? row['node'] ?? 'shared'].flat();
  const here = storages.filter((s) => s['storage'] === row['storage'] && (named[0] === 'shared' || named.includes(s['node'])));
  if (here.length === 0) return {};
  const good = here.filter((s) => s['status'] === 'available');
  const online = here.some((s) => isUp(s['node']));
  const [best] = good;
  const avail = good.flatMap((s) => free.get(s['node'])?.find((f) => f['storage'] === s['storage'])?.['avail'] ?? []);
  return {
    state: best !== undefined ? 'available' : online ? 'inactive' : 'unknown',
    total_bytes: best?.['maxdisk'],
    used_pct: percent(best?.['disk'], best?.['maxdisk']),
    // Each node measures a shared storage at a different moment, so accept the value from any node.
    free_bytes: avail.find((bytes) => bytes === row['free_bytes']) ?? avail[0],
  };
}

/** An answer column that must exactly match a list returned by the API. */
interface List {
  readonly path: string;
  readonly params?: QueryValues;
  readonly section: string;
  readonly column: string;
  readonly key: string;
  readonly keep?: (row: Row) => boolean;
}

const WHOLE: Readonly<Record<string, readonly List[]>> = {
  list_guests: [
    { path: '/cluster/resources', section: 'guests', column: 'vmid', key: 'vmid', keep: (r) => r['vmid'] !== undefined },
  ],
  list_nodes: [{ path: '/nodes', section: 'nodes', column: 'node', key: 'node' }],
  list_storage: [{ path: '/storage', section: 'storages', column: 'storage', key: 'storage' }],
  list_pools: [{ path: '/pools', section: 'pools', column: 'pool', key: 'poolid' }],
  list_backup_jobs: [{ path: '/cluster/backup', section: 'jobs', column: 'id', key: 'id' }],
  list_replication: [{ path: '/cluster/replication', section: 'jobs', column: 'job', key: 'id' }],
  get_ha_status: [
    { path: '/cluster/ha/status/current', section: 'resources', column: 'sid', key: 'sid', keep: (r) => r['type'] === 'service' },
    { path: '/cluster/ha/rules', section: 'rules', column: 'rule', key: 'rule' },
  ],
  get_sdn: [
    { path: '/cluster/sdn/zones', section: 'zones', column: 'zone', key: 'zone' },
    { path: '/cluster/sdn/vnets', section: 'vnets', column: 'vnet', key: 'vnet' },
    { path: '/cluster/sdn/ipams', section: 'ipams', column: 'ipam', key: 'ipam' },
  ],
  get_firewall_rules: [{ path: '/cluster/firewall/aliases', section: 'aliases', column: 'name', key: 'name' }],
  get_cluster_config: [{ path: '/access/domains', section: 'realms', column: 'realm', key: 'realm' }],
};

function listsIn(tool: string, args: Row): readonly List[] {
  if (Object.keys(args).length === 0) return WHOLE[tool] ?? [];
  if (tool === 'list_snapshots')
    return ['qemu', 'lxc'].map((type) => ({
      path: `/nodes/pve1/${type}/${String(args['vmid'])}/snapshot`,
      section: 'snapshots',
      column: 'name',
      key: 'name',
      keep: (r) => r['name'] !== 'current',
    }));
  if (tool === 'list_node_network')
    return [{ path: `/nodes/${String(args['node'])}/network`, section: 'interfaces', column: 'iface', key: 'iface' }];
  if (tool === 'list_storage_content')
    return [
      {
        path: `/nodes/pve1/storage/${String(args['storage'])}/content`,
        section: 'volumes',
        column: 'volid',
        key: 'volid',
        // Non-ASCII names aren't compared, because the API double-encodes them and the program repairs them.
        keep: (r) => /^[ -~]*$/.test(String(r['volid'])),
      },
    ];
  return [];
}
