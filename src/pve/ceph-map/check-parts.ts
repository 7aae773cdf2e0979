/**
 * Works out which parts of Ceph (pools, file systems and daemons) one of Ceph's own health checks is about. It parses the
 * check's text and not its code, so unknown checks work too. A PG is a placement group: a slice of a pool.
 */

import { groupBy } from '../../util/collections/group-by.ts';
import { type CephMap, type CephPlace, isOnPool, mayBeSame, mayUseOsd } from './ceph-map.ts';
import type { CephCheck, CephPool } from './parse-ceph.ts';

export interface CephPart {
  /** `pool`, `fs`, or a daemon's: `osd`, `mon`, `mgr`, `mds`. */
  readonly kind: string;
  /** For example `vmpool`, or `3` for osd.3. */
  readonly name: string;
}

export interface CheckedPart extends CephPart {
  /** The check's detail lines about this part. */
  readonly lines: readonly string[];
}

export interface CheckParts {
  /** The parts that the check's detail lines are about. */
  readonly parts: readonly CheckedPart[];
  /** True if Ceph has left details out, or a PG's pool is unknown. Any other part may then be affected too. */
  readonly isCut: boolean;
}

/** Ceph lists at most this many detail lines for a check (the default of `mon_health_max_detail`). */
const MAX_DETAILS = 50;
const TRUNCATION_NOTICE = /left out for brevity|more pgs|\.\.\.|^Truncated/;
/** Captures the pool's number in `pg 1.2f`. */
const PG = /\bpg (\d+)\.[\da-f]+/;
const DAEMON = /\b(osd|mon|mgr|mds)\.([\w-]+)/g;

export function affectedCephParts({ summary, details }: CephCheck, pools: readonly CephPool[] = []): CheckParts {
  const attributedLines = details.flatMap((line) => {
    const part = findPartInLine(line, pools);
    return part === undefined ? [] : [{ ...part, line }];
  });
  const byPart = [...groupBy(attributedLines, ({ kind, name }) => `${kind} ${name}`).values()];
  return {
    parts: byPart.map((group) => ({ kind: group[0].kind, name: group[0].name, lines: group.map(({ line }) => line) })),
    isCut: mayAffectOtherParts(summary, details, pools),
  };
}

function mayAffectOtherParts(summary: string, details: readonly string[], pools: readonly CephPool[]): boolean {
  const pgLines = details.filter((line) => PG.test(line));
  // A summary counts the PGs, as in `12 pgs inactive`, and each should have a detail line.
  const countsInSummary = [...summary.matchAll(/(\d+) pgs?\b/g)].map(([, count]) => Number(count));
  const lacksPgLines = pgLines.length >= MAX_DETAILS || countsInSummary.some((count) => count > pgLines.length);
  const hasUnknownPool = pgLines.some((line) => findPartInLine(line, pools) === undefined);
  return lacksPgLines || hasUnknownPool || [summary, ...details].some((line) => TRUNCATION_NOTICE.test(line));
}

function findPartInLine(line: string, pools: readonly CephPool[]): CephPart | undefined {
  const [, kind, daemon] = /^(osd|mon|mgr|mds)\.([\w-]+)/.exec(line) ?? [];
  if (kind !== undefined && daemon !== undefined) return { kind, name: daemon };
  const fileSystem = /^fs (\S+) /.exec(line)?.[1];
  if (fileSystem !== undefined) return { kind: 'fs', name: fileSystem };
  const pool = findPoolName(line, pools);
  return pool === undefined ? undefined : { kind: 'pool', name: pool };
}

/** Returns the pool that a line names, or that holds the PG that it names. */
function findPoolName(line: string, pools: readonly CephPool[]): string | undefined {
  const poolId = PG.exec(line)?.[1];
  if (poolId !== undefined) return pools.find(({ id }) => id === Number(poolId))?.name;
  const quoted = /\bpool '([^']+)'/.exec(line)?.[1];
  const unquoted = /\b[Pp]ool (\S+)/.exec(line)?.[1];
  // An unquoted word after "pool" counts only if a pool has that name.
  return quoted ?? pools.find(({ name }) => name === unquoted)?.name;
}

/** The PGs of lines such as `pg 1.12 is active+clean+inconsistent, acting [5,3,0]`. */
export function parsePgLines(lines: readonly string[]) {
  return lines.flatMap((line) => {
    const [, id, state, primary] = /^pg (\d+\.[\da-f]+) .*?([a-z_+]+), (?:last )?acting \[(\d*)/.exec(line) ?? [];
    return id === undefined || state === undefined ? [] : [{ id, pool: Number.parseInt(id, 10), state, primary }];
  });
}

/** Whether a detail line mentions a quota in brackets, as in `pool 'a' has 9 GiB (max 10 GiB)`. */
export function isAboutQuota({ lines }: Pick<CheckedPart, 'lines'>): boolean {
  return lines.some((line) => /\((?:.*quota|max )/.test(line));
}

/** The daemons that a check names anywhere, as in `daemons [osd.0,osd.4] have slow ops`. */
export function daemonsIn({ summary, details }: CephCheck): readonly CephPart[] {
  const matches = [...[summary, ...details].join('\n').matchAll(DAEMON)];
  return [...new Map(matches.map(([fullName, kind = '', name = '']) => [fullName, { kind, name }])).values()];
}

/** Whether a pool may depend on a part. Every pool depends on the monitors and managers. */
export function poolMayDependOn(map: CephMap, pool: CephPool, { kind, name }: CephPart): boolean {
  if (kind === 'pool') return pool.name === name;
  return kind !== 'osd' || mayUseOsd(map, pool, Number(name));
}

/**
 * Whether a storage may depend on a part. `place` holds the pools or the file system that the storage's definition names. If
 * its pools weren't read, the answer is yes unless `place` alone rules it out.
 */
export function storageMayDependOn(map: CephMap, place: CephPlace, part: CephPart): boolean {
  const { kind, name } = part;
  if (kind === 'mds') return place.kind === 'cephfs';
  if (kind === 'fs') return place.kind === 'cephfs' && mayBeSame(place.fileSystem, name);
  if (kind === 'pool' && place.kind === 'rbd') return name === place.pool || name === place.dataPool;
  const storagePools = (map.pools ?? []).filter((pool) => isOnPool(place, pool));
  return storagePools.length === 0 || storagePools.some((pool) => poolMayDependOn(map, pool, part));
}
