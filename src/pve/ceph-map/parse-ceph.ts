/** Parses the API's responses about Ceph: its status, pools, OSDs and daemons. "Groups" are placement groups (PGs). */

import { lineOf } from '../../answer/shown-text.ts';
import { compareNatural } from '../../answer/sort-key.ts';
import { boolOf, byText, commaList, intOf, listOf, numberOf, type Raw, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { oneLine } from '../../redact/plain-text.ts';
import { unique } from '../../util/collections/unique.ts';

/** A health check's summary is quoted in headlines and findings. */
const MAX_SUMMARY_CHARS = 200;

/** A problem that Ceph's own health check found. */
export interface CephCheck {
  /** For example, `OSD_DOWN` or `PG_DEGRADED`. */
  readonly check: string;
  /** For example, `HEALTH_WARN` or `HEALTH_ERR`. */
  readonly severity: string;
  readonly summary: string;
  readonly details: readonly string[];
  readonly muted: boolean;
}

/** State of the whole Ceph cluster. Sizes in bytes, rates per second. */
export type CephStatus = Readonly<ReturnType<typeof parseCephStatus>>;

export type CephPool = Readonly<ReturnType<typeof parseCephPools>[number]>;

/** A Ceph version and the daemons or nodes running it. `kind` is, for example, `node`, `mon`, `mgr`, `mds` or `osd`. */
export type CephVersion = Readonly<ReturnType<typeof parseCephVersions>[number]>;

export type CephOsd = Readonly<NonNullable<ReturnType<typeof parseOsd>>>;

export type CephOsdTree = Readonly<ReturnType<typeof parseCephOsds>>;

/** A monitor, manager or metadata server. */
export type CephDaemon = Readonly<ReturnType<typeof parseCephDaemons>[number]>;

export function parseCephStatus(data: unknown) {
  const response = rawOf(data);
  const health = rawOf(response['health']);
  const monmap = rawOf(response['monmap']);
  const mgrmap = rawOf(response['mgrmap']);
  const fsmap = rawOf(response['fsmap']);
  // Ceph releases before Octopus nest these values one level deeper.
  const outer = rawOf(response['osdmap']);
  const osdmap = outer['osdmap'] === undefined ? outer : rawOf(outer['osdmap']);
  const pgmap = rawOf(response['pgmap']);
  const quorumNames = commaList(response['quorum_names']);
  const mdsNamesInState = (state: string) =>
    rowsOf(fsmap['by_rank']).flatMap((row) => (row['status'] === state ? (textOf(row['name']) ?? []) : []));
  const standbys = intOf(fsmap['up:standby']);
  const fileSystemCount = unique(rowsOf(fsmap['by_rank']).map((row) => row['filesystem_id'])).length;
  return {
    /** For example, `HEALTH_OK`, `HEALTH_WARN` or `HEALTH_ERR`. */
    health: textOf(health['status']) ?? 'unknown',
    checks: [...laggyChecks(mdsNamesInState('up:active(laggy or crashed)')), ...parseChecks(health)],
    fsid: textOf(response['fsid']),
    monitors: unique([...rowsOf(monmap['mons']).flatMap((row) => textOf(row['name']) ?? []), ...quorumNames]).sort(
      compareNatural,
    ),
    /** For example, `10.0.0.1:6789/0`. */
    monitorAddresses: rowsOf(monmap['mons']).flatMap((row) => textOf(row['addr']) ?? []),
    inQuorum: [...quorumNames].sort(compareNatural),
    managerAvailable: boolOf(mgrmap['available']),
    activeManager: textOf(mgrmap['active_name']),
    standbyManagers: intOf(mgrmap['num_standbys']) ?? listLength(mgrmap['standbys']),
    /**
     * The number of CephFS metadata servers required. Undefined with several file systems: Ceph repeats the key for each, so only
     * the last one's value arrives.
     */
    mdsMax: fileSystemCount > 1 ? undefined : intOf(fsmap['max']),
    /** Includes hot standbys, which Ceph doesn't count, and lists under the rank that they follow. */
    mdsStandby: standbys === undefined ? undefined : standbys + mdsNamesInState('up:standby-replay').length,
    /** The names of the metadata servers that serve a file system. */
    mdsActive: mdsNamesInState('up:active'),
    osds: intOf(osdmap['num_osds']),
    osdsUp: intOf(osdmap['num_up_osds']),
    osdsIn: intOf(osdmap['num_in_osds']),
    groups: intOf(pgmap['num_pgs']),
    /** Placement groups by state, most frequent first. */
    groupStates: rowsOf(pgmap['pgs_by_state'])
      .flatMap((row) => {
        const state = textOf(row['state_name']);
        const count = intOf(row['count']);
        return state === undefined || count === undefined || count === 0 ? [] : [{ state: oneLine(state, 80), count }];
      })
      .sort((a, b) => b.count - a.count || byText(a.state, b.state)),
    used: numberOf(pgmap['bytes_used']),
    available: numberOf(pgmap['bytes_avail']),
    total: numberOf(pgmap['bytes_total']),
    objects: intOf(pgmap['num_objects']),
    /** Fraction of object replicas that are missing. */
    degraded: numberOf(pgmap['degraded_ratio']),
    misplaced: numberOf(pgmap['misplaced_ratio']),
    readRate: numberOf(pgmap['read_bytes_sec']),
    writeRate: numberOf(pgmap['write_bytes_sec']),
    readOps: numberOf(pgmap['read_op_per_sec']),
    writeOps: numberOf(pgmap['write_op_per_sec']),
    recoveryRate: numberOf(pgmap['recovering_bytes_per_sec']),
  };
}

/** Checks that Ceph rates as warnings, although guests hang, data is missing or recovery is stuck. */
const SEVERE_WARNINGS: ReadonlySet<string> = new Set([
  'PG_AVAILABILITY',
  'OBJECT_UNFOUND',
  'PG_BACKFILL_FULL',
  'POOL_FULL',
  'MDS_LAGGY',
]);

/** From 19.2.6 and 20.2.4 on, Ceph reports keys of its old cipher in six checks, two of them errors, while it works as before. */
export function isAboutOldKeys({ check }: Pick<CephCheck, 'check'>): boolean {
  return /^AUTH_INSECURE_(?:\w+_KEY_TYPE|KEYS_\w+|SERVICE_TICKETS)$/.test(check);
}

export function isSevereCephCheck({ check, severity }: CephCheck): boolean {
  if (isAboutOldKeys({ check })) return false;
  return severity === 'HEALTH_ERR' || SEVERE_WARNINGS.has(check);
}

/**
 * Makes up a health check for metadata servers that are laggy or have crashed. With no standby, a dead metadata server keeps
 * its rank, and none of Ceph's checks reports it. `MDS_LAGGY` is our own code.
 */
function laggyChecks(mdsNames: readonly string[]): readonly CephCheck[] {
  if (mdsNames.length === 0) return [];
  const daemons = mdsNames.map((name) => `mds.${name}`).join(', ');
  const summary = lineOf(`the MDS map marks ${daemons} as laggy or crashed, and no standby has taken over`);
  return [{ check: 'MDS_LAGGY', severity: 'HEALTH_WARN', summary, details: [], muted: false }];
}

function parseChecks(health: Raw): readonly CephCheck[] {
  const rank = (check: CephCheck): number => {
    if (check.muted) return 2;
    return isSevereCephCheck(check) ? 0 : 1;
  };
  return Object.entries(rawOf(health['checks']))
    .map(([check, value]) => {
      const row = rawOf(value);
      return {
        check: oneLine(check, 60),
        severity: textOf(row['severity']) ?? 'unknown',
        summary: lineOf(textOf(rawOf(row['summary'])['message']) ?? '', MAX_SUMMARY_CHARS),
        details: rowsOf(row['detail']).flatMap((detail) => {
          const message = textOf(detail['message']);
          return message === undefined ? [] : [lineOf(message)];
        }),
        muted: boolOf(row['muted']) ?? false,
      };
    })
    .sort((a, b) => rank(a) - rank(b) || byText(a.check, b.check));
}

export function parseCephPools(data: unknown) {
  return listOf(data, 'Ceph pools')
    .flatMap((row) => {
      const name = textOf(row['pool_name']) ?? textOf(row['name']);
      if (name === undefined) return [];
      const cephfs = rawOf(rawOf(row['application_metadata'])['cephfs']);
      return [
        {
          name: oneLine(name, 80),
          id: intOf(row['pool']),
          type: textOf(row['type']),
          /** Number of replicas, and the minimum required for I/O. */
          size: intOf(row['size']),
          minSize: intOf(row['min_size']),
          groups: intOf(row['pg_num']),
          /** The PG count recommended by the autoscaler. */
          wantedGroups: intOf(row['pg_num_final']),
          autoscale: textOf(row['pg_autoscale_mode']),
          used: numberOf(row['bytes_used']),
          /** Fraction of the pool's capacity. */
          usedShare: numberOf(row['percent_used']),
          rule: textOf(row['crush_rule_name']),
          applications: Object.keys(rawOf(row['application_metadata'])).sort(byText),
          /** The CephFS file system whose data or metadata it holds. */
          fileSystem: textOf(cephfs['data'] ?? cephfs['metadata']),
          isMetadata: 'metadata' in cephfs,
        },
      ];
    })
    .sort((a, b) => (b.usedShare ?? 0) - (a.usedShare ?? 0) || byText(a.name, b.name));
}

/** Returns the names of the active flags. */
export function parseCephFlags(data: unknown): readonly string[] {
  return listOf(data, 'Ceph flags')
    .flatMap((row) => (boolOf(row['value']) === true ? (textOf(row['name']) ?? []) : []))
    .sort(byText);
}

/** Groups daemons by type and version. */
export function parseCephVersions(data: unknown) {
  const byKindAndVersion = new Map<string, { kind: string; version: string; who: string[] }>();
  const add = (kind: string, version: string | undefined, who: string) => {
    if (version === undefined) return;
    const key = `${kind} ${version}`;
    const entry = byKindAndVersion.get(key) ?? { kind, version: oneLine(version, 40), who: [] };
    entry.who.push(oneLine(who, 60));
    byKindAndVersion.set(key, entry);
  };
  const response = rawOf(data);
  for (const kind of ['mon', 'mgr', 'mds', 'node']) {
    for (const [id, value] of Object.entries(rawOf(response[kind]))) {
      const row = rawOf(value);
      const version = textOf(row['ceph_version_short']) ?? textOf(rawOf(row['version'])['str']);
      add(kind, version, textOf(row['name']) ?? id.split('@')[0] ?? id);
    }
  }
  // OSDs are returned as an array, with no metadata for those that are down.
  for (const row of rowsOf(response['osd'])) {
    const id = intOf(row['id']);
    if (id !== undefined) add('osd', textOf(row['ceph_version_short']), `osd.${id}`);
  }
  return [...byKindAndVersion.values()]
    .map((entry) => ({ ...entry, who: entry.who.sort(compareNatural) }))
    .sort((a, b) => byText(a.kind, b.kind) || byText(b.version, a.version));
}

/** Flattens the tree returned by `/nodes/{node}/ceph/osd`. */
export function parseCephOsds(data: unknown) {
  const response = rawOf(data);
  const osds: CephOsd[] = [];
  collectOsds(response['root'], undefined, osds, 0);
  osds.sort((a, b) => a.id - b.id);
  return { osds, flags: commaList(response['flags']) };
}

const MAX_DEPTH = 12;

function collectOsds(value: unknown, host: string | undefined, into: CephOsd[], depth: number): void {
  const row = rawOf(value);
  const name = textOf(row['name']);
  const type = textOf(row['type']);
  if (type === 'osd' || (boolOf(row['leaf']) === true && /^osd\.\d+$/.test(name ?? ''))) {
    const osd = parseOsd(row, host);
    if (osd !== undefined) into.push(osd);
    return;
  }
  if (depth >= MAX_DEPTH) return;
  const hostOfChildren = type === 'host' ? name : host;
  for (const child of rowsOf(row['children'])) collectOsds(child, hostOfChildren, into, depth + 1);
}

function parseOsd(row: Raw, host: string | undefined) {
  const id = intOf(row['id']) ?? intOf(textOf(row['name'])?.replace(/^osd\./, ''));
  if (id === undefined) return undefined;
  const status = textOf(row['status']);
  // For an OSD without statistics, the API makes up a size of 1 KiB and no usage.
  const hasFigures = ![0, 1024].includes(numberOf(row['total_space']) ?? 0);
  const figure = (key: string) => (hasFigures ? numberOf(row[key]) : undefined);
  const percent = figure('percent_used');
  return {
    id,
    host: textOf(row['host']) ?? host,
    deviceClass: textOf(row['device_class']),
    up: status === undefined ? undefined : status === 'up',
    in: boolOf(row['in']),
    weight: numberOf(row['crush_weight']),
    /** The OSD's reweight value, from 0 to 1, which scales its share of the data. */
    reweight: numberOf(row['reweight']),
    groups: intOf(row['pgs']),
    size: figure('total_space'),
    used: figure('bytes_used'),
    usedShare: percent === undefined ? undefined : percent / 100,
    /** In milliseconds. */
    applyLatency: figure('apply_latency_ms'),
    commitLatency: figure('commit_latency_ms'),
    version: textOf(row['ceph_version_short']),
  };
}

function listLength(value: unknown): number | undefined {
  return Array.isArray(value) ? value.length : undefined;
}

export function parseCephDaemons(kind: 'mon' | 'mgr' | 'mds', data: unknown) {
  return listOf(data, 'Ceph daemons')
    .flatMap((row) => {
      const name = shortText(row['name']);
      if (name === undefined) return [];
      return [
        {
          kind,
          name,
          host: shortText(row['host']),
          address: shortText(row['addr']),
          /** For example, `running`, `active`, `standby` or `up:active`. */
          state: shortText(row['state']),
          /** Only for monitors. */
          inQuorum: kind === 'mon' ? boolOf(row['quorum']) : undefined,
          /** The file system that a metadata server serves. */
          fileSystem: shortText(row['fs_name']),
        },
      ];
    })
    .sort((a, b) => compareNatural(a.name, b.name));
}

export function shortText(value: unknown): string | undefined {
  const text = textOf(value);
  return text === undefined ? undefined : oneLine(text, 120);
}
