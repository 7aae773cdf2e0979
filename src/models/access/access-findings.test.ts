import { describe, expect, test } from 'vitest';
import type { AccessUser } from '../../pve/access/read-access.ts';
import type { AclRow } from '../../pve/api/rights.ts';
import { accessFindings, administrators } from './access-findings.ts';
import type { KnownObjects } from './dangling-entries.ts';
import { type AccessFacts, holdersOf, rightsOf } from './holders.ts';
import { factorOf } from './second-factors.ts';

const NOW = 2_000_000_000;
const DAY = 86_400;

function user(id: string, extra: Partial<AccessUser> = {}): AccessUser {
  return {
    user: id,
    realm: id.split('@')[1] ?? '',
    enabled: true,
    expires: 'never',
    groups: [],
    legacyKeys: false,
    tokens: [],
    ...extra,
  };
}

function token(id: string, privsep: boolean, expires: number | 'never') {
  return { id, user: id.split('!')[0] ?? '', privsep, expires };
}

function entry(path: string, ugid: string, role: string, type: AclRow['type'] = 'user'): AclRow {
  return { path, ugid, role, type, propagate: true };
}

function facts(extra: Partial<AccessFacts>): AccessFacts {
  return {
    acl: [],
    roles: [
      {
        role: 'Administrator',
        builtIn: true,
        privileges: new Set(['Sys.Modify', 'VM.Audit', 'VM.PowerMgmt', 'Permissions.Modify']),
      },
      { role: 'Automation', builtIn: true, privileges: new Set(['Sys.Modify', 'VM.PowerMgmt']) },
      { role: 'Operator', builtIn: true, privileges: new Set(['VM.PowerMgmt', 'VM.Audit']) },
      { role: 'PVEAuditor', builtIn: true, privileges: new Set(['VM.Audit', 'Sys.Audit']) },
      { role: 'NoAccess', builtIn: true, privileges: new Set() },
    ],
    users: [],
    groups: [],
    realms: [
      { realm: 'pve', type: 'pve', tfa: undefined },
      { realm: 'ad', type: 'ad', tfa: 'yubico' },
      { realm: 'sso', type: 'openid', tfa: undefined },
    ],
    tfa: [],
    poolsOf: new Map(),
    now: NOW,
    ...extra,
  };
}

const KNOWN: KnownObjects = {
  vmids: new Set([100]),
  storages: new Set(['nas']),
  nodes: new Set(['pve1']),
  pools: new Set(['prod']),
};
const codes = (f: AccessFacts, known = KNOWN): string[] =>
  accessFindings(f, known).map((x) => `${x.severity} ${x.code} ${x.subject}`);

