import { describe, expect, it } from 'vitest';
import type { AclRow } from '../../pve/api/rights.ts';
import { effectiveRoles } from './effective-roles.ts';

const row = (path: string, type: string, ugid: string, role: string, propagate = true): AclRow => ({
  path,
  type,
  ugid,
  role,
  propagate,
});
const USER = { type: 'user', id: 'mcp@pve', groups: ['ops'] } as const;

describe('effectiveRoles', () => {
  const acl = [
    row('/', 'user', 'mcp@pve', 'PVEAuditor'),
    row('/', 'user', 'mcp@pve', 'LogReader'),
    row('/', 'group', 'ops', 'Administrator'),
    row('/vms', 'group', 'ops', 'PVEVMUser'),
    row('/storage', 'user', 'mcp@pve', 'Watcher', false),
    row('/nodes', 'user', 'other@pve', 'NoAccess'),
    row('/pool', 'user', 'mcp@pve', 'NoAccess'),
    row('/pool', 'user', 'mcp@pve', 'PVEAdmin'),
  ];

  it('roles on the same path are combined, and user entries override group entries', () => {
    expect(effectiveRoles(acl, USER, '/')).toEqual({ roles: ['LogReader', 'PVEAuditor'], own: true });
  });

  it('roles are inherited from parent paths, and entries for other users are ignored', () => {
    expect(effectiveRoles(acl, USER, '/nodes/pve1')).toEqual({ roles: ['LogReader', 'PVEAuditor'], own: false });
  });

  it('an entry on a deeper path replaces those above, even if it is for a group', () => {
    expect(effectiveRoles(acl, USER, '/vms/100')).toEqual({ roles: ['PVEVMUser'], own: false });
    expect(effectiveRoles(acl, USER, '/vms')).toEqual({ roles: ['PVEVMUser'], own: false });
  });

  it('a non-propagating entry applies only to its exact path', () => {
    expect(effectiveRoles(acl, USER, '/storage').roles).toEqual(['Watcher']);
    expect(effectiveRoles(acl, USER, '/storage/local').roles).toEqual(['LogReader', 'PVEAuditor']);
  });

  it('NoAccess replaces the other roles on the same path', () => {
    expect(effectiveRoles(acl, USER, '/pool/x').roles).toEqual(['NoAccess']);
  });

  it("a token does not inherit its user's entries", () => {
    expect(effectiveRoles(acl, { type: 'token', id: 'mcp@pve!a', groups: [] }, '/')).toEqual({ roles: [], own: false });
  });
});
