/** Ceph with hundreds of OSDs, racks, and rules with several levels. */

import { describe, expect, test } from 'vitest';
import { parseCrushRules } from '../../../src/pve/ceph-map/crush.ts';
import { askCeph, type CephCluster, filled, groupLines } from '../../support/ceph-cluster.ts';
import { GIB } from '../../support/health-facts.ts';

const RACKS = [
  ['n1', 'a1', 'a2'],
  ['n2', 'b1', 'b2'],
  ['n3', 'c1', 'c2'],
];
const PER_HOST = 25;
const BY_RACK = ['chooseleaf firstn 0 type rack'];

function osdsOf(racks: string[][], isDown = (_: { id: number; host: string }) => false) {
  const usual = { type: 'osd', in: 1, crush_weight: 0.1, reweight: 1, total_space: 100 * GIB };
  return racks
    .flat()
    .flatMap((host, n) => Array.from({ length: PER_HOST }, (_, i) => ({ id: n * PER_HOST + i, host })))
    .map((osd) => ({ ...usual, ...osd, status: isDown(osd) ? 'down' : 'up' }));
}

function crushOf(racks: string[][], steps: string[]): string {
  const osds = osdsOf(racks);
  const bucket = (title: string, items: string[]) => `${title} {\n${items.map((item) => `\titem ${item} weight 1\n`).join('')}}`;
  const namesOn = (host: string) => osds.filter((osd) => osd.host === host).map(({ id }) => `osd.${id}`);
  return [
    ...osds.map(({ id }) => `device ${id} osd.${id} class ssd`),
    ...racks.flat().map((host) => bucket(`host ${host}`, namesOn(host))),
    ...racks.map((hosts, n) => bucket(`rack r${n}`, hosts)),
    bucket(
      'root default',
      racks.map((_, n) => `r${n}`),
    ),
    `rule ssd {\n\tstep take default\n${steps.map((step) => `\tstep ${step}\n`).join('')}\tstep emit\n}`,
  ].join('\n');
}

function inRacks(racks: string[][], isDown?: Parameters<typeof osdsOf>[1], percent = 30): CephCluster {
  const osds = osdsOf(racks, isDown).map((osd) => ({ ...osd, ...filled(percent) }));
  const down = osds.filter(({ status }) => status === 'down');
  const lines = down.map(({ id, host }) => `osd.${id} (root=default,host=${host}) is down`);
  return {
    checks: down.length === 0 ? {} : { OSD_DOWN: [`${down.length} osds down`, ...lines] },
    groups: down.length === 0 ? {} : { 'active+undersized+degraded': 400 },
    status: { osdmap: { num_osds: osds.length, num_up_osds: osds.length - down.length, num_in_osds: osds.length } },
    responses: { '/nodes/{node}/ceph/osd': { root: { children: osds } }, '/nodes/{node}/ceph/crush': crushOf(racks, BY_RACK) },
  };
}

async function stallOf(cluster: CephCluster, node: string) {
  const { answer } = await askCeph(cluster, 'get_node_status', { node, sections: ['reboot'] });
  return /would hang|may hang/.exec(JSON.stringify(answer['reboot']))?.[0];
}