describe('findings', () => {
  test.each<[string, Partial<AccessFacts>, string[]]>([
    [
      'a user made for its token',
      { users: [user('a@pve', { tokens: [token('a@pve!t', false, 'never')] })], acl: [entry('/', 'a@pve', 'Automation')] },
      ['info token-not-separated a@pve!t', 'info token-never-expires a@pve!t', 'info admin-without-second-factor a@pve'],
    ],
    [
      'the same with the right to grant permissions',
      { users: [user('a@pve', { tokens: [token('a@pve!t', false, 'never')] })], acl: [entry('/', 'a@pve', 'Administrator')] },
      ['info token-not-separated a@pve!t', 'warning token-never-expires a@pve!t', 'info admin-without-second-factor a@pve'],
    ],
    [
      'the same for a person',
      {
        users: [user('a@pve', { hasEmail: true, tokens: [token('a@pve!t', false, 'never')] })],
        acl: [entry('/', 'a@pve', 'Automation')],
      },
      ['warning token-not-separated a@pve!t', 'warning token-never-expires a@pve!t', 'warning admin-without-second-factor a@pve'],
    ],
    [
      'the same for a user from a directory',
      {
        users: [user('a@ldap', { tokens: [token('a@ldap!t', false, NOW + 99 * DAY)] })],
        acl: [entry('/', 'a@ldap', 'Automation')],
      },
      ['warning token-not-separated a@ldap!t', 'warning admin-without-second-factor a@ldap'],
    ],
    [
      'the same for a user with a second factor',
      {
        users: [user('a@pve', { tokens: [token('a@pve!t', false, NOW + 99 * DAY)] })],
        acl: [entry('/', 'a@pve', 'Automation')],
        tfa: [{ user: 'a@pve', enabled: ['totp'] }],
      },
      ['warning token-not-separated a@pve!t'],
    ],
    [
      'a token that expires soon',
      { users: [user('a@pve', { tokens: [token('a@pve!t', true, NOW + 3 * DAY)] })] },
      ['warning token-expiring a@pve!t'],
    ],
    [
      'a token whose user expires soon',
      { users: [user('a@pve', { expires: NOW + 3 * DAY, tokens: [token('a@pve!t', true, 'never')] })] },
      ['warning token-expiring a@pve!t'],
    ],
    [
      'a nameless administrator whose token only reads',
      {
        users: [user('a@pve', { tokens: [token('a@pve!t', true, 'never')] })],
        acl: [entry('/', 'a@pve', 'Administrator'), entry('/', 'a@pve!t', 'PVEAuditor', 'token')],
      },
      ['warning admin-without-second-factor a@pve'],
    ],
    ['root@pam is disabled', { users: [user('root@pam', { enabled: false })] }, []],
    ['nothing to report', { users: [user('a@pve')], acl: [entry('/vms/100', 'a@pve', 'Operator')] }, []],
    [
      'an administrator without a second factor',
      { users: [user('a@pve')], acl: [entry('/', 'a@pve', 'Administrator')] },
      ['warning admin-without-second-factor a@pve'],
    ],
    [
      'an administrator via a group, without a second factor',
      {
        users: [user('a@pve', { groups: ['g'] })],
        groups: [{ group: 'g', members: ['a@pve'] }],
        acl: [entry('/', 'g', 'Administrator', 'group')],
      },
      ['warning admin-without-second-factor a@pve'],
    ],
    [
      'TOTP is enough',
      {
        users: [user('a@pve')],
        acl: [entry('/', 'a@pve', 'Administrator')],
        tfa: [{ user: 'a@pve', enabled: ['totp'] }],
      },
      [],
    ],
    [
      'a disabled second factor does not count',
      {
        users: [user('a@pve')],
        acl: [entry('/', 'a@pve', 'Administrator')],
        tfa: [{ user: 'a@pve', enabled: [] }],
      },
      ['warning admin-without-second-factor a@pve'],
    ],
    ['a realm that requires a second factor', { users: [user('a@ad')], acl: [entry('/', 'a@ad', 'Administrator')] }, []],
    [
      'an identity provider that may require a second factor',
      { users: [user('a@sso')], acl: [entry('/', 'a@sso', 'Administrator')] },
      [],
    ],
    [
      'no finding for an operator without a second factor',
      { users: [user('a@pve')], acl: [entry('/vms', 'a@pve', 'Operator')] },
      [],
    ],
    [
      'only recovery keys',
      {
        users: [user('a@pve')],
        acl: [entry('/vms', 'a@pve', 'Operator')],
        tfa: [{ user: 'a@pve', enabled: ['recovery'] }],
      },
      ['warning recovery-keys-only a@pve'],
    ],
    ['a second factor in the old format', { users: [user('a@pve', { legacyKeys: true })] }, ['info legacy-second-factor a@pve']],
    [
      'no finding if the second factors are hidden',
      { users: [user('a@pve')], acl: [entry('/', 'a@pve', 'Administrator')], tfa: undefined },
      [],
    ],
    [
      "a non-expiring token with all its user's privileges",
      {
        users: [user('a@pve', { name: 'Ada', tokens: [token('a@pve!t', false, 'never')] })],
        acl: [entry('/vms', 'a@pve', 'Operator')],
      },
      ['warning token-not-separated a@pve!t', 'info token-never-expires a@pve!t'],
    ],
    [
      'a privilege-separated token that expires',
      {
        users: [user('a@pve', { tokens: [token('a@pve!t', true, NOW + 100 * DAY)] })],
        acl: [entry('/vms', 'a@pve', 'Operator')],
      },
      [],
    ],
    [
      'a privilege-separated token without permissions needs no expiry',
      { users: [user('a@pve', { tokens: [token('a@pve!t', true, 'never')] })] },
      [],
    ],
    [
      'a read-only token needs no expiry',
      {
        users: [user('a@pve', { tokens: [token('a@pve!t', true, 'never')] })],
        acl: [entry('/', 'a@pve', 'PVEAuditor'), entry('/', 'a@pve!t', 'PVEAuditor', 'token')],
      },
      [],
    ],
    [
      'a token that has expired',
      { users: [user('a@pve', { tokens: [token('a@pve!t', true, NOW - 1)] })] },
      ['info token-expired a@pve!t'],
    ],
    [
      'a root token that can do nothing',
      {
        users: [user('root@pam', { tokens: [token('root@pam!t', true, NOW + 100 * DAY)] })],
        realms: [{ realm: 'pam', type: 'pam', tfa: 'oath' }],
      },
      ['info root-token root@pam!t'],
    ],
    [
      'a disabled user with rights',
      { users: [user('a@pve', { enabled: false })], acl: [entry('/', 'a@pve', 'Administrator')] },
      ['info disabled-with-rights a@pve'],
    ],
    [
      'an expired user in a group with rights',
      {
        users: [user('a@pve', { expires: NOW - 1, groups: ['g'] })],
        groups: [{ group: 'g', members: ['a@pve'] }],
        acl: [entry('/vms', 'g', 'Operator', 'group')],
      },
      ['info expired-with-rights a@pve'],
    ],
    ['a disabled user without rights', { users: [user('a@pve', { enabled: false })] }, ['info unused-user a@pve']],
    ['an entry for a deleted user', { acl: [entry('/vms', 'x@pve', 'Operator')] }, ['info dangling-entry x@pve']],
    ['an entry for a deleted group', { acl: [entry('/vms', 'x', 'Operator', 'group')] }, ['info dangling-entry x']],
    [
      'an entry for a deleted token',
      { users: [user('a@pve')], acl: [entry('/vms', 'a@pve!x', 'Operator', 'token')] },
      ['info dangling-entry a@pve!x'],
    ],
    ['hidden users do not count as deleted', { users: undefined, acl: [entry('/vms', 'x@pve', 'Operator')] }, []],
    [
      'an entry with a deleted role',
      { users: [user('a@pve')], acl: [entry('/vms', 'a@pve', 'Vanished')] },
      ['info dangling-entry a@pve'],
    ],
    [
      'an entry for a deleted guest',
      { users: [user('a@pve')], acl: [entry('/vms/999', 'a@pve', 'Operator')] },
      ['info dangling-path a@pve'],
    ],
    [
      'an entry for a deleted storage',
      { users: [user('a@pve')], acl: [entry('/storage/x', 'a@pve', 'Operator')] },
      ['info dangling-path a@pve'],
    ],
    ['other kinds of path are ignored', { users: [user('a@pve')], acl: [entry('/sdn/zones/z', 'a@pve', 'Operator')] }, []],
    [
      'a custom role that is not assigned to anyone',
      { roles: [...facts({}).roles, { role: 'Mine', builtIn: false, privileges: new Set() }] },
      ['info unused-role Mine'],
    ],
    ['an expired user without rights', { users: [user('a@pve', { expires: NOW - DAY })] }, ['info unused-user a@pve']],
    [
      'a guest administrator does not count as a cluster administrator',
      {
        users: [user('a@pve', { tokens: [token('a@pve!t', true, 'never')] })],
        acl: ['/vms', '/pool/prod', '/storage/nas'].flatMap((path) => [
          entry(path, 'a@pve', 'Administrator'),
          entry(path, 'a@pve!t', 'Administrator', 'token'),
        ]),
      },
      ['info token-never-expires a@pve!t'],
    ],
    [
      'an administrator of one node counts as a cluster administrator',
      { users: [user('a@pve')], acl: [entry('/nodes/pve1', 'a@pve', 'Administrator')] },
      ['warning admin-without-second-factor a@pve'],
    ],
    ['a group without rights', { groups: [{ group: 'g', members: [] }] }, ['info unused-group g']],
  ])('%s', (_what, extra, expected) => {
    expect(codes(facts(extra))).toEqual(expected);
  });

  test('objects that may be hidden do not count as deleted', () => {
    const f = facts({
      users: [user('a@pve')],
      acl: [entry('/vms/999', 'a@pve', 'Operator'), entry('/pool/x', 'a@pve', 'Operator')],
    });
    expect(codes(f, { vmids: undefined, storages: undefined, nodes: undefined, pools: undefined })).toEqual([]);
  });
});

