/** Ceph's faults, from the API's responses to the pools, storages and guests that they affect. */

import { describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { checkContext } from '../../../src/findings/check.ts';
import { runChecks } from '../../../src/findings/judge.ts';
import { cephChecks } from '../../../src/health/ceph/checks.ts';
import { parseCephOsds, parseCephPools } from '../../../src/pve/ceph-map/parse-ceph.ts';
import { askCeph, type CephCluster, DOWN_AND_OUT, filled, groupLines, TIMEOUT } from '../../support/ceph-cluster.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { ceph, factsOf, GIB, NOW } from '../../support/health-facts.ts';

const OWN = ['vm', 'archive', 'ec', 'files', 'local'];
const STUCK = 'stuck inactive for 8m, current state undersized+peered, last acting [6]';
const QUOTA = { POOL_FULL: ['1 pool(s) full', "pool 'archive' is full (running out of quota)"] };
const OFFLINE = { MDS_ALL_DOWN: ['1 filesystem is offline', 'fs tank is offline because no MDS is active for it.'] };
const CRASHED = { up: 1, max: 1, by_rank: [{ name: 'n1', status: 'up:active(laggy or crashed)' }] };
const NO_POOLS = { '/nodes/{node}/ceph/pool': new ApiError('upstream', 'broken') };

/** Ceph names 51 PGs at most. */
function inactive(pool: number, count: number): CephCluster {
  const lines = groupLines(pool, Math.min(count, 51), STUCK);
  return {
    checks: { PG_AVAILABILITY: [`Reduced data availability: ${count} pgs inactive`, ...lines] },
    groups: { 'undersized+peered': count },
  };
}

const health = async (cluster: CephCluster) => (await askCeph(cluster, 'check_health', { area: 'ceph' })).findings;
const objectsOf = async (cluster: CephCluster, vmid: number) =>
  (await askCeph(cluster, 'get_guest', { vmid })).findings.flatMap(({ on }) => on);

async function unusable(cluster: CephCluster) {
  const rows = (await askCeph(cluster, 'list_storage')).rows('storages').filter(({ state }) => state !== 'available');
  return Object.fromEntries(rows.map(({ storage, state }) => [storage, state]));
}

describe('a finding names its part', () => {
  test('a healthy Ceph has none, and neither its OSDs nor its guests are read', async () => {
    const { findings, asked } = await askCeph({}, 'check_health', { area: 'ceph' });
    expect(findings).toEqual([]);
    expect(asked).toContain('/cluster/ceph/status');
    expect(asked.filter((path) => /ceph\/(osd|crush)|qemu|disks/.test(path))).toEqual([]);
  });

  test('a pool at its quota, with its storage and guest', async () => {
    expect(await health({ checks: QUOTA })).toMatchObject([
      { severity: 'critical', on: ['Ceph pool archive'], evidence: expect.stringMatching(/quota.*storage archive; guest 101$/) },
    ]);
  });

  test("inactive PGs, by their pool's number, with the rule that has too few hosts", async () => {
    expect(await health({ ...inactive(6, 8), storages: OWN })).toMatchObject([
      { on: ['Ceph pool fast'], evidence: expect.stringMatching(/rule nvme has 1 working host \(osd\.6\).*no listed storage/) },
    ]);
  });

  test('an OSD that is down and out, although Ceph no longer reports it', async () => {
    const cluster = { osds: { 1: DOWN_AND_OUT } };
    expect(await health(cluster)).toMatchObject([{ id: 'PVE-E02', on: ['Ceph osd.1'] }, { id: 'PVE-E08' }]);
    const [osd] = (await askCeph(cluster, 'list_ceph_osds', { osd: 1 })).rows('osds');
    expect(osd).toMatchObject({ host: 'n1' });
    expect(Object.values(osd ?? {})).not.toContain(1024);
  });

  test.each([
    ['     osd.2 observed slow operation indications in BlueStore', 'Ceph osd.2'],
    ["application not enabled on pool 'vm'", 'Ceph pool vm'],
    ['Pool archive has 128 placement groups, should have 32', 'Ceph pool archive'],
    ['pg 4.1f is active+clean+inconsistent, acting [0,2,4]', 'Ceph pool ec-data'],
    ['mon.n2 has 20% avail', 'Ceph mon.n2'],
    ['mds.n1(mds.0): 1 slow requests are blocked > 30 secs', 'Ceph mds.n1'],
    ['fs tank is degraded', 'Ceph file system tank'],
    ['something else', 'Ceph'],
  ])('an unknown code with the detail "%s"', async (detail, name) => {
    expect(await health({ checks: { NEW_CODE: ['something is wrong', detail] } })).toMatchObject([{ on: [name] }]);
  });

  test('two findings are linked only through a part that they share', async () => {
    const withOsdDown = async (id: number) => {
      const checks = {
        PG_DEGRADED: ['Degraded data redundancy: 2 pgs undersized', ...groupLines(6, 2, 'undersized, acting [6]')],
      };
      return (await health({ checks, osds: { [id]: DOWN_AND_OUT } })).find((row) => row['id'] === 'PVE-E01')?.['caused_by'];
    };
    expect([await withOsdDown(6), await withOsdDown(1)]).toEqual([['PVE-E02'], undefined]);
  });

  test("get_ceph_status shows each pool's number, problem and guests, and leads to a dead OSD's lines", async () => {
    const { rows, answer } = await askCeph({ checks: QUOTA, osds: { 1: DOWN_AND_OUT } }, 'get_ceph_status');
    expect(rows('pools').find(({ pool }) => pool === 'archive')).toMatchObject({
      id: 2,
      problem: expect.stringContaining('quota'),
      storages: ['archive'],
      guests: '101',
      free_bytes: 0,
    });
    expect(JSON.stringify(answer['next'])).toContain('node=n1 service=ceph-osd@1');
  });

  test("a dead monitor leads to its unit's lines", () => {
    expect(JSON.stringify(findingsOf('E05', { ceph: ceph({ inQuorum: ['n1', 'n3'] }) }))).toContain('service=ceph-mon@n2');
  });
});

describe('a guest is shown what affects its pools', () => {
  test.each<[string, CephCluster, number[]]>([
    ['a quota, and not on an external pool of the same name', { checks: QUOTA }, [101]],
    ['the data pool of an erasure-coded storage', inactive(4, 8), [102]],
    ['a pool without a storage', inactive(6, 8), []],
    ['an OSD of another class', { osds: { 6: DOWN_AND_OUT } }, []],
    ['CephFS', { checks: OFFLINE }, []],
    ['a monitor', { status: { quorum_names: ['n1', 'n2'] } }, [100, 101, 102]],
    ['a list of PGs that is cut off', inactive(6, 128), [100, 101, 102]],
    ["pools that can't be read", { ...inactive(6, 8), responses: NO_POOLS }, [100, 101, 102]],
  ])('%s', async (_, cluster, expected) => {
    const vmids = [100, 101, 102, 103];
    const objects = await Promise.all(vmids.map((vmid) => objectsOf(cluster, vmid)));
    expect(vmids.filter((_, i) => objects[i]?.length !== 0)).toEqual(expected);
  });
});

describe("a storage whose pool takes no writes isn't available", () => {
  const all = (state: string) => ({ vm: state, archive: state, ec: state, files: state });
  test.each<[string, CephCluster, object]>([
    ['healthy', {}, {}],
    ['at its quota', { checks: QUOTA }, { archive: 'unwritable' }],
    ['at its quota, muted', { checks: QUOTA, muted: true }, { archive: 'unwritable' }],
    ['close to its quota', { checks: { POOL_FULL: ['1 pools full', "pool 'vm' has 9 GiB (max 10 GiB)"] } }, {}],
    ['some inactive PGs', inactive(4, 8), { ec: 'impaired' }],
    ['a list of PGs that is cut off', inactive(6, 128), all('impaired')],
    ['no active PG', inactive(1, 1000), all('unwritable')],
    ['no metadata server', { checks: OFFLINE }, { files: 'unwritable' }],
    ['no metadata server, and no pools read', { checks: OFFLINE, responses: NO_POOLS }, { files: 'unwritable' }],
    ['a metadata server that has crashed', { status: { fsmap: CRASHED } }, { files: 'impaired' }],
    ['paused', { checks: { OSDMAP_FLAGS: ['pauserd,pausewr flag(s) set'] } }, all('unwritable')],
  ])('%s', async (_, cluster, expected) => {
    expect(await unusable(cluster)).toEqual(expected);
  });
});

describe('room is limited by the fullest OSD', () => {
  function withGroups(pg_num: number): CephCluster {
    const pool = { pool: 1, pool_name: 'vm', type: 'replicated', size: 3, min_size: 2, pg_num, crush_rule_name: 'ssd' };
    return { storages: ['vm'], responses: { '/nodes/{node}/ceph/pool': [pool] } };
  }

  async function fitting(cluster: CephCluster, disk: string) {
    const rows = (await askCeph(cluster, 'check_capacity', { disk })).rows('candidate_storages');
    return rows
      .flatMap(({ storage, type, fits }) => (type === 'rbd' && storage !== 'far' && fits === true ? storage : []))
      .sort();
  }

  test.each<[string, CephCluster, string, string[]]>([
    ['healthy', {}, '100G', ['archive', 'ec', 'vm']],
    ['it would make the OSDs near-full, unless it is erasure-coded', {}, '120G', ['ec']],
    ['one OSD is fuller', { osds: { 0: filled(80) } }, '30G', []],
    ['an OSD of another class is fuller', { osds: { 6: filled(84) } }, '30G', ['archive', 'ec', 'vm']],
    ["an OSD takes all of its node's share", { osds: { 1: DOWN_AND_OUT } }, '60G', ['ec']],
    ['at its quota', { checks: QUOTA }, '1G', ['ec', 'vm']],
    ['near-full', { checks: { POOL_NEARFULL: ['1 pool(s) nearfull', "pool 'vm' is nearfull"] } }, '1G', ['archive', 'ec']],
    ['inactive', inactive(1, 2), '1G', ['archive', 'ec']],
    ["the pools can't be read", { responses: NO_POOLS }, '1G', []],
    ['a pool with few PGs can put most of them on one OSD', withGroups(16), '100G', []],
    ['a smaller disk leaves room for that', withGroups(16), '70G', ['vm']],
    ['many PGs spread evenly', withGroups(1024), '105G', ['vm']],
  ])('%s', async (_, cluster, disk, expected) => {
    expect(await fitting(cluster, disk)).toEqual(expected);
  });

  test("shared storage comes first, and failover isn't said to fit on a local disk", async () => {
    const best = async (disk: string) =>
      (await askCeph({ storages: OWN }, 'check_capacity', { memory: '1G', disk })).rows('candidates')[0];
    expect(await best('10G')).toMatchObject({ storage: 'ec', failover: expect.stringMatching(/^fits/) });
    const local = await best('500G');
    expect([local?.['storage'], local?.['failover']]).toEqual(['local', undefined]);
  });

  test('a list of storages has what can be written until an OSD is full', async () => {
    const { rows } = await askCeph({ osds: { 0: filled(80), 1: DOWN_AND_OUT } }, 'list_storage');
    expect(rows('storages').find(({ storage }) => storage === 'vm')).toMatchObject({ free_bytes: 15 * GIB });
  });

  test("a note says when an OSD's data would barely fit on its neighbours", async () => {
    const notes = async (cluster: CephCluster) =>
      ((await askCeph(cluster, 'get_ceph_status')).answer['notes'] ?? []).filter((note) => !note.includes('every copy'));
    expect(await notes({})).toEqual([]);
    expect(await notes({ osds: { 0: filled(35), 1: filled(49) } })).toEqual([expect.stringContaining('84%')]);
  });

  test.each([
    ['n2', 'would hang'],
    ['n1', 'may hang'],
  ])("while n1's copies are being restored, a reboot of %s", async (node, verdict) => {
    const state = 'active+undersized+degraded+remapped+backfill_wait';
    const lines = groupLines(1, 3, `${state}, acting [2,4]`);
    const cluster = { checks: { PG_DEGRADED: ['Degraded data redundancy: 3 pgs degraded', ...lines] }, groups: { [state]: 3 } };
    const { answer } = await askCeph(cluster, 'get_node_status', { node, sections: ['reboot'] });
    expect(answer['reboot']).toMatchObject({ ceph: expect.stringContaining(`on vm ${verdict}`) });
  });
});

describe("when Ceph doesn't answer", () => {
  const monitors = ['n1', 'n2', 'n3'].map((name) => ({ name, host: name, state: 'unknown' }));
  const responses = { '/cluster/ceph/status': TIMEOUT, '/nodes/{node}/ceph/osd': TIMEOUT, '/nodes/{node}/ceph/mon': monitors };

  test('that is the finding, also for its guests and storages', async () => {
    expect(await health({ responses })).toMatchObject([{ id: 'PVE-E12', severity: 'critical' }]);
    expect([await objectsOf({ responses }, 100), await objectsOf({ responses }, 103)]).toEqual([['Ceph'], []]);
    expect(Object.keys(await unusable({ responses })).sort()).toEqual(['archive', 'ec', 'files', 'vm']);
  });

  test('the reboot plan says so', async () => {
    const { answer } = await askCeph({ responses }, 'get_node_status', { node: 'n2', sections: ['reboot'] });
    expect(answer['reboot']).toMatchObject({ ceph: expect.stringContaining('monitors') });
  });

  test("Ceph's tools name the monitors, and ask once more only", async () => {
    const { rows, asked } = await askCeph({ responses }, 'get_ceph_status');
    expect(rows('daemons').map(({ name }) => name)).toEqual(['n1', 'n2', 'n3']);
    expect(asked.filter((path) => path.startsWith('/nodes/{node}/ceph/'))).toEqual(['/nodes/{node}/ceph/mon']);
    expect((await askCeph({ responses }, 'list_ceph_osds')).text).toContain('get_ceph_status');
  });

  const absent = new ApiError('not-configured', 'Ceph is not set up here.');
  test.each<[string, CephCluster]>([
    ['a slow moment', { responses: { '/cluster/ceph/status': TIMEOUT } }],
    ['an entry node without Ceph', { responses: { '/cluster/ceph/status': absent } }],
    ['an external Ceph', { responses: { ...responses, '/nodes/{node}/ceph/mon': [] }, storages: ['far'] }],
    ['what is left of a Ceph that nothing uses', { responses, storages: ['local'] }],
  ])('%s raises no alarm', async (_, cluster) => {
    expect(await health(cluster)).toEqual([]);
  });
});

describe('what was saved about "Ceph"', () => {
  const summary = 'Reduced data availability: 2 pgs inactive';
  const details = [...groupLines(1, 1, STUCK), ...groupLines(2, 1, STUCK)];
  const checks = [{ check: 'PG_AVAILABILITY', severity: 'HEALTH_WARN', summary, details, muted: false }];
  const whole = { ceph: ceph({ health: 'HEALTH_WARN', checks, osdsUp: 5 }) };
  const exact = {
    ...whole,
    cephPools: parseCephPools([1, 2].map((pool) => ({ pool, pool_name: `p${pool}`, size: 3, min_size: 2 }))),
    cephParts: { osds: parseCephOsds({ root: { type: 'osd', id: 3, ...DOWN_AND_OUT } }).osds },
  };
  const own = cephChecks.filter(({ id }) => id === 'PVE-E01' || id === 'PVE-E02');

  test('a finding that gets a more exact object is neither new nor resolved', () => {
    expect(findingsOf('E01', exact).map(({ on }) => on.name)).toEqual(['Ceph pool p1', 'Ceph pool p2']);
    expect(changesAfter(own, whole)(exact)).toEqual([]);
  });

  test('an accepted one stays accepted', () => {
    const acceptances = [
      { id: 'PVE-E01', on: 'Ceph', exact: true, fault: 'PG_AVAILABILITY', severity: 'critical' },
      { id: 'PVE-E02', on: 'Ceph', exact: true, fault: '1 down', severity: 'warning' },
    ] as const;
    const { findings, accepted } = runChecks(own, factsOf(exact), { context: checkContext(NOW * 1000, {}), acceptances });
    expect([findings.length, accepted.length]).toEqual([0, 3]);
  });
});
