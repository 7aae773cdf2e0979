import { describe, expect, test } from 'vitest';
import type { AclRow } from '../../pve/api/rights.ts';
import { createResolution, normalAclPath, type ResolutionInput, rolesByPath } from './permission-resolution.ts';

const ROLES = new Map<string, ReadonlySet<string>>([
  ['Administrator', new Set(['VM.Audit', 'VM.PowerMgmt', 'Sys.Modify'])],
  ['Auditor', new Set(['VM.Audit'])],
  ['Operator', new Set(['VM.PowerMgmt'])],
  ['NoAccess', new Set()],
]);

function row(path: string, ugid: string, role: string, extra: Partial<AclRow> = {}): AclRow {
  return {
    path,
    ugid,
    role,
    type: ugid.includes('!') ? 'token' : ugid.includes('@') ? 'user' : 'group',
    propagate: true,
    ...extra,
  };
}

function held(acl: readonly AclRow[], who: string, path: string, more: Partial<ResolutionInput> = {}): Record<string, boolean> {
  const resolution = createResolution({
    acl,
    roles: ROLES,
    groupsOf: new Map([['anna@pve', ['team']]]),
    tokens: new Map([
      ['anna@pve!sep', { user: 'anna@pve', privsep: true }],
      ['anna@pve!all', { user: 'anna@pve', privsep: false }],
      ['root@pam!t', { user: 'root@pam', privsep: true }],
    ]),
    poolsOf: new Map([['/vms/100', ['prod']]]),
    ...more,
  });
  return Object.fromEntries(resolution.privileges(who, path));
}

describe('privileges at a path', () => {
  test.each<[string, AclRow[], string, string, Record<string, boolean>]>([
    ['are inherited from above', [row('/', 'anna@pve', 'Auditor')], 'anna@pve', '/vms/1', { 'VM.Audit': true }],
    [
      'are not inherited if propagation is off',
      [row('/vms', 'anna@pve', 'Auditor', { propagate: false })],
      'anna@pve',
      '/vms/1',
      {},
    ],
    [
      'still apply to the path itself if propagation is off',
      [row('/vms', 'anna@pve', 'Auditor', { propagate: false })],
      'anna@pve',
      '/vms',
      { 'VM.Audit': false },
    ],
    [
      'come from the deepest entry only',
      [row('/', 'anna@pve', 'Auditor'), row('/vms/1', 'anna@pve', 'Operator')],
      'anna@pve',
      '/vms/1',
      { 'VM.PowerMgmt': true },
    ],
    ["include those granted to the user's group", [row('/', 'team', 'Auditor')], 'anna@pve', '/vms/1', { 'VM.Audit': true }],
    [
      'come from a user entry rather than a group entry at the same path',
      [row('/', 'team', 'Administrator'), row('/', 'anna@pve', 'Auditor')],
      'anna@pve',
      '/',
      { 'VM.Audit': true },
    ],
    [
      'come from a deeper group entry rather than a user entry higher up',
      [row('/', 'anna@pve', 'Administrator'), row('/vms', 'team', 'Auditor')],
      'anna@pve',
      '/vms/1',
      { 'VM.Audit': true },
    ],
    [
      'are combined from two roles at the same path',
      [row('/', 'anna@pve', 'Auditor'), row('/', 'anna@pve', 'Operator')],
      'anna@pve',
      '/',
      { 'VM.Audit': true, 'VM.PowerMgmt': true },
    ],
    [
      'are removed by NoAccess',
      [row('/', 'anna@pve', 'Administrator'), row('/vms/1', 'anna@pve', 'NoAccess')],
      'anna@pve',
      '/vms/1',
      {},
    ],
    [
      'are removed by NoAccess at the same path',
      [row('/', 'anna@pve', 'Administrator'), row('/', 'anna@pve', 'NoAccess')],
      'anna@pve',
      '/vms/1',
      {},
    ],
    [
      'can come from a pool, and then do not propagate',
      [row('/pool/prod', 'anna@pve', 'Operator')],
      'anna@pve',
      '/vms/100',
      { 'VM.PowerMgmt': false },
    ],
    [
      'are combined from the guest and its pool',
      [row('/vms', 'anna@pve', 'Auditor'), row('/pool', 'anna@pve', 'Operator')],
      'anna@pve',
      '/vms/100',
      { 'VM.Audit': true, 'VM.PowerMgmt': false },
    ],
    [
      'are removed by NoAccess on the pool',
      [row('/vms', 'anna@pve', 'Auditor'), row('/pool/prod', 'anna@pve', 'NoAccess')],
      'anna@pve',
      '/vms/100',
      {},
    ],
    [
      'are removed by NoAccess on the guest, whatever the pool grants',
      [row('/vms/100', 'anna@pve', 'NoAccess'), row('/pool/prod', 'anna@pve', 'Operator')],
      'anna@pve',
      '/vms/100',
      {},
    ],
    [
      'are empty for a privilege-separated token without entries',
      [row('/', 'anna@pve', 'Administrator')],
      'anna@pve!sep',
      '/',
      {},
    ],
    [
      "are limited to the user's for a privilege-separated token",
      [row('/', 'anna@pve', 'Auditor'), row('/', 'anna@pve!sep', 'Administrator')],
      'anna@pve!sep',
      '/',
      { 'VM.Audit': true },
    ],
    [
      'propagate for a privilege-separated token only if they do for its user',
      [row('/vms', 'anna@pve', 'Auditor', { propagate: false }), row('/', 'anna@pve!sep', 'Auditor')],
      'anna@pve!sep',
      '/vms',
      { 'VM.Audit': false },
    ],
    [
      "match the user's for a token without privilege separation",
      [row('/', 'team', 'Operator')],
      'anna@pve!all',
      '/',
      { 'VM.PowerMgmt': true },
    ],
    ['are all granted to root', [], 'root@pam', '/vms/1', { 'VM.Audit': true, 'VM.PowerMgmt': true, 'Sys.Modify': true }],
    [
      "come from the token's own entries for a privilege-separated root token",
      [row('/vms', 'root@pam!t', 'Auditor')],
      'root@pam!t',
      '/vms/1',
      { 'VM.Audit': true },
    ],
    ['are empty for a token that does not exist', [row('/', 'anna@pve!gone', 'Administrator')], 'anna@pve!gone', '/', {}],
  ])('%s', (_what, acl, who, path, expected) => {
    expect(held(acl, who, path)).toEqual(expected);
  });

  test('an undefined role grants nothing', () => {
    expect(held([row('/', 'anna@pve', 'Vanished')], 'anna@pve', '/')).toEqual({});
  });
});

