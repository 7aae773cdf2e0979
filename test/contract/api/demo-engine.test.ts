import { createEngine } from 'fake-proxmox/answer.ts';
import { statesOf } from 'fake-proxmox/engine-fixture.ts';
import { loadFacts } from 'fake-proxmox/facts.ts';
import { permissionsAnswer } from 'fake-proxmox/permissions-answer.ts';
import type { Reply } from 'fake-proxmox/reply.ts';
import { segmentsOf } from 'fake-proxmox/request-target.ts';
import { createRouter } from 'fake-proxmox/route.ts';
import type { HandlerTable, World } from 'fake-proxmox/types.ts';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { clusterOf, loadRecordings, RECORDED_AT, RECORDED_ROLES, type Recording } from '../../recorded/recording-set.ts';

/**
 * Given the users, roles, ACL and pools of the recorded cluster, the demo engine rejects the same requests as the real API,
 * with the same messages. Checks inside endpoint handlers (whether the object exists, who owns a task) aren't covered.
 */

const IDENTITIES: Record<(typeof RECORDED_ROLES)[number], string> = {
  full: 'root@pam!full',
  readonly: 'mcp@pve!readonly',
  noacl: 'mcp@pve!noacl',
};
const HANDLED = { handled: true };

const facts = await loadFacts('9.2.11');
const route = createRouter(Object.keys(facts));
const handlers: HandlerTable = Object.fromEntries(Object.keys(facts).map((template) => [template, () => HANDLED]));
const world = recordedWorld();
const engine = createEngine({
  stateOf: statesOf(world, handlers),
  release: '9.2.11',
  facts,
  now: () => RECORDED_AT * 1000,
  onCrash: (error) => {
    throw error;
  },
});

function dataOf<T>(schema: z.ZodType<T>, path: string): T {
  return z.object({ data: schema }).parse(loadRecordings('full').find(path)?.body).data;
}

function recordedWorld(): World & { guests: ReadonlyMap<number, unknown>; pools: { poolid: string; storages: string[] }[] } {
  const roles = dataOf(z.array(z.object({ roleid: z.string(), privs: z.string() })), '/access/roles');
  const groups = dataOf(z.array(z.object({ groupid: z.string(), users: z.string() })), '/access/groups');
  const users = dataOf(z.array(z.object({ userid: z.string() })), '/access/users');
  const flag = z.union([z.literal(0), z.literal(1)]);
  const acl = dataOf(
    z.array(
      z.object({
        path: z.string(),
        type: z.enum(['user', 'group', 'token']),
        ugid: z.string(),
        roleid: z.string(),
        propagate: flag,
      }),
    ),
    '/access/acl',
  );
  // A pool's member list omits nested pools, so take each guest's pool from the inventory.
  const pooled = dataOf(z.array(z.object({ vmid: z.number().optional(), pool: z.string().optional() })), '/cluster/resources');
  const poolByVmid = new Map(
    pooled.flatMap(({ vmid, pool }) => (vmid === undefined || pool === undefined ? [] : [[vmid, pool] as const])),
  );
  const { members } = dataOf(
    z.object({ members: z.array(z.object({ type: z.string(), storage: z.string().optional() })) }),
    '/pools/prod',
  );
  const storages = members.flatMap(({ type, storage }) => (type === 'storage' && storage !== undefined ? [storage] : []));
  return {
    now: RECORDED_AT * 1000,
    users: users.map(({ userid }) => ({
      userid,
      enable: 1,
      expire: 0,
      groups: groups.filter((group) => group.users.split(',').includes(userid)).map((group) => group.groupid),
      tokens: Object.values(IDENTITIES)
        .filter((identity) => identity.startsWith(`${userid}!`))
        .map((identity) => ({
          tokenid: identity.split('!')[1] ?? '',
          secret: 'x',
          privsep: userid === 'root@pam' ? 0 : 1,
          expire: 0,
        })),
    })),
    acl,
    roles: Object.fromEntries(roles.map(({ roleid, privs }) => [roleid, privs.split(',').filter((name) => name !== '')])),
    nodes: ['pve1', 'pve2', 'pve3'].map((node) => ({ node, online: !clusterOf('readonly').silentNodes.includes(node) })),
    guests: poolByVmid,
    pools: [{ poolid: 'prod', storages }],
    poolOf: (vmid) => poolByVmid.get(vmid),
    poolsOfStorage: (storage) => (storages.includes(storage) ? ['prod'] : []),
  };
}

function ask(role: (typeof RECORDED_ROLES)[number], { path, params }: Recording): Reply {
  const headers = { authorization: `PVEAPIToken=${IDENTITIES[role]}=x` };
  return engine({ node: 'pve1', method: 'GET', path: `/api2/json${path}`, values: new Map(Object.entries(params)), headers });
}

const wasHandled = (reply: Reply) => reply.status === 200 && reply.body === JSON.stringify({ data: HANDLED });

/** True if the recorded response came from the endpoint's handler, after the declared permission check passed. */
function isDecidedByHandler({ path, status }: Recording): boolean {
  if (status !== 403) return true;
  const template = route(segmentsOf(path))?.template ?? '';
  // Because of a bug, the real server denies access to a container's entire configuration if it contains `env`.
  return facts[template]?.permissions?.user === 'all' || /^\/nodes\/\{node\}\/lxc\/\{vmid\}\/(config|pending)$/.test(template);
}

describe.each(RECORDED_ROLES)('as %s', (role) => {
  test('every error response matches the recorded status, reason and errors', () => {
    const wrong: string[] = [];
    let refused = 0;
    for (const recording of loadRecordings(role).all) {
      const reply = ask(role, recording);
      if (wasHandled(reply) || recording.path === '/') continue;
      refused += 1;
      // Normalise the reason for a 595: the recordings say "Connection refused", whereas the demo cluster reports that there is no
      // route to the node.
      const reason = reply.status === 595 ? 'Connection refused' : reply.reason;
      const same =
        reply.status === recording.status &&
        reason === recording.reason &&
        (reply.status === 595 ||
          JSON.stringify(sorted(JSON.parse(reply.body ?? 'null'))) === JSON.stringify(sorted(recording.body)));
      if (!same)
        wrong.push(
          `${recording.path} ${JSON.stringify(recording.params)}: ${reply.status} ${reply.reason}, not ${recording.status} ${recording.reason}`,
        );
    }
    expect(wrong).toEqual([]);
    expect(refused).toBeGreaterThan(10);
  });

  test('denies the requests that the real API denied for missing privileges', () => {
    const wrong = loadRecordings(role)
      .all.filter((recording) => recording.status === 403 && !isDecidedByHandler(recording))
      .filter((recording) => ask(role, recording).status !== 403)
      .map(({ path, reason }) => `${path}: ${reason}`);
    expect(wrong).toEqual([]);
  });

  test('the token has the recorded permissions', () => {
    for (const { path, params, status, body } of loadRecordings(role).all) {
      if (path !== '/access/permissions' || status !== 200) continue;
      // Skip per-path queries for the `full` token. They weren't recorded, so the replay would return the `readonly` token's
      // responses.
      if (role === 'full' && params.path !== undefined) continue;
      const told = permissionsAnswer(world, params.userid ?? IDENTITIES[role], params.path);
      expect({ params, body: sorted({ data: told }) }).toEqual({ params, body: sorted(body) });
    }
  });
});

function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, inner]) => [key, sorted(inner)]),
  );
}