describe('failure domains', () => {
  test.each([
    [BY_RACK, 'rack', 'r0'],
    [['choose firstn 0 type rack', 'chooseleaf firstn 1 type host'], 'rack', 'r0'],
    [['choose firstn 2 type rack', 'chooseleaf firstn 2 type host'], 'host', 'n1'],
    [['choosemsr 4 type host', 'choosemsr 2 type osd'], 'host', 'n1'],
    [['choose indep 0 type osd'], 'osd', 'osd.0'],
  ])('%j', (steps, domain, first) => {
    const rule = parseCrushRules(crushOf(RACKS, steps)).get('ssd');
    expect([rule?.domain, rule?.osds.get(0), rule?.osds.size]).toEqual([domain, first, 9 * PER_HOST]);
  });

  test('the smallest rack limits the room, because it holds a copy of everything', async () => {
    const small = inRacks([['n1'], ...RACKS.slice(1)], undefined, 60);
    const fits = async (disk: string) => {
      const { rows } = await askCeph(small, 'check_capacity', { disk });
      return rows('candidate_storages').find(({ storage }) => storage === 'vm')?.['fits'];
    };
    // Each of its 25 OSDs has 25 GiB left, and chance can give one nearly twice its share of the PGs.
    expect([await fits('300G'), await fits('400G')]).toEqual([true, false]);
  });

  test('while a host is down, another can be rebooted only in the same rack', async () => {
    const cluster = inRacks(RACKS, ({ host }) => host === 'a1');
    expect([await stallOf(cluster, 'n1'), await stallOf(cluster, 'n2')]).toEqual([undefined, 'would hang']);
  });

  test("a CephFS's hot standby counts as a standby", async () => {
    const served = (...others: object[]) => ({
      status: { fsmap: { 'up:standby': 0, by_rank: [{ name: 'n1', status: 'up:active' }, ...others] } },
    });
    expect(await stallOf(served(), 'n1')).toBe('would hang');
    expect(await stallOf(served({ name: 'n2', status: 'up:standby-replay' }), 'n1')).toBeUndefined();
  });
});

describe('many OSDs', () => {
  const twoHosts = inRacks(RACKS, ({ id, host }) => host === 'a1' || id === 224);
  const slow = Array.from({ length: 40 }, (_, id) => `osd.${id} observed slow operation indications in BlueStore`);
  const manySlow = {
    ...inRacks(RACKS),
    checks: {
      BLUESTORE_SLOW_OP_ALERT: ['40 OSD(s) experiencing slow operations in BlueStore', ...slow],
      PG_NOT_SCRUBBED: ['1 pgs not scrubbed in time', ...groupLines(1, 1, 'late')],
    },
  };

  test('hide neither another host nor another of the warnings', async () => {
    const textOf = async (cluster: CephCluster) => (await askCeph(cluster, 'check_health', { area: 'ceph' }, 'text')).text;
    expect(await textOf(twoHosts)).toContain('on a1, c2');
    expect(await textOf(manySlow)).toMatch(/40 OSD\(s\).*not scrubbed/);
  });

  test.each([
    [twoHosts, ['PVE-E02']],
    [manySlow, ['PVE-E01']],
  ])("share one row of a guest's answer", async (cluster, ids) => {
    const { text } = await askCeph(cluster, 'get_guest', { vmid: 101 }, 'text');
    expect(text.match(/PVE-E\d+/g)).toEqual(ids);
  });

  test("are counted in Ceph's status", async () => {
    const { answer } = await askCeph(twoHosts, 'get_ceph_status');
    expect(answer['ceph']).toMatchObject({ osds_by_node: expect.arrayContaining(['n1: 25 OSDs', 'c2: 25 OSDs (1 DOWN)']) });
  });
});

describe('an unknown code', () => {
  test.each([
    [['1 OSD(s)', 'osd.0 0.836025'], 'NEW_CODE'],
    [['1 device(s) expected to fail soon', 'MODEL_1 (n3:sdb); daemons osd.6; life expectancy between 1 and 2'], 'osd.6'],
  ])('%j is given what its words lack', async (lines, expected) => {
    const { findings } = await askCeph({ checks: { NEW_CODE: lines } }, 'check_health', { area: 'ceph' });
    expect(findings).toMatchObject([{ evidence: expect.stringContaining(expected) }]);
  });

  test('whose list of OSDs is cut off may affect every pool', async () => {
    const shown = async (...lines: string[]) =>
      (await askCeph({ checks: { NEW_CODE: ['some OSDs are ill', ...lines] } }, 'get_guest', { vmid: 100 })).findings.length;
    expect([await shown('osd.6 is ill'), await shown('osd.6 is ill', 'and 9 more...')]).toEqual([0, 1]);
  });
});
