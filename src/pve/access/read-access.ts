import { commentOf } from '../../answer/shown-text.ts';
import { attempt } from '../../api/attempt.ts';
import { boolOf, byText, commaList, isRaw, listOf, numberOf, type Raw, rowsOf, textOf, timeOf } from '../../api/lenient.ts';
import { hiddenGaps } from '../../api/make-gaps.ts';
import { gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { cleanText } from '../../redact/plain-text.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Call } from '../api/call.ts';
import { type AclRow, parseAcl, parseRoles } from '../api/rights.ts';
import { userIdOf } from '../api/user-ids.ts';
import { type Realm, readRealms } from '../inventory/read-realms.ts';

export type AccessToken = Readonly<ReturnType<typeof parseTokens>[number]>;

export type AccessUser = Readonly<ReturnType<typeof parseAccessUsers>[number]>;

type AccessGroup = Readonly<ReturnType<typeof parseGroups>[number]>;

type AccessRole = Readonly<ReturnType<typeof parseAccessRoles>[number]>;

type SecondFactors = Readonly<ReturnType<typeof parseTfa>[number]>;

/** All access control data. A field is `undefined` only if it could not be read. */
export interface AccessData {
  readonly acl: readonly AclRow[] | undefined;
  readonly roles: readonly AccessRole[] | undefined;
  readonly users: readonly AccessUser[] | undefined;
  readonly groups: readonly AccessGroup[] | undefined;
  readonly realms: readonly Pick<Realm, 'realm' | 'type' | 'tfa'>[] | undefined;
  readonly tfa: readonly SecondFactors[] | undefined;
}

/**
 * Reads users, tokens, groups, roles, ACL entries, realms and second factors in at most six requests. The API silently filters some
 * lists for tokens without Sys.Audit on /access or /access/groups, so those lists stay undefined and are reported as hidden.
 *
 * Source: GET /access/acl, /access/roles, /access/users?full=1, /access/groups, /access/domains, /access/tfa.
 */
export async function readAccess(call: Call): Promise<Reading<AccessData>> {
  const [seesAcl, seesUsers] = await Promise.all([
    call.rights.has('Sys.Audit', '/access'),
    call.rights.has('Sys.Audit', '/access/groups'),
  ]);
  const { data, ...gaps } = await gather({
    acl: seesAcl ? attempt({}, async () => parseAcl((await call.get('/access/acl', {})).data)) : NOT_ASKED,
    roles: attempt({}, async () => parseAccessRoles((await call.get('/access/roles', {})).data)),
    users: seesUsers
      ? attempt({}, async () => parseAccessUsers((await call.get('/access/users', {}, { full: true })).data))
      : NOT_ASKED,
    groups: seesUsers ? attempt({}, async () => parseGroups((await call.get('/access/groups', {})).data)) : NOT_ASKED,
    realms: attempt({}, () => readRealms(call)),
    tfa: seesUsers ? attempt({}, async () => parseTfa((await call.get('/access/tfa', {})).data)) : NOT_ASKED,
  });
  const { users, groups = [] } = data;
  const hidden = hiddenGaps([
    ...(seesAcl ? [] : [{ what: 'the access control list', privilege: 'Sys.Audit', path: '/access' }]),
    ...(seesUsers ? [] : [{ what: 'users, tokens, groups and second factors', privilege: 'Sys.Audit', path: '/access/groups' }]),
  ]);
  return withGaps({ ...data, users: users && withMembers(users, groups) }, hidden, gaps);
}

/** Merges group memberships from the user list and the group list. */
function withMembers(users: readonly AccessUser[], groups: readonly AccessGroup[]): readonly AccessUser[] {
  const memberships = groups.flatMap(({ group, members }) => members.map((member) => ({ group, member })));
  const byMember = groupBy(memberships, ({ member }) => member);
  return users.map((user) => {
    const fromGroupList = (byMember.get(user.user) ?? []).map(({ group }) => group);
    return { ...user, groups: unique([...user.groups, ...fromGroupList]).sort(byText) };
  });
}

/** Parses `/access/users?full=1`, where tokens are a list. For a single user, the API returns tokens as an object keyed by name. */
export function parseAccessUsers(data: unknown) {
  return listOf(data, 'users')
    .flatMap((row) => {
      const userId = userIdOf(row['userid']);
      if (userId === undefined) return [];
      const user = cleanText(userId);
      const keys = textOf(row['keys']);
      return [
        {
          /** In the form `user@realm`. */
          user,
          realm: user.slice(user.lastIndexOf('@') + 1),
          /** First and last name. */
          name: [row['firstname'], row['lastname']].flatMap((part) => commentOf(part) || []).join(' ') || undefined,
          comment: commentOf(row['comment']) || undefined,
          hasEmail: Boolean(textOf(row['email'])),
          enabled: boolOf(row['enable']) ?? true,
          /** In epoch seconds. */
          expires: expiryOf(row['expire']),
          groups: commaList(row['groups']).map((g) => cleanText(g)),
          /** True if the user has a legacy second factor: a TOTP seed or YubiKey id in the `keys` field. */
          legacyKeys: keys !== undefined && !keys.startsWith('x'),
          /** True after too many wrong TOTP codes. This lock doesn't end by itself. */
          isTotpLocked: boolOf(row['totp-locked']) ?? false,
          /** When the lock on all second factors ends or has ended, in epoch seconds. */
          factorsLockedUntil: timeOf(row['tfa-locked-until']),
          tokens: parseTokens(row['tokens'], user),
        },
      ];
    })
    .sort((a, b) => byText(a.user, b.user));
}

function parseTokens(value: unknown, user: string) {
  const rows: readonly Raw[] = isRaw(value)
    ? Object.entries(value).flatMap(([tokenid, row]) => (isRaw(row) ? [{ ...row, tokenid }] : []))
    : rowsOf(value);
  return rows
    .flatMap((row) => {
      const name = textOf(row['tokenid']);
      if (name === undefined) return [];
      return [
        {
          /** In the form `user@realm!name`. */
          id: `${user}!${cleanText(name)}`,
          user,
          /**
           * Whether privilege separation is enabled, which limits the token to the privileges granted by its own ACL entries. Defaults to
           * true.
           */
          privsep: boolOf(row['privsep']) ?? true,
          /** In epoch seconds. */
          expires: expiryOf(row['expire']),
          comment: commentOf(row['comment']) || undefined,
        },
      ];
    })
    .sort((a, b) => byText(a.id, b.id));
}

/** 0 and a missing value mean "never". */
function expiryOf(value: unknown): number | 'never' | undefined {
  return numberOf(value ?? 0) === 0 ? 'never' : timeOf(value);
}

/** Limit: Proxmox VE separates a group's members with commas, so a user whose name has a comma is missed among them. */
export function parseGroups(data: unknown) {
  return listOf(data, 'groups')
    .flatMap((row) => {
      const group = textOf(row['groupid']);
      const members = row['users'] ?? row['members'];
      return group === undefined
        ? []
        : [{ group: cleanText(group), members: commaList(userIdOf(members) ?? members).map((m) => cleanText(m)) }];
    })
    .sort((a, b) => byText(a.group, b.group));
}

export function parseAccessRoles(data: unknown) {
  const privileges = parseRoles(data);
  return listOf(data, 'roles')
    .flatMap((row) => {
      const role = textOf(row['roleid']);
      if (role === undefined) return [];
      return [{ role, builtIn: boolOf(row['special']) ?? false, privileges: privileges.get(role) ?? new Set<string>() }];
    })
    .sort((a, b) => byText(a.role, b.role));
}

export function parseTfa(data: unknown) {
  return listOf(data, 'second factors')
    .flatMap((row) => {
      const user = userIdOf(row['userid']);
      if (user === undefined) return [];
      const enabledFactors = rowsOf(row['entries']).filter((entry) => boolOf(entry['enable']) ?? true);
      return [
        {
          user: cleanText(user),
          /** Enabled factor types: `totp`, `webauthn`, `recovery`, ... */
          enabled: unique(enabledFactors.map((entry) => textOf(entry['type']) ?? 'unknown')).sort(byText),
        },
      ];
    })
    .sort((a, b) => byText(a.user, b.user));
}
