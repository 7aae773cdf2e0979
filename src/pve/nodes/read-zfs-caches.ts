import { shortList } from '../../answer/units.ts';
import { eachNode } from '../../api/fan-out.ts';
import { numberOf } from '../../api/lenient.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { complete, type Reading, withGaps } from '../../api/reading.ts';
import { atLeast } from '../../api/release.ts';
import type { Call } from '../api/call.ts';
import { readLastHour } from './read-io-delay.ts';

/** The size of each node's ZFS cache in bytes. A node is absent if the size is unknown, as it always is before 9.0. */
export type ZfsCaches = ReadonlyMap<string, number>;

/**
 * Reads the size of the ZFS cache, with one request per node from 9.0 on.
 *
 * Source: GET /nodes/{node}/rrddata?timeframe=hour (Sys.Audit on /nodes/{node}).
 */
export async function readZfsCaches(call: Call, nodes: readonly string[]): Promise<Reading<ZfsCaches>> {
  if (!(await mayReportCaches(call, nodes))) return complete(new Map());
  const perNode = await eachNode(call, nodes, async (_, node) =>
    (await readLastHour(call, node)).flatMap((row) => numberOf(row['arcsize']) ?? []).at(-1),
  );
  const caches = new Map(perNode.results.flatMap(({ item, data }) => (data === undefined ? [] : [[item, data] as const])));
  return withGaps(
    caches,
    perNode.gaps,
    unreadGaps(perNode.left.length > 0, `the ZFS cache of ${shortList(perNode.left)} was not read in time`),
  );
}

/**
 * Whether to ask these nodes for their caches. A release that was new enough isn't read again, which saves a round trip. If that
 * guess is wrong, the history merely lacks the size.
 */
export async function mayReportCaches(call: Call, nodes: readonly string[]): Promise<boolean> {
  if (nodes.length === 0) return false;
  const last = call.session.lastRelease();
  return (last !== undefined && atLeast(last, '9.0')) || atLeast(await call.release(), '9.0');
}