describe('who can do what', () => {
  const f = facts({
    users: [
      user('a@pve', { groups: ['g'], tokens: [token('a@pve!all', false, 'never')] }),
      user('b@pve', { enabled: false }),
      user('c@pve'),
      user('d@pve'),
    ],
    acl: [
      entry('/', 'g', 'Administrator', 'group'),
      entry('/vms', 'b@pve', 'Operator'),
      entry('/vms', 'c@pve', 'Operator'),
      entry('/vms/100', 'c@pve', 'NoAccess'),
      entry('/pool/prod', 'd@pve', 'Operator'),
    ],
    poolsOf: new Map([['/vms/100', ['prod']]]),
  });

  test('guest access accounts for groups, pools, NoAccess and disabled users', () => {
    expect(holdersOf(f, '/vms/100').map((h) => [h.principal, h.level, h.through, h.blocked])).toEqual([
      ['a@pve', 'has admin rights', 'group g on /', undefined],
      ['a@pve!all', 'has admin rights', 'same as its owner: group g on /', undefined],
      ['b@pve', 'can make changes', 'permission on /vms', 'user disabled'],
      ['d@pve', 'can make changes', 'permission on /pool/prod', undefined],
      ['c@pve', 'locked out', 'permission on /vms/100', undefined],
    ]);
    expect(holdersOf(f, '/vms/100').find((h) => h.principal === 'd@pve')?.inherits).toBe(false);
  });

  test('names the pool if the permission is inherited from a path above it', () => {
    const [holder] = holdersOf({ ...f, acl: [entry('/pool', 'd@pve', 'Operator')] }, '/vms/100');
    expect(holder?.through).toMatchInlineSnapshot(`"permission on /pool, via pool prod"`);
  });

  test('rights that have no effect at a path are left out', () => {
    expect(holdersOf(f, '/nodes/pve1').map((h) => h.principal)).toEqual(['a@pve', 'a@pve!all']);
  });

  test('filtering by privilege returns only those who hold it', () => {
    expect(holdersOf(f, '/vms/100', 'VM.PowerMgmt').map((h) => h.principal)).toEqual(['a@pve', 'a@pve!all', 'b@pve', 'd@pve']);
  });

  test("administrators include tokens that have all of an administrator's privileges", () => {
    expect(administrators(f)).toEqual(['a@pve', 'a@pve!all']);
  });
});

