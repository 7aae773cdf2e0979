import { describe, expect, test } from 'vitest';
import { summed } from '../../../test/support/summed.ts';
import { createRights } from './rights.ts';

type Dump = Record<string, Record<string, number>>;

/** The API always lists these paths with their inherited privileges, so a missing path means the token has no privileges there. */
const LISTED = ['/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'];

function inheriting(dump: Dump): Dump {
  const fromRoot = Object.fromEntries(Object.entries(dump['/'] ?? {}).filter(([, propagate]) => propagate === 1));
  if (Object.keys(fromRoot).length === 0) return dump;
  return { ...Object.fromEntries(LISTED.map((path) => [path, fromRoot])), ...dump };
}

/** Fakes a cluster's access control API; `asked` records the requests. */
function rightsOf(options: {
  dump: Dump;
  exact?: Record<string, Record<string, number>>;
  acl?: Record<string, unknown>[];
  groups?: string[];
}) {
  const asked: string[] = [];
  const roles = [
    { roleid: 'PVEAuditor', privs: 'VM.Audit,Sys.Audit,Datastore.Audit' },
    { roleid: 'NoAccess', privs: '' },
    { roleid: 'PVEVMUser', privs: 'VM.Audit,VM.Console' },
  ];
  const rights = createRights(async (path, _params, query) => {
    asked.push(path);
    const at = query !== undefined && 'path' in query && typeof query.path === 'string' ? query.path : undefined;
    const data =
      path === '/access/permissions'
        ? at === undefined
          ? Object.fromEntries(Object.entries(inheriting(options.dump)).filter(([, held]) => Object.keys(held).length > 0))
          : { [at]: options.exact?.[at] ?? {} }
        : path === '/access/acl'
          ? (options.acl ?? [])
          : path === '/access/roles'
            ? roles
            : { groups: options.groups ?? [] };
    return { data, total: undefined, changes: undefined, chars: 1, redacted: 0, clockOffset: undefined, at: 0 };
  }, 'mcp@pve!ro');
  return { rights, asked };
}

const GUESTS = { privilege: 'VM.Audit', under: '/vms', what: 'guests' } as const;
const ROOT = { '/': { 'VM.Audit': 1, 'Sys.Audit': 1 } };

