/**
 * Works out how much a Ceph pool can still take. Ceph's own figure counts the weight of OSDs that are out, and can be twice too
 * high. An *OSD* is one of Ceph's disks. It gets data by its *weight*, unless it is *out*.
 *
 * Take a pool with 3 copies on 3 hosts, each with one OSD of 1000 GiB. They hold 400, 400 and 550 GiB, and may fill to 85%. Each
 * byte goes to all three, so the pool takes 300 GiB more, and then the third OSD is at the limit.
 *
 * A pool stores each object as several *pieces* (copies, or erasure-coded chunks). Its *rule* spreads them over *failure
 * domains*, such as hosts. Objects are placed in batches, called placement groups (PGs).
 */

import { greatest, least, sum } from 'd3-array';
import { byDomain, type CephMap, osdsUnder, ruleOf } from '../../pve/ceph-map/ceph-map.ts';
import type { CephOsd, CephPool } from '../../pve/ceph-map/parse-ceph.ts';

/** Ceph's default ratios. The API doesn't show a cluster's own. */
export const CEPH_NEAR_FULL_RATIO = 0.85;
export const CEPH_FULL_RATIO = 0.95;

/** By default, Ceph's balancer leaves an OSD with up to this many PGs of a pool too many. */
const MAX_EXTRA_PGS = 5;

export interface Room {
  /** In bytes of guests' data, before Ceph's redundancy. */
  readonly bytes: number;
  /** The OSD that reaches the limit first. */
  readonly osd: number;
}

/**
 * Returns how much can be written before the first OSD reaches the limit; undefined if the pool's rule or OSDs weren't read.
 *
 * @param limit the share to which an OSD may fill
 * @param spread `uneven` for a safe estimate: each OSD may then hold more of the pool than its weight says
 */
export function freeSpaceInPool(
  map: CephMap,
  pool: CephPool,
  limit: number,
  spread: 'even' | 'uneven' = 'even',
): Room | undefined {
  const osds = osdsUnder(map, pool)?.filter((osd) => osd.in !== false && weightOf([osd]) > 0);
  const { size: pieces, minSize = 0 } = pool;
  if (ruleOf(map, pool) === undefined || osds === undefined || pieces === undefined) return undefined;
  // An erasure-coded piece is 1/k of the object. The API doesn't show k, but it is at least 2, and min_size is k or k + 1.
  const pieceSize = pool.type === 'erasure' ? 1 / Math.max(2, minSize - 1) : 1;
  const domains = byDomain(map, pool, osds);
  const rooms: Room[] = [];
  for (const domain of domains) {
    const piecesInDomain = averagePiecesIn(domain, osds, domains.length, pieces);
    for (const osd of domain) {
      if (osd.size === undefined || osd.used === undefined) continue;
      // The share of the pool's objects that have a piece on this OSD.
      const evenShare = (piecesInDomain * weightOf([osd])) / weightOf(domain);
      const share = spread === 'even' ? evenShare : worstLikelyShare(evenShare, pool);
      const osdBytesPerGuestByte = pieceSize * share;
      const freeOnOsd = Math.max(0, limit * osd.size - osd.used);
      rooms.push({ osd: osd.id, bytes: Math.floor(freeOnOsd / osdBytesPerGuestByte) });
    }
  }
  return least(rooms, ({ bytes }) => bytes);
}

/** Returns how many of an object's pieces one failure domain gets, on average. */
function averagePiecesIn(domain: readonly CephOsd[], allOsds: readonly CephOsd[], domainCount: number, pieces: number): number {
  // There is no domain to spare, as with 3 copies on 3 hosts, so a domain's size doesn't matter.
  if (domainCount <= pieces) return Math.ceil(pieces / domainCount);
  // Otherwise it gets pieces by its weight, but never more than one of an object.
  return Math.min(1, (pieces * weightOf(domain)) / weightOf(allOsds));
}

/**
 * Returns the largest share of a pool's PGs that chance is likely to give an OSD: two standard deviations above its even share,
 * but at most `MAX_EXTRA_PGS` more. The API doesn't show where the PGs are, and with few of them, an OSD can get half as many
 * again.
 */
function worstLikelyShare(evenShare: number, { groups: pgCount }: CephPool): number {
  if (!pgCount || evenShare >= 1) return evenShare;
  const deviation = Math.sqrt(pgCount * evenShare * (1 - evenShare));
  return Math.min(1, evenShare + Math.min(2 * deviation, MAX_EXTRA_PGS) / pgCount);
}

function weightOf(osds: readonly CephOsd[]): number {
  return sum(osds, ({ weight = 0, reweight = 1 }) => weight * reweight);
}

/** An OSD whose data has only the other OSDs of its node to go to, and how full those would then be. */
export interface Takeover {
  readonly osd: CephOsd;
  readonly share: number;
}

/**
 * Finds the OSD whose failure would fill its node's other OSDs most. With as many copies as nodes, Ceph restores a lost copy on
 * the node that lost it. If that node has two equal OSDs that are 40% full, the one that is left ends up at 80%.
 */
export function tightestTakeover(map: CephMap): Takeover | undefined {
  const takeovers = (map.pools ?? []).flatMap((pool) => {
    const osds = osdsUnder(map, pool)?.filter((osd) => osd.in !== false && osd.size !== undefined) ?? [];
    const hosts = byDomain(map, pool, osds);
    // The pool doesn't spread by host, or has a host to spare, so the data needn't stay on its node.
    if (ruleOf(map, pool)?.domain !== 'host' || hosts.length > (pool.size ?? 0)) return [];
    return hosts.flatMap(takeoversOnHost);
  });
  return greatest(takeovers, ({ share }) => share);
}

/** For each OSD of one host, returns how full the others would be if they had to hold its data too. */
function takeoversOnHost(osds: readonly CephOsd[]): readonly Takeover[] {
  if (osds.length < 2) return [];
  const used = sum(osds, (osd) => osd.used);
  const size = sum(osds, (osd) => osd.size);
  return osds.map((osd) => ({ osd, share: used / (size - (osd.size ?? 0)) }));
}
