import { describe, expect, it } from 'vitest';
import type { Release } from '../../api/release.ts';
import { effectOf } from '../../pve/api/privileges.ts';
import { type AclRow, type HeldPrivileges, parsePermissions } from '../../pve/api/rights.ts';
import { missingText, tokenLines } from '../../tools/access/token-text.ts';
import { assessToken, excessOf, type TokenAccess } from './token-access.ts';
import { areasOf, type OwnerFacts, type Reach, type Read, type TokenFacts } from './token-areas.ts';

const NINE: Release = { major: 9, minor: 2, text: '9.2.11' };
const EIGHT: Release = { major: 8, minor: 4, text: '8.4.1' };
const SEVEN: Release = { major: 7, minor: 4, text: '7.4-3' };
const AUDIT = {
  'Sys.Audit': 1,
  'VM.Audit': 1,
  'Datastore.Audit': 1,
  'Pool.Audit': 1,
  'SDN.Audit': 1,
  'Mapping.Audit': 1,
  'VM.GuestAgent.Audit': 1,
};
const ROLES = new Map([['PVEAuditor', new Set(Object.keys(AUDIT))]]);
const OWNER: OwnerFacts = {
  enabled: true,
  expires: 'never',
  groups: [],
  token: { privsep: true, expires: 'never', comment: undefined },
};

const reach = (held: Reach['held'], paths: readonly string[] = []): Reach => ({ held, paths, why: undefined });

/** Builds test data for a token that holds these privileges on `/` and everything below it. */
function facts(held: Readonly<Record<string, number>>, more: Partial<TokenFacts> = {}): TokenFacts {
  const permissions: ReadonlyMap<string, HeldPrivileges> = parsePermissions(Object.keys(held).length === 0 ? {} : { '/': held });
  return {
    identity: 'mcp@pve!a',
    release: NINE,
    permissions,
    reach: (read: Read) => reach(read.any.some((p) => Object.hasOwn(held, p)) ? 'all' : 'none'),
    owner: OWNER,
    ownerPermissions: parsePermissions({ '/': AUDIT }),
    acl:
      Object.keys(held).length === 0
        ? []
        : [{ path: '/', type: 'token', ugid: 'mcp@pve!a', role: 'PVEAuditor', propagate: true }],
    roles: ROLES,
    ...more,
  };
}

function grant(access: TokenAccess, area: string, kind: 'core' | 'optional' | 'discouraged' = 'core') {
  const found = access.grants.find((g) => !g.everything && g.kind === kind && g.areas.includes(area));
  if (found === undefined) throw new Error(`no ${kind} grant for ${area}`);
  return found;
}

describe('areas', () => {
  it('depend on the release: guest agents need VM.Monitor before 9, and 7 has no mappings', () => {
    const agent = (release: Release) => areasOf(release).find((a) => a.area === 'guest agents')?.reads[0];
    expect(agent(NINE)).toMatchObject({ any: ['VM.GuestAgent.Audit', 'VM.GuestAgent.Unrestricted'], kind: 'core' });
    expect(agent(EIGHT)).toMatchObject({ any: ['VM.Monitor'], kind: 'discouraged' });
    expect(areasOf(EIGHT).some((a) => a.area === 'mappings')).toBe(true);
    expect(areasOf(SEVEN).some((a) => a.area === 'mappings')).toBe(false);
  });
});

