import { parseCephDaemons, parseCephPools } from '../../../src/pve/ceph-map/parse-ceph.ts';
import { ceph, node } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const pools = (...list: readonly (readonly [name: string, size: number, minSize: number, used?: number])[]) => ({
  cephPools: parseCephPools(
    list.map(([pool_name, size, min_size, percent_used]) => ({ pool_name, size, min_size, percent_used })),
  ),
});
const damaged = (muted: boolean) => ({
  check: 'PG_DAMAGED',
  severity: 'HEALTH_ERR',
  summary: '1 pg inconsistent',
  details: [],
  muted,
});
const reported = (check: string, ...details: string[]) => ({
  check,
  severity: 'HEALTH_WARN',
  summary: 'x',
  details,
  muted: false,
});
const nearFull = (...osds: string[]) => ({
  ceph: ceph({ health: 'HEALTH_WARN', checks: [reported('OSD_NEARFULL', ...osds.map((osd) => `${osd} is near full`))] }),
});
const down = (...osds: string[]) => ({
  ceph: ceph({
    osdsUp: 6 - osds.length,
    checks: [reported('OSD_DOWN', ...osds.map((osd) => `${osd} (root=default,host=n1) is down`))],
  }),
});
const nodes = ['n1', 'n2', 'n3'].map((name) => node(name));

export const cases: Cases = {
  'PVE-E01': {
    fires: nearFull('osd.1'),
    on: ['Ceph osd.1:warning'],
    second: nearFull('osd.1', 'osd.2'),
    near: [{ ceph: ceph() }, { ceph: 'absent' }],
  },
  'PVE-E02': {
    fires: down('osd.1'),
    on: ['Ceph osd.1'],
    second: down('osd.1', 'osd.2'),
    near: [{ ceph: ceph() }, { ceph: ceph({ osds: undefined }) }],
  },
  'PVE-E03': {
    fires: { ceph: ceph({}, ['noout']) },
    on: ['Ceph:warning'],
    second: { ceph: ceph({}, ['noout', 'norecover']) },
    near: [{ ceph: ceph() }],
  },
  'PVE-E04': {
    fires: {
      ceph: ceph(
        {},
        [],
        [
          { kind: 'mon', version: '19.2.3', who: ['n1'] },
          { kind: 'osd', version: '18.2.7', who: ['osd.1'] },
        ],
      ),
    },
    on: ['Ceph'],
    second: 'the daemons have one major release or several',
    near: [
      {
        ceph: ceph(
          {},
          [],
          [
            { kind: 'mon', version: '19.2.3', who: ['n1'] },
            { kind: 'node', version: '19.2.2', who: ['n2'] },
          ],
        ),
      },
    ],
  },
  'PVE-E05': {
    fires: { ceph: ceph({ inQuorum: ['n1', 'n2'] }) },
    on: ['Ceph mon.n3'],
    second: { ceph: ceph({ inQuorum: ['n1'] }) },
    near: [{ ceph: ceph() }],
  },
  'PVE-E06': {
    fires: { ceph: ceph({ managerAvailable: false }) },
    on: ['Ceph'],
    second: 'only one manager is active',
    near: [{ ceph: ceph() }],
  },
  'PVE-E07': {
    fires: { ceph: ceph({ used: 80 }), ...pools(['ssd', 3, 2, 0.88]) },
    on: ['Ceph:warning', 'Ceph pool ssd'],
    second: { ceph: ceph({ used: 80 }), ...pools(['ssd', 3, 2, 0.88], ['hdd', 3, 2, 0.88]) },
    near: [{ ceph: ceph({ used: 70 }), ...pools(['ssd', 3, 2, 0.7]) }],
  },
  'PVE-E08': { fires: { ceph: ceph({ osdsIn: 5 }) }, on: ['Ceph'], near: [{ ceph: ceph() }] },
  'PVE-E09': {
    fires: pools(['one', 1, 1], ['lax', 2, 1], ['tight', 2, 2]),
    on: ['Ceph pool one', 'Ceph pool lax:warning', 'Ceph pool tight:warning'],
    second: pools(['one', 1, 1], ['lax', 2, 1], ['tight', 2, 2], ['new', 2, 1]),
    near: [pools(['vm', 3, 2], ['erasure', 6, 5], ['.mgr', 1, 1])],
  },
  'PVE-E10': {
    fires: { ceph: ceph({ monitors: ['n1'] }), nodes },
    on: ['Ceph'],
    second: 'a cluster has one set of monitors',
    near: [
      { ceph: ceph(), nodes },
      { ceph: 'absent', nodes },
      { ceph: ceph({ monitors: ['n1'] }), nodes: nodes.slice(0, 1) },
    ],
  },
  'PVE-E11': {
    fires: { ceph: ceph({ checks: [damaged(true)] }) },
    on: ['Ceph'],
    second: { ceph: ceph({ checks: [damaged(true), { ...damaged(true), check: 'OSD_FULL' }] }) },
    near: [{ ceph: ceph({ checks: [damaged(false)] }) }],
  },
  'PVE-E12': {
    fires: { silentMonitors: parseCephDaemons('mon', [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }]) },
    on: ['Ceph'],
    second: 'a cluster has one set of monitors',
    near: [{ silentMonitors: [] }],
  },
};
