/** What is wrong with an OSD, for a cell and as a sentence. */

import { sum } from 'd3-array';
import { counted, inSentence } from '../../answer/units.ts';
import { CEPH_FULL_RATIO, CEPH_NEAR_FULL_RATIO } from '../../models/storage/ceph-room.ts';
import type { CephOsd } from '../../pve/ceph-map/parse-ceph.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_NAMES = 3;

export function osdProblem({ up, in: isIn, usedShare = 0 }: CephOsd): string | undefined {
  const problems: string[] = [];
  if (up === false) problems.push(isIn === false ? 'down and out' : 'down');
  else if (isIn === false) problems.push('out');
  if (usedShare >= CEPH_FULL_RATIO) problems.push('full');
  else if (usedShare >= CEPH_NEAR_FULL_RATIO) problems.push('near full');
  return problems.join(', ') || undefined;
}

/** One sentence for each problem, without its full stop: `osd.1 on pve1 is out, but still holds 24 PGs`. */
export function describeOsds(osds: readonly CephOsd[]): readonly string[] {
  return [...groupBy(osds, osdProblem)].flatMap(([problem, group]) => {
    if (problem === undefined) return [];
    const names = group.map(({ id }) => `osd.${id}`);
    const hosts = unique(group.flatMap(({ host }) => host ?? []));
    const where = hosts.length === 0 ? '' : ` on ${inSentence(hosts, 'and', MAX_NAMES)}`;
    const [is, holds] = group.length === 1 ? ['is', 'holds'] : ['are', 'hold'];
    const remainingPgs = sum(group, (osd) => (osd.in === false ? (osd.groups ?? 0) : 0));
    const pgClause = remainingPgs === 0 ? '' : `, but still ${holds} ${counted(remainingPgs, 'PG')}`;
    return `${inSentence(names, 'and', MAX_NAMES)}${where} ${is} ${problem}${pgClause}`;
  });
}
