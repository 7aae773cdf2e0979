import { listOf, numberOf, timeOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';

/** How many of the newest points are searched for a value, because the very newest are often still empty. */
const RECENT_POINTS = 3;

/**
 * The share of the last minute that a node spent waiting for I/O.
 *
 * Source: GET /nodes/{node}/rrddata?timeframe=hour (Sys.Audit on /nodes/{node}).
 */
export async function readRecentIoDelay(call: Call, node: string): Promise<number | undefined> {
  const { data } = await call.get('/nodes/{node}/rrddata', { node }, { timeframe: 'hour', cf: 'AVERAGE' });
  return listOf(data, 'metrics')
    .toSorted((a, b) => (timeOf(a['time']) ?? 0) - (timeOf(b['time']) ?? 0))
    .slice(-RECENT_POINTS)
    .flatMap((row) => numberOf(row['iowait']) ?? [])
    .at(-1);
}