describe('assessToken', () => {
  it('a token with PVEAuditor lacks nothing and cannot write', () => {
    const access = assessToken(facts(AUDIT));
    expect(access).toMatchObject({ canWrite: false, holdsAny: true, excess: [] });
    expect(access.areas.flatMap((a) => a.lacks)).toEqual([]);
    expect(tokenLines(access).headline).toMatchInlineSnapshot(
      `"mcp@pve!a is read-only. It can read everything that the PVEAuditor role can."`,
    );
  });

  it.each([
    [{ 'VM.Audit': 1 }, 'none'],
    [{ 'Sys.Audit': 1 }, 'some'],
    [{ 'Sys.Audit': 1, 'Sys.Modify': 1 }, 'all'],
  ])('before 9.2.31, %j shows %s of the updates', (held, sees) => {
    const { areas } = assessToken(facts(held, { release: EIGHT }));
    expect(areas.find(({ area }) => area === 'updates')).toMatchObject({ sees, lacks: [] });
  });

  it('a token without privileges sees nothing, and PVEAuditor is suggested', () => {
    const access = assessToken(facts({}));
    expect(access).toMatchObject({ canWrite: false, holdsAny: false });
    expect(access.areas.find((a) => a.area === 'guests')?.sees).toBe('none');
    expect(missingText(access.areas.flatMap((a) => a.lacks))).toContain('Sys.Audit on /access/groups');
    expect(access.grants[0]).toMatchObject({
      everything: true,
      lines: ["pveum acl modify / --tokens 'mcp@pve!a' --roles PVEAuditor"],
    });
  });

  it('an extra privilege is acceptable only if it gives access to an area', () => {
    expect(assessToken(facts({ ...AUDIT, 'Sys.Syslog': 1 }))).toMatchObject({ excess: [{ justified: true }], canWrite: false });
    expect(assessToken(facts({ ...AUDIT, 'VM.Backup': 1 }))).toMatchObject({ excess: [{ justified: true }], canWrite: true });
    expect(assessToken(facts({ ...AUDIT, 'Sys.Modify': 1 }))).toMatchObject({ excess: [{ justified: false }], canWrite: true });
    expect(assessToken(facts({ ...AUDIT, 'VM.PowerMgmt': 1 }))).toMatchObject({ excess: [{ justified: false }], canWrite: true });
  });

  it('an area whose coverage is unknown is "unknown", and no privilege is reported as missing', () => {
    const access = assessToken(facts(AUDIT, { reach: () => ({ held: 'unknown', paths: [], why: 'no acl' }) }));
    expect(access.areas.every((a) => a.sees === 'unknown' && a.lacks.length === 0)).toBe(true);
  });
});

describe('excessOf', () => {
  it('lists only the topmost paths if the privilege propagates from there', () => {
    const held = parsePermissions({
      '/': { 'VM.Audit': 1 },
      '/vms': { 'VM.PowerMgmt': 1 },
      '/vms/100': { 'VM.PowerMgmt': 1 },
      '/nodes': { 'Sys.Modify': 0 },
      '/nodes/pve1': { 'Sys.Modify': 1 },
    });
    expect(excessOf(held, NINE).map((e) => [e.privilege, e.paths])).toEqual([
      ['Sys.Modify', ['/nodes', '/nodes/pve1']],
      ['VM.PowerMgmt', ['/vms']],
    ]);
  });

  it('treats an unknown privilege as one that allows changes', () => {
    expect(effectOf('VM.Teleport')).toBe('write');
    expect(excessOf(parsePermissions({ '/': { 'VM.Teleport': 1 } }), NINE)).toMatchObject([
      { effect: 'write', justified: false },
    ]);
  });
});

