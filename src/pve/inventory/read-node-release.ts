import { rawOf, textOf } from '../../api/lenient.ts';
import { parseRelease, type Release } from '../../api/release.ts';
import type { Call } from '../api/call.ts';

/**
 * A node's own version of pve-manager. Nodes are updated one by one, so it can differ from the entry node's.
 *
 * Source: GET /nodes/{node}/version (any user).
 */
export async function readNodeRelease(call: Call, node: string): Promise<Release | undefined> {
  const { data } = await call.get('/nodes/{node}/version', { node });
  return parseRelease(textOf(rawOf(data)['version']) ?? '');
}