describe('coverage of a filtered list', () => {
  test('complete only if the privilege is inherited from the root and no deeper entry removes it', async () => {
    const { rights } = rightsOf({
      dump: ROOT,
      acl: [{ path: '/', ugid: 'mcp@pve', type: 'user', roleid: 'PVEAuditor', propagate: 1 }],
    });
    expect(summed(await rights.canSeeAll(GUESTS)).coverage).toBe('complete');
  });

  test('partial for a token without privileges, listing what is hidden', async () => {
    const { rights } = rightsOf({ dump: {} });
    expect(summed(await rights.canSeeAll(GUESTS))).toMatchObject({
      coverage: 'partial',
      hidden: [{ what: 'guests', privilege: 'VM.Audit', path: '/vms' }],
    });
  });

  test('a privilege held at the root but not propagated is not enough', async () => {
    const { rights } = rightsOf({ dump: { '/': { 'VM.Audit': 0, 'Sys.Audit': 1 } } });
    expect(summed(await rights.canSeeAll(GUESTS)).coverage).toBe('partial');
  });

  test("a listed parent path with a 0 doesn't hide what is inherited from the root", async () => {
    const { rights } = rightsOf({ dump: { ...ROOT, '/nodes': { 'Sys.Audit': 0 } } });
    expect(summed(await rights.canSeeAll({ privilege: 'Sys.Audit', under: '/nodes', what: 'figures' })).coverage).toBe(
      'complete',
    );
  });

  test('NoAccess on one guest is detected by querying its exact path', async () => {
    const { rights } = rightsOf({
      dump: ROOT,
      acl: [{ path: '/vms/105', ugid: 'mcp@pve!ro', type: 'token', roleid: 'NoAccess' }],
    });
    expect(summed(await rights.canSeeAll(GUESTS))).toMatchObject({ coverage: 'partial', hidden: [{ path: '/vms/105' }] });
  });

  test("an entry for the token's owner applies, but an entry for another user doesn't", async () => {
    const entry = (ugid: string) => [{ path: '/vms/105', ugid, type: 'user', roleid: 'NoAccess' }];
    expect(summed(await rightsOf({ dump: ROOT, acl: entry('mcp@pve') }).rights.canSeeAll(GUESTS)).coverage).toBe('partial');
    expect(summed(await rightsOf({ dump: ROOT, acl: entry('alice@pve') }).rights.canSeeAll(GUESTS)).coverage).toBe('complete');
  });

  test("a group entry applies if the token's owner is a member", async () => {
    const acl = [{ path: '/vms/105', ugid: 'ops', type: 'group', roleid: 'NoAccess' }];
    expect(summed(await rightsOf({ dump: ROOT, acl, groups: ['ops'] }).rights.canSeeAll(GUESTS)).coverage).toBe('partial');
    expect(summed(await rightsOf({ dump: ROOT, acl, groups: ['other'] }).rights.canSeeAll(GUESTS)).coverage).toBe('complete');
  });

  test('a deeper role that also has the privilege hides nothing', async () => {
    const { rights } = rightsOf({ dump: ROOT, acl: [{ path: '/vms/105', ugid: 'mcp@pve', type: 'user', roleid: 'PVEVMUser' }] });
    expect(summed(await rights.canSeeAll(GUESTS)).coverage).toBe('complete');
  });

  test.each(['/pool/secret', '/pool'])('unknown if NoAccess on %s may hide members, and the path is reported', async (path) => {
    const { rights } = rightsOf({ dump: ROOT, acl: [{ path, ugid: 'mcp@pve', type: 'user', roleid: 'NoAccess' }] });
    expect(summed(await rights.canSeeAll(GUESTS))).toMatchObject({ coverage: 'unknown', why: [expect.stringContaining(path)] });
  });

  test('any other role on a pool only adds rights on its members', async () => {
    const acl = [{ path: '/pool/web', ugid: 'mcp@pve', type: 'user', roleid: 'PVEPoolUser' }];
    expect(summed(await rightsOf({ dump: ROOT, acl }).rights.canSeeAll(GUESTS)).coverage).toBe('complete');
  });

  test('NoAccess on all guests removes the path from the dump, which must not count as complete', async () => {
    const acl = [{ path: '/vms', ugid: 'mcp@pve!ro', type: 'token', roleid: 'NoAccess' }];
    expect(summed(await rightsOf({ dump: { ...ROOT, '/vms': {} }, acl }).rights.canSeeAll(GUESTS))).toMatchObject({
      coverage: 'partial',
      hidden: [{ path: '/vms' }],
    });
  });

  test("an ACL that the token can't see isn't treated as empty", async () => {
    expect(summed(await rightsOf({ dump: { ...ROOT, '/access': {} }, acl: [] }).rights.canSeeAll(GUESTS)).coverage).toBe(
      'unknown',
    );
  });

  test('unknown if the privilege does not propagate but another role does', async () => {
    const dump = { ...ROOT, '/vms': { 'VM.Audit': 0, 'Sys.Audit': 0 } };
    const acl = [
      { path: '/vms', ugid: 'mcp@pve', type: 'user', roleid: 'PVEAuditor', propagate: 0 },
      { path: '/vms', ugid: 'mcp@pve', type: 'user', roleid: 'PVEPoolUser', propagate: 1 },
    ];
    expect(summed(await rightsOf({ dump, acl }).rights.canSeeAll(GUESTS)).coverage).toBe('unknown');
    expect(summed(await rightsOf({ dump, acl: acl.slice(0, 1) }).rights.canSeeAll(GUESTS)).coverage).toBe('complete');
  });

  test("unknown, never complete, if the ACL can't be read", async () => {
    const { rights } = rightsOf({ dump: { '/': { 'VM.Audit': 1 } } });
    expect(summed(await rights.canSeeAll(GUESTS))).toMatchObject({
      coverage: 'unknown',
      why: [expect.stringContaining('Sys.Audit on /access')],
    });
  });

  test("the number of requests doesn't grow with the number of coverage checks", async () => {
    const many = Array.from({ length: 500 }, (_, i) => ({
      path: `/vms/${100 + i}`,
      ugid: 'mcp@pve',
      type: 'user',
      roleid: 'NoAccess',
    }));
    const { rights, asked } = rightsOf({ dump: ROOT, acl: many });
    expect(summed(await rights.canSeeAll(GUESTS)).coverage).toBe('unknown');
    expect(asked.length).toBeLessThan(8);
  });
});
