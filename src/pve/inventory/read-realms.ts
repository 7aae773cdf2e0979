import { cleaned, commentOf, namedRows } from '../../answer/shown-text.ts';
import { boolOf, listOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';

/** A login realm: a source of user accounts, such as PAM or an LDAP directory. */
export type Realm = Readonly<ReturnType<typeof parseRealms>[number]>;

/** Source: GET /access/domains (no authentication needed). */
export async function readRealms(call: Call): Promise<readonly Realm[]> {
  return parseRealms((await call.get('/access/domains', {})).data);
}

export function parseRealms(data: unknown) {
  return namedRows(listOf(data, 'realms'), 'realm', (realm, row) => ({
    realm,
    type: cleaned(row['type']) ?? 'unknown',
    isDefault: boolOf(row['default']) ?? false,
    /** Second factor that the realm requires. */
    tfa: cleaned(row['tfa']),
    comment: commentOf(row['comment']),
  }));
}
