import { describe, expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseAccessRoles, parseAccessUsers, parseGroups, parseTfa, readAccess } from './read-access.ts';

describe('users', () => {
  test('flags and timestamps can be strings, and tokens can be a list', () => {
    const [user] = parseAccessUsers([
      {
        userid: 'a@pve',
        enable: '0',
        expire: '1700000000',
        groups: 'x,y',
        keys: '[redacted]',
        tokens: [{ tokenid: 't', privsep: '0', expire: '0' }, { tokenid: 'u' }, null, { privsep: 1 }],
      },
    ]);
    expect(user).toMatchObject({
      user: 'a@pve',
      realm: 'pve',
      enabled: false,
      expires: 1_700_000_000,
      groups: ['x', 'y'],
      legacyKeys: true,
    });
    expect(user?.tokens).toEqual([
      { id: 'a@pve!t', user: 'a@pve', privsep: false, expires: 'never' },
      { id: 'a@pve!u', user: 'a@pve', privsep: true, expires: 'never' },
    ]);
  });

  test('tokens can be an object; `x!oath` is not a legacy key; invalid rows are skipped', () => {
    const users = parseAccessUsers([
      { userid: 'b@pve', keys: 'x!oath', tokens: { t: { privsep: 1, expire: 5 } } },
      'junk',
      { enable: 1 },
    ]);
    expect(users).toHaveLength(1);
    expect(users[0]).toMatchObject({ enabled: true, legacyKeys: false, expires: 'never' });
    expect(users[0]?.tokens).toEqual([{ id: 'b@pve!t', user: 'b@pve', privsep: true, expires: 5 }]);
  });
});

test('groups: members can be a string or a list', () => {
  expect(
    parseGroups([{ groupid: 'b', users: 'x@pve,y@pve' }, { groupid: 'a', members: ['z@pve'] }, { groupid: 'c', users: '' }, 7]),
  ).toEqual([
    { group: 'a', members: ['z@pve'] },
    { group: 'b', members: ['x@pve', 'y@pve'] },
    { group: 'c', members: [] },
  ]);
});

test('roles: a role without privileges is kept', () => {
  const roles = parseAccessRoles([
    { roleid: 'Mine', privs: 'VM.Audit,VM.Backup' },
    { roleid: 'NoAccess', privs: '', special: '1' },
  ]);
  expect(roles.map((r) => [r.role, r.builtIn, [...r.privileges]])).toEqual([
    ['Mine', false, ['VM.Audit', 'VM.Backup']],
    ['NoAccess', true, []],
  ]);
});

test('second factors: disabled ones are left out', () => {
  expect(
    parseTfa([
      { userid: 'a@pve', entries: [{ type: 'totp' }, { type: 'webauthn', enable: 0 }, { type: 'recovery', enable: '1' }] },
      {},
    ]),
  ).toEqual([{ user: 'a@pve', enabled: ['recovery', 'totp'] }]);
});

test('a user is in the groups that either list gives', async () => {
  const responses: Readonly<Record<string, unknown>> = {
    '/access/permissions': Object.fromEntries(['/', '/access', '/access/groups'].map((path) => [path, { 'Sys.Audit': 1 }])),
    '/access/users': [{ userid: 'a@pve', groups: 'ops' }, { userid: 'b@pve' }],
    '/access/groups': [{ groupid: 'dev', users: 'a@pve' }],
  };
  const { data } = await readAccess(stubCall((path) => responses[path] ?? []));
  expect(data.users?.map(({ groups }) => groups)).toEqual([['dev', 'ops'], []]);
});
