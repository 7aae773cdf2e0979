import { ApiError } from '../../api/errors.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from './inventory.ts';

/** Valid pool names, nested up to three levels deep. */
const POOL_NAME = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}(?:\/[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}){0,2}$/;

/** Rejects an invalid pool name before any request is sent. */
export function checkPoolName(name: string): void {
  if (!POOL_NAME.test(name)) throw new ApiError('bad-argument', `pool: ${JSON.stringify(name.slice(0, 60))} is not a pool name.`);
}

/** Throws if the pool doesn't exist or the token can't see it. A visible guest in the pool proves that the pool exists. */
export async function requirePool(
  call: Call,
  name: string,
  { pools, guests }: { readonly pools: readonly string[]; readonly guests: readonly Guest[] },
): Promise<void> {
  checkPoolName(name);
  if (pools.includes(name) || guests.some((g) => isInPool(g, name))) return;
  if (await call.rights.has('Pool.Audit', `/pool/${name}`)) throw noSuch('pool', name, pools);
  throw new ApiError('forbidden', `No pool ${JSON.stringify(name)} is visible to this token.`, {
    needs: { privilege: 'Pool.Audit', path: `/pool/${name}` },
  });
}

/** A pool also includes the guests of pools nested in it. */
export function isInPool(guest: Pick<Guest, 'pool'>, pool: string): boolean {
  return guest.pool === pool || guest.pool?.startsWith(`${pool}/`) === true;
}