test.each([
  ['/vms//100/', '/vms/100'],
  ['/', '/'],
  ['/a b', undefined],
  ['vms', undefined],
  ['/../etc', '/../etc'],
])('ACL path %j is normalised to %j', (text, path) => {
  expect(normalAclPath(text)).toBe(path);
});

describe('rolesByPath', () => {
  const acl = [
    row('/', 'mcp@pve', 'PVEAuditor'),
    row('/', 'mcp@pve', 'LogReader'),
    row('/', 'ops', 'Administrator', { type: 'group' }),
    row('/vms', 'ops', 'PVEVMUser', { type: 'group' }),
    row('/storage', 'mcp@pve', 'Watcher', { propagate: false }),
    row('/nodes', 'other@pve', 'NoAccess'),
    row('/pool', 'mcp@pve', 'NoAccess'),
    row('/pool', 'mcp@pve', 'PVEAdmin'),
  ];
  const rolesOn = (path: string) =>
    rolesByPath(acl, 'mcp@pve', ['ops'], path).map(({ role, from, group }) => [role, from, group]);

  test('roles on the same path are combined, and user entries override group entries', () => {
    expect(rolesOn('/')).toEqual([
      ['PVEAuditor', '/', undefined],
      ['LogReader', '/', undefined],
    ]);
  });

  test('roles are inherited from parent paths, and entries for other users are ignored', () => {
    expect(rolesOn('/nodes/pve1')).toEqual([
      ['PVEAuditor', '/', undefined],
      ['LogReader', '/', undefined],
    ]);
  });

  test('an entry on a deeper path replaces those above, even if it is for a group', () => {
    expect(rolesOn('/vms/100')).toEqual([['PVEVMUser', '/vms', 'ops']]);
    expect(rolesOn('/vms')).toEqual([['PVEVMUser', '/vms', 'ops']]);
  });

  test('a non-propagating entry applies only to its exact path', () => {
    expect(rolesOn('/storage')).toEqual([['Watcher', '/storage', undefined]]);
    expect(rolesOn('/storage/local')).toEqual([
      ['PVEAuditor', '/', undefined],
      ['LogReader', '/', undefined],
    ]);
  });

  test('NoAccess replaces the other roles on the same path', () => {
    expect(rolesOn('/pool/x')).toEqual([['NoAccess', '/pool', undefined]]);
  });

  test("a token does not inherit its user's entries", () => {
    expect(rolesByPath(acl, 'mcp@pve!a', [], '/')).toEqual([]);
  });
});
