import { permissionsAnswer } from 'fake-proxmox/permissions-answer.ts';
import { rightsOf } from 'fake-proxmox/rights.ts';
import type { AclEntry, World } from 'fake-proxmox/types.ts';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { summed } from '../../../test/support/summed.ts';
import { createRights } from './rights.ts';

const TOKEN = 'mcp@pve!ro';
const OWNER = 'mcp@pve';
const VMIDS = [100, 101, 102];
const STORAGES = ['local', 'nfs'];
const POOLS = ['prod', 'prod/web'];
const ROLES: Readonly<Record<string, readonly string[]>> = {
  PVEAuditor: ['Datastore.Audit', 'Pool.Audit', 'SDN.Audit', 'Sys.Audit', 'VM.Audit'],
  PVEVMUser: ['VM.Audit', 'VM.Backup'],
  PVEPoolUser: ['Pool.Audit'],
  NoAccess: [],
};
const PATHS = [
  ...['/', '/access', '/nodes', '/nodes/pve1', '/pool', '/storage', '/storage/nfs', '/vms', '/vms/100', '/vms/102'],
  ...['/sdn', '/sdn/zones', '/sdn/zones/z', ...POOLS.map((pool) => `/pool/${pool}`)],
];
const QUESTIONS = [
  { privilege: 'VM.Audit', under: '/vms', below: VMIDS.map((vmid) => `/vms/${vmid}`) },
  { privilege: 'VM.Backup', under: '/vms', below: VMIDS.map((vmid) => `/vms/${vmid}`) },
  { privilege: 'Datastore.Audit', under: '/storage', below: STORAGES.map((storage) => `/storage/${storage}`) },
  { privilege: 'Sys.Audit', under: '/nodes', below: ['/nodes/pve1', '/nodes/pve2'] },
  { privilege: 'Pool.Audit', under: '/pool', below: POOLS.map((pool) => `/pool/${pool}`) },
  { privilege: 'SDN.Audit', under: '/sdn/zones', below: ['/sdn/zones/z', '/sdn/zones/z/v', '/sdn/zones/other'] },
] as const;

const token = { type: 'token', ugid: TOKEN } as const;
const user = { type: 'user', ugid: OWNER } as const;
const group = { type: 'group', ugid: 'ops' } as const;
const auditor = { path: '/', roleid: 'PVEAuditor', propagate: 1 } as const;

const anyEntry = fc
  .record({
    path: fc.constantFrom(...PATHS),
    roleid: fc.constantFrom('NoAccess', 'NoAccess', 'PVEAuditor', 'PVEVMUser', 'PVEPoolUser'),
    who: fc.constantFrom(token, user, group, { ...group, ugid: 'others' }),
    propagate: fc.constantFrom(1, 1, 0),
  })
  .map(({ who, ...rest }): AclEntry => ({ ...who, ...rest }));

/** An auditor's ACL with one to four more entries. */
const anyAcl = fc
  .tuple(fc.constantFrom(user, group), fc.array(anyEntry, { minLength: 1, maxLength: 4 }))
  .map(([owner, more]): AclEntry[] => [{ ...auditor, ...token }, { ...auditor, ...owner }, ...more]);

function worldWith(acl: AclEntry[]): World {
  return {
    now: 0,
    users: [
      { userid: OWNER, groups: ['ops'], enable: 1, expire: 0, tokens: [{ tokenid: 'ro', secret: 's', privsep: 1, expire: 0 }] },
    ],
    acl,
    roles: ROLES,
    nodes: [{ node: 'pve1', online: true }],
    poolOf: (vmid) => (vmid === 100 ? 'prod' : vmid === 101 ? 'prod/web' : undefined),
    poolsOfStorage: (storage) => (storage === 'nfs' ? ['prod'] : []),
  };
}

/** Creates a real `Rights` instance backed by the demo cluster's permission engine. */
function ask(world: World) {
  return createRights(async (path, _params, query) => {
    const at = query !== undefined && 'path' in query && typeof query.path === 'string' ? query.path : undefined;
    const answers: Readonly<Record<string, unknown>> = {
      '/access/acl': rightsOf(world, TOKEN)('/access').has('Sys.Audit') ? world.acl : [],
      '/access/roles': Object.entries(ROLES).map(([roleid, privs]) => ({ roleid, privs: privs.join(',') })),
      '/access/users/{userid}': { groups: ['ops'] },
    };
    const data = path === '/access/permissions' ? permissionsAnswer(world, TOKEN, at) : answers[path];
    return { data, total: undefined, changes: undefined, chars: 1, redacted: 0, clockOffset: undefined, at: 0 };
  }, TOKEN);
}

test('a list with hidden objects is never reported as complete, whatever the ACL contains', async () => {
  let complete = 0;
  const property = fc.asyncProperty(anyAcl, async (acl) => {
    const world = worldWith(acl);
    const rights = ask(world);
    const held = rightsOf(world, TOKEN);
    for (const { privilege, under, below } of QUESTIONS) {
      const { coverage } = summed(await rights.canSeeAll({ privilege, under, what: 'things' }));
      if (coverage !== 'complete') continue;
      complete += 1;
      const closed = below.filter((path) => !held(path).has(privilege));
      expect(closed, `${privilege} under ${under}`).toEqual([]);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 1_500, unbiased: true });
  // Make sure that the test doesn't pass merely because coverage is never reported as complete.
  expect(complete).toBeGreaterThan(3_000);
});