test('a second factor that the identity provider may require is not reported as "none"', () => {
  expect(factorOf(facts({}), user('a@sso'))).toBe('elsewhere');
  expect(factorOf(facts({}), user('a@pve', { legacyKeys: true }))).toBe('legacy');
});

test.each([
  ['a@pve', ['pveum user delete a@pve']],
  ['a@sso', undefined],
  ['a@ad', undefined],
])('the disabled user %s is deleted only if no realm can bring it back', (id, steps) => {
  const [finding] = accessFindings(facts({ users: [user(id, { enabled: false })] }), KNOWN);
  expect([finding?.code, finding?.change?.steps]).toEqual(['unused-user', steps]);
});

test('a group is not deleted while somebody manages its members, nor if it turns out to exist', () => {
  const groups = ['idle', 'managed'].map((group) => ({ group, members: [] }));
  const acl = [entry('/access/groups/managed', 'a@pve', 'Operator'), entry('/vms', 'gone', 'Operator', 'group')];
  const found = accessFindings(facts({ users: [user('a@pve')], groups, acl }), KNOWN);
  expect(found.map(({ subject, change }) => [subject, change?.steps])).toEqual([
    ['gone', ["pveum group add 'gone' && pveum group delete 'gone'"]],
    ['idle', ['pveum group delete idle']],
    ['managed', undefined],
  ]);
});

test('a token is judged on the paths of its own entries, also where its user has none', () => {
  const users = [user('a@pve', { tokens: [token('a@pve!t', true, 'never')] })];
  const acl = [entry('/', 'a@pve', 'Operator'), entry('/vms/100', 'a@pve!t', 'Operator', 'token')];
  expect(codes(facts({ users, acl }))).toContain('info token-never-expires a@pve!t');
});

test("a separated token isn't listed on the paths of its user's groups", () => {
  const owner = user('a@pve', { groups: ['ops'], tokens: [token('a@pve!t', true, 'never')] });
  const acl = [entry('/vms', 'ops', 'Operator', 'group'), entry('/', 'a@pve!t', 'Operator', 'token')];
  const rights = rightsOf(facts({ users: [owner], acl }), owner);
  expect(rights.filter(({ path }) => path === '/vms').map(({ principal }) => principal)).toEqual(['a@pve']);
});
