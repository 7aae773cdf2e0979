import { createLocalCluster, type LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoOptions } from 'fake-proxmox/types.ts';
import { afterAll, expect, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';
import { recordRounds } from '../../support/record-rounds.ts';

const NOW = Date.UTC(2026, 11, 29, 8);
const opened: { close(): Promise<void> }[] = [];
afterAll(async () => {
  for (const harness of opened) await harness.close();
});

/** Returns the same cluster as if it were behind a VPN, where a node that has answered gets six requests at a time. */
function overVpn(cluster: LocalCluster): LocalCluster {
  return {
    ...cluster,
    async get(...args) {
      const answer = await cluster.get(...args);
      return typeof answer === 'object' ? { ...answer, wasMostlyOnWire: true } : answer;
    },
  };
}

/** Returns the rounds of requests to the cluster, on a cold start and again after a minute of inactivity. */
async function roundsOf(local: LocalCluster, tool: string, args: Record<string, unknown>) {
  const { cluster, rounds } = recordRounds(local);
  let now = NOW;
  const h = await openHarness({ demo: cluster, clock: () => now });
  opened.push(h);
  expect((await h.call(tool, args)).isError).toBe(false);
  const first = rounds();
  now += 60_000;
  await h.call(tool, args);
  return { first, later: rounds() };
}

const createCluster = (options?: DemoOptions) => createLocalCluster({ authDelayMs: 0, now: NOW, ...options });

/** Counts the sequential round trips of those two calls. */
async function roundTrips(...args: Parameters<typeof roundsOf>) {
  const { first, later } = await roundsOf(...args);
  return { first: first.length, later: later.length };
}

test.each([
  // It also reads the cluster's status, to notice a node whose own corosync is dead. The memory that is available then
  // takes the size of each ZFS cache, and on the first call the release.
  ['list_nodes', {}, 4, 3],
  // These read permissions, roles, the ACL and the resources anew, and a node gets three requests at a time.
  ['list_guests', {}, 2, 2],
  ['search_inventory', { query: 'web-01' }, 2, 2],
  ['get_guest_status', { vmid: 100 }, 2, 1],
  ['get_guest_config', { vmid: 100 }, 3, 1],
  // These start independent reads together.
  ['check_token_access', {}, 4, 4],
  ['explain_firewall_path', { source: '192.0.2.7', vmid: 100, port: 22 }, 7, 7],
  ['get_incident_timeline', {}, 13, 13],
  ['list_node_network', {}, 4, 4],
])('%s %j takes %i round trips on the first call and %i later', async (tool, args, first, later) => {
  expect(await roundTrips(await createCluster(), tool, args)).toEqual({ first, later });
});

test.each([
  ['list_nodes', {}, 3, 2],
  // It reads each node's release, and then APT's history, to find a kernel that failed to install.
  ['list_updates', {}, 4, 4],
  ['review_access', {}, 6, 5],
  ['review_access', { list: 'logins' }, 3, 2],
])('over a VPN, %s %j takes %i round trips on the first call and %i later', async (tool, args, first, later) => {
  expect(await roundTrips(overVpn(await createCluster()), tool, args)).toEqual({ first, later });
});

// A request that finds no idle connection waits two round trips for its own, so these open theirs in the first round.
test.each([
  ['check_backup_coverage', {}, '/storage'],
  ['check_capacity', {}, '/access/acl'],
  ['check_token_access', {}, '/access/roles'],
  ['get_guest', { vmid: 100 }, '/storage'],
  ['list_node_network', {}, '/access/acl'],
  ['list_replication', {}, '/cluster/replication'],
])('over a VPN, %s %j asks for %s in its first round', async (tool, args, path) => {
  const { later } = await roundsOf(overVpn(await createCluster()), tool, args);
  expect(later[0]).toContain(path);
});

test('list_nodes reads the release again until it is one that reports the ZFS cache', async () => {
  const { later } = await roundsOf(await createCluster({ release: '8.4' }), 'list_nodes', {});
  expect(later.flat().filter((path) => /version|rrddata/.test(path))).toEqual(['/version']);
});

// The overview runs every health check, three requests at a time on each node, but only one that can hang. These are upper
// limits, because the order in the queues varies. The status of running VMs is never remembered.
test.each([
  [32, { release: '9.2.11' }],
  // Nor is a refusal, so that a new privilege counts at once: each storage's list of backups is asked for again, one at a time.
  [34, {}],
] as const)(
  'get_cluster_overview takes at most 66 round trips, and %i while it remembers costly reads',
  async (most, options) => {
    const { first, later } = await roundTrips(await createCluster(options), 'get_cluster_overview', {});
    expect(first).toBeLessThanOrEqual(66);
    expect(later).toBeLessThanOrEqual(most);
  },
);
