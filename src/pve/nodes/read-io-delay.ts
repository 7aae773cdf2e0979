import { listOf, numberOf, type Raw, timeOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';

/** How many of the newest points are searched for a value, because the very newest are often still empty. */
const RECENT_POINTS = 3;

/**
 * Reads the points of a node's last hour, oldest first.
 *
 * Source: GET /nodes/{node}/rrddata?timeframe=hour (Sys.Audit on /nodes/{node}).
 */
export async function readLastHour(call: Call, node: string): Promise<readonly Raw[]> {
  const { data } = await call.get('/nodes/{node}/rrddata', { node }, { timeframe: 'hour', cf: 'AVERAGE' });
  return listOf(data, 'metrics').toSorted((a, b) => (timeOf(a['time']) ?? 0) - (timeOf(b['time']) ?? 0));
}

/** The share of the last minute that a node spent waiting for I/O. */
export async function readRecentIoDelay(call: Call, node: string): Promise<number | undefined> {
  const recentPoints = (await readLastHour(call, node)).slice(-RECENT_POINTS);
  return recentPoints.flatMap((row) => numberOf(row['iowait']) ?? []).at(-1);
}
