/** What is wrong with an OSD, for a cell and as a sentence. */

import { counted, inSentence } from '../../answer/units.ts';
import { FULL, NEAR_FULL } from '../../models/storage/ceph-room.ts';
import type { CephOsd } from '../../pve/ceph-map/parse-ceph.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_NAMES = 3;

export function problemOf({ up, in: isIn, usedShare = 0 }: CephOsd): string | undefined {
  const found: string[] = [];
  if (up === false) found.push(isIn === false ? 'down and out' : 'down');
  else if (isIn === false) found.push('out');
  if (usedShare >= FULL) found.push('full');
  else if (usedShare >= NEAR_FULL) found.push('near full');
  return found.join(', ') || undefined;
}

/** One sentence for each problem, without its full stop: `osd.1 on pve1 is out, but still holds 24 PGs`. */
export function describeOsds(osds: readonly CephOsd[]): readonly string[] {
  return [...groupBy(osds, problemOf)].flatMap(([problem, same]) => {
    if (problem === undefined) return [];
    const names = same.map(({ id }) => `osd.${id}`);
    const hosts = unique(same.flatMap(({ host }) => host ?? []));
    const where = hosts.length === 0 ? '' : ` on ${inSentence(hosts, 'and', MAX_NAMES)}`;
    const [is, holds] = same.length === 1 ? ['is', 'holds'] : ['are', 'hold'];
    const left = same.reduce((sum, osd) => sum + (osd.in === false ? (osd.groups ?? 0) : 0), 0);
    const data = left === 0 ? '' : `, but still ${holds} ${counted(left, 'PG')}`;
    return `${inSentence(names, 'and', MAX_NAMES)}${where} ${is} ${problem}${data}`;
  });
}
