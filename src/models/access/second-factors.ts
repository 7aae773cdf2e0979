/** Says whether a user needs a second factor to log in. `tfa` lists each user's second factors. */

import type { AccessData, AccessUser } from '../../pve/access/read-access.ts';
import { derive } from '../../util/collections/derive.ts';

/** `elsewhere`: the realm's own login page may ask for a second factor. `legacy`: the factor is stored in the old format. */
type Factor = 'yes' | 'none' | 'recovery-only' | 'legacy' | 'elsewhere' | 'unknown';

type Factors = NonNullable<AccessData['tfa']>;

/** Returns the types of second factor that the user has enabled. */
export function enabledFactorsOf(tfa: Factors, { user }: AccessUser): readonly string[] {
  return derive(tfa, indexFactors).get(user) ?? [];
}

function indexFactors(tfa: Factors): ReadonlyMap<string, readonly string[]> {
  return new Map(tfa.map(({ user, enabled }) => [user, enabled]));
}

/** Whether the user needs a second factor to log in. */
export function factorOf(facts: Pick<AccessData, 'tfa' | 'realms'>, user: AccessUser): Factor {
  if (facts.tfa === undefined || facts.realms === undefined) return 'unknown';
  const realm = facts.realms.find((candidate) => candidate.realm === user.realm);
  const enabledFactors = enabledFactorsOf(facts.tfa, user);
  const isEnforcedByRealm = realm?.tfa !== undefined;
  if (isEnforcedByRealm || enabledFactors.some((kind) => kind !== 'recovery')) return 'yes';
  if (realm?.type === 'openid') return 'elsewhere';
  if (user.legacyKeys) return 'legacy';
  return enabledFactors.length > 0 ? 'recovery-only' : 'none';
}
