/** What keeps an answer about Ceph from going further than its evidence. */

import { describe, expect, test } from 'vitest';
import { cephChecks } from '../../../src/health/ceph/checks.ts';
import { affectedCephParts } from '../../../src/pve/ceph-map/check-parts.ts';
import { parseCephPools } from '../../../src/pve/ceph-map/parse-ceph.ts';
import { askCeph, type CephCluster, groupLines, TIMEOUT } from '../../support/ceph-cluster.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { ceph } from '../../support/health-facts.ts';

const POOLS = parseCephPools([1, 2].map((pool) => ({ pool, pool_name: `p${pool}`, size: 3, min_size: 2 })));
const QUOTA = { checks: { POOL_FULL: ['1 pool(s) full', "pool 'archive' is full (running out of quota)"] } };

function inactive(summary: string, pool: number, count: number) {
  const details = groupLines(pool, count, 'down');
  return { check: 'PG_AVAILABILITY', severity: 'HEALTH_WARN', summary, details, muted: false };
}

describe('a list of PGs', () => {
  test.each([
    ['is whole', inactive('8 pgs down', 1, 8), false],
    ['is as long as Ceph allows', inactive('30 pgs down, 30 pgs stale', 1, 51), true],
    ['is shorter than its summary says', inactive('20 pgs down', 1, 10), true],
    ['has an unknown pool', inactive('8 pgs down', 9, 8), true],
  ])('%s', (_, check, isCut) => {
    expect(affectedCephParts(check, POOLS).isCut).toBe(isCut);
  });

  test("that is cut off doesn't resolve a pool's finding", () => {
    const facts = (check: ReturnType<typeof inactive>) => ({
      ceph: ceph({ health: 'HEALTH_WARN', checks: [check] }),
      cephPools: POOLS,
    });
    const own = cephChecks.filter(({ id }) => id === 'PVE-E01');
    const changes = changesAfter(own, facts(inactive('8 pgs down', 1, 8)))(facts(inactive('90 pgs down', 2, 51)));
    expect(changes.find(({ finding }) => finding.on === 'Ceph pool p1')?.kind).toBe('unchecked');
  });
});

describe('a pool that takes no writes', () => {
  test('makes a migration risky', async () => {
    const verdict = async (vmid: number) =>
      (await askCeph(QUOTA, 'get_guest', { vmid, sections: ['migration'] })).answer['migration'];
    expect([await verdict(100), await verdict(101)]).toMatchObject([{ live_migration: 'yes' }, { live_migration: 'risky' }]);
  });

  test("isn't offered as a migration's target storage", async () => {
    const rows = [
      ...['n1', 'n2'].map((node) => ({ type: 'node', node, status: 'online', maxcpu: 8, maxmem: 8e9, mem: 1e9, uptime: 9 })),
      { type: 'qemu', node: 'n1', vmid: 105, status: 'running', maxmem: 1e9, uptime: 9 },
      { type: 'storage', node: 'n1', storage: 'local', plugintype: 'dir', content: 'images', status: 'available' },
      { type: 'storage', node: 'n2', storage: 'archive', plugintype: 'rbd', content: 'images', status: 'available', shared: 1 },
    ];
    const verdict = async (cluster: CephCluster) => {
      const given = { ...cluster, responses: { '/cluster/resources': rows } };
      return (await askCeph(given, 'get_guest', { vmid: 105, sections: ['migration'] })).answer['migration'];
    };
    expect([await verdict({}), await verdict(QUOTA)]).toMatchObject([{ live_migration: 'yes' }, { live_migration: 'no' }]);
  });

  test('is named in the reboot plan of a node that uses it', async () => {
    const { answer } = await askCeph(QUOTA, 'get_node_status', { node: 'n1', sections: ['reboot'] });
    expect(answer['notes']).toContainEqual(expect.stringMatching(/^Storage archive .*takes no writes/));
  });
});

describe('an external Ceph', () => {
  test('has no room for a disk that would make it near-full', async () => {
    const fits = async (disk: string) =>
      (await askCeph({ storages: ['far'] }, 'check_capacity', { disk })).rows('candidate_storages')[0]?.['fits'];
    expect([await fits('800G'), await fits('900G')]).toEqual([true, false]);
  });

  test.each([
    ['192.0.2.9:6789/0', true],
    ['192.0.2.90:6789/0', false],
  ])('is their own for the reboot plan if a monitor has the address %s: %s', async (addr, isOwn) => {
    const status = { monmap: { mons: [{ name: 'n1', addr }, { name: 'n2' }, { name: 'n3' }] }, quorum_names: ['n1', 'n2'] };
    const { answer } = await askCeph({ status, storages: ['far'] }, 'get_node_status', { node: 'n1', sections: ['reboot'] });
    expect(answer['reboot'].ceph !== undefined).toBe(isOwn);
  });

  test("may be that of these nodes, so a pool isn't said to affect nothing", async () => {
    const checks = { POOL_FULL: ['1 pool(s) full', "pool 'fast' is full (no space)"] };
    const affectsNothing = async (storages: string[]) =>
      (await askCeph({ checks, storages }, 'check_health', { area: 'ceph' })).text.includes('no listed storage');
    expect([await affectsNothing(['vm']), await affectsNothing(['vm', 'far'])]).toEqual([true, false]);
  });

  test.each<[string, object[], CephCluster['storages']]>([
    ['without monitors on these nodes', [], ['vm']],
    ['beside what is left of one on these nodes', [{ name: 'n1', state: 'unknown' }], ['far']],
  ])('%s has no quorum to lose', async (_, monitors, storages = []) => {
    const responses = { '/cluster/ceph/status': TIMEOUT, '/nodes/{node}/ceph/mon': monitors };
    const { findings, answer } = await askCeph({ responses, storages }, 'check_health', { area: 'ceph' });
    expect([findings, answer['coverage']]).toEqual([[], 'partial']);
    expect(JSON.stringify(answer).includes('quorum')).toBe(monitors.length > 0);
  });
});
