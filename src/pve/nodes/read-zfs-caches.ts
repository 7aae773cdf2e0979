import { shortList } from '../../answer/units.ts';
import { eachNode } from '../../api/fan-out.ts';
import { listOf, numberOf, timeOf } from '../../api/lenient.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { complete, type Reading, withGaps } from '../../api/reading.ts';
import { atLeast } from '../../api/release.ts';
import type { Call } from '../api/call.ts';

/** The size of each node's ZFS cache in bytes. A node is absent if the size is unknown, as it always is before 9.0. */
export type ZfsCaches = ReadonlyMap<string, number>;

/**
 * Reads the size of the ZFS cache, with one request per node from 9.0 on.
 *
 * Source: GET /nodes/{node}/rrddata?timeframe=hour (Sys.Audit on /nodes/{node}).
 */
export async function readZfsCaches(call: Call, nodes: readonly string[]): Promise<Reading<ZfsCaches>> {
  if (nodes.length === 0 || !atLeast(await call.release(), '9.0')) return complete(new Map());
  const perNode = await eachNode(call, nodes, async (_, node) =>
    latestCacheSize((await call.get('/nodes/{node}/rrddata', { node }, { timeframe: 'hour', cf: 'AVERAGE' })).data),
  );
  const caches = new Map(perNode.results.flatMap(({ item, data }) => (data === undefined ? [] : [[item, data] as const])));
  return withGaps(
    caches,
    perNode.gaps,
    unreadGaps(perNode.left.length > 0, `the ZFS cache of ${shortList(perNode.left)} was not read in time`),
  );
}

function latestCacheSize(data: unknown): number | undefined {
  return [...listOf(data, 'metrics')]
    .sort((a, b) => (timeOf(a['time']) ?? 0) - (timeOf(b['time']) ?? 0))
    .flatMap((row) => numberOf(row['arcsize']) ?? [])
    .at(-1);
}