describe('grants', () => {
  it("include a command for the user if the user's privileges are insufficient or hidden", () => {
    const both = [
      "pveum acl modify / --tokens 'mcp@pve!a' --roles PVEAuditor",
      "pveum acl modify / --users 'mcp@pve' --roles PVEAuditor",
    ];
    expect(assessToken(facts({}, { ownerPermissions: new Map() })).grants[0]?.lines).toEqual(both);
    const unknown = assessToken(facts({}, { ownerPermissions: undefined, acl: undefined, owner: undefined })).grants[0];
    expect(unknown?.lines).toEqual(both);
    expect(unknown?.notes.join()).toContain(
      'so run the --users command above as well, unless mcp@pve already has the role there',
    );
  });

  it('contain only the command for the user if the token has no privilege separation', () => {
    const owner: OwnerFacts = { ...OWNER, token: { privsep: false, expires: 'never', comment: undefined } };
    expect(assessToken(facts({}, { owner, ownerPermissions: new Map() })).grants[0]?.lines).toEqual([
      "pveum acl modify / --users 'mcp@pve' --roles PVEAuditor",
    ]);
  });

  it('repeat the inherited roles below /, since an entry there replaces them', () => {
    const acl: AclRow[] = ['PVEAuditor', 'LogReader'].map((role) => ({
      path: '/',
      type: 'token',
      ugid: 'mcp@pve!a',
      role,
      propagate: true,
    }));
    const owner = parsePermissions({ '/': { ...AUDIT, 'VM.Config.Disk': 1 } });
    const access = assessToken(facts(AUDIT, { acl, ownerPermissions: owner }));
    expect(grant(access, 'storage', 'optional').lines).toEqual([
      "pveum role add MCPDiskWrite --privs 'VM.Config.Disk'",
      "pveum acl modify /vms --tokens 'mcp@pve!a' --roles LogReader,PVEAuditor,MCPDiskWrite",
    ]);
  });

  it('need only one command on /, and reuse a suitable existing role', () => {
    const roles = new Map([...ROLES, ['Ours', new Set(['Sys.Syslog'])]]);
    const access = assessToken(facts(AUDIT, { roles, ownerPermissions: parsePermissions({ '/': { 'Sys.Syslog': 1 } }) }));
    expect(grant(access, 'logs', 'optional').lines).toEqual(["pveum acl modify / --tokens 'mcp@pve!a' --roles Ours"]);
  });

  it('need two paths for backup details', () => {
    const lines = grant(assessToken(facts(AUDIT)), 'backups', 'optional').lines;
    expect(lines[0]).toMatchInlineSnapshot(`"pveum role add MCPBackupWrite --privs 'VM.Backup Datastore.AllocateSpace'"`);
    expect(lines).toContain("pveum acl modify /vms --tokens 'mcp@pve!a' --roles PVEAuditor,MCPBackupWrite");
    expect(lines).toContain("pveum acl modify /storage --users 'mcp@pve' --roles PVEAuditor,MCPBackupWrite");
  });

  it('specify only the new role if the path already has entries', () => {
    const acl: AclRow[] = [{ path: '/vms', type: 'token', ugid: 'mcp@pve!a', role: 'PVEAuditor', propagate: true }];
    const owner = parsePermissions({ '/': { ...AUDIT, 'VM.Config.Disk': 1 } });
    expect(
      grant(assessToken(facts(AUDIT, { acl, ownerPermissions: owner })), 'storage', 'optional').lines[1],
    ).toMatchInlineSnapshot(`"pveum acl modify /vms --tokens 'mcp@pve!a' --roles MCPDiskWrite"`);
  });

  it('remove a NoAccess entry instead of adding a role', () => {
    const acl: AclRow[] = [
      { path: '/', type: 'token', ugid: 'mcp@pve!a', role: 'PVEAuditor', propagate: true },
      { path: '/vms/105', type: 'token', ugid: 'mcp@pve!a', role: 'NoAccess', propagate: true },
      { path: '/vms/105', type: 'user', ugid: 'someone@pve', role: 'NoAccess', propagate: true },
    ];
    const reachOf = (read: Read): Reach => (read.any[0] === 'VM.Audit' ? reach('except', ['/vms/105']) : reach('all'));
    const access = assessToken(facts(AUDIT, { acl, reach: reachOf, roles: new Map([...ROLES, ['NoAccess', new Set()]]) }));
    expect(grant(access, 'guests').lines).toEqual(["pveum acl delete /vms/105 --tokens 'mcp@pve!a' --roles NoAccess"]);
    expect(access.areas[0]).toMatchObject({ area: 'guests', sees: 'all with exceptions' });
    expect(missingText(access.areas.flatMap((a) => a.lacks))).toEqual(['VM.Audit on /vms/105']);
  });
});
