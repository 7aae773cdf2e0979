import { describe, expect, test } from 'vitest';
import { ceph as cephFacts } from '../../../test/support/health-facts.ts';
import {
  MODEL_TIME,
  modelFrom,
  nodeRule,
  resourceRule,
  type SmallCluster,
  type SmallGuest,
} from '../../../test/support/small-cluster.ts';
import type { CephMap } from '../../pve/ceph-map/ceph-map.ts';
import { type CephStatus, parseCephOsds, parseCephPools } from '../../pve/ceph-map/parse-ceph.ts';
import { describeLoss, describeRecovery } from './loss-text.ts';
import { predictNodeLoss } from './node-loss.ts';

const loss = (cluster: SmallCluster, node = 'n1') => predictNodeLoss(modelFrom(cluster), node);
const ha = (node = 'n1', rest: SmallGuest = {}): SmallGuest => ({ ha: 'started', node, ...rest });
const strict = (resources: string, nodes: string) => nodeRule(resources, nodes, { strict: 1 });
const five = { n1: {}, n2: {}, n3: {}, n4: {}, n5: {} };
const onTank = { scsi0: 'tank:a' };

/** For each guest of n1: the nodes that HA chooses from if it restarts, otherwise the verdict and its topics. */
function outcomes(cluster: SmallCluster): readonly string[] {
  return loss(cluster).recoveries.map(({ verdict, options, obstacles }) =>
    verdict === 'yes' ? options.join() : `${verdict}: ${obstacles.map(({ what }) => what).join()}`,
  );
}

describe('where HA recovers a guest', () => {
  const one = { 100: ha() };
  const apart = resourceRule('negative', 'vm:100,vm:101');
  const together = resourceRule('positive', 'vm:100,vm:101');
  test.each<[string, SmallCluster, ...string[]]>([
    ['anywhere', { guests: one }, 'n2,n3'],
    ['pinned to its node', { guests: one, rules: [strict('vm:100', 'n1')] }, 'no: HA rule'],
    ['only preferring its node', { guests: one, rules: [nodeRule('vm:100', 'n1')] }, 'n2,n3'],
    ['the highest priority that is left', { guests: one, nodes: five, rules: [nodeRule('vm:100', 'n1:3,n4:2,n2:1')] }, 'n4'],
    ['a listed node before any other', { guests: one, rules: [nodeRule('vm:100', 'n1,n3')] }, 'n3'],
    [
      'its other node is offline',
      { guests: one, nodes: { ...five, n2: { offline: true } }, rules: [strict('vm:100', 'n1,n2')] },
      'no: HA rule',
    ],
    [
      'its other node is in maintenance',
      { guests: one, nodes: { ...five, n2: { lrm: 'maintenance mode' } }, rules: [strict('vm:100', 'n1,n2')] },
      'no: HA rule',
    ],
    [
      'a restricted group',
      { guests: { 100: ha('n1', { haRow: { group: 'g' } }) }, groups: [{ group: 'g', nodes: 'n1', restricted: 1 }] },
      'no: HA rule',
    ],
    ['a group that no longer exists', { guests: { 100: ha('n1', { haRow: { group: 'g' } }) }, groups: [] }, 'n2,n3'],
    ['away from its partner', { guests: { ...one, 101: ha('n2') }, rules: [apart] }, 'n3'],
    ['next to a stopped partner', { guests: { ...one, 101: ha('n2', { ha: 'stopped' }) }, rules: [apart] }, 'n2,n3'],
    ['away from a partner in the error state', { guests: { ...one, 101: ha('n2', { ha: 'error' }) }, rules: [apart] }, 'n3'],
    [
      'every other node has a partner',
      { guests: { ...one, 101: ha('n2'), 102: ha('n3') }, rules: [resourceRule('negative', 'vm:100,vm:101,vm:102')] },
      'no: HA rule',
    ],
    [
      'no fallback to a lower priority',
      { guests: { ...one, 101: ha('n2') }, rules: [apart, nodeRule('vm:100', 'n1,n2')] },
      'no: HA rule',
    ],
    [
      'two that must part, and one node',
      { guests: { ...one, 101: ha() }, rules: [apart, strict('vm:100,vm:101', 'n1,n2')] },
      'n2',
      'no: HA rule',
    ],
    [
      'a bundle shares its node rule',
      { guests: { ...one, 101: ha() }, rules: [together, strict('vm:101', 'n1')] },
      'no: HA rule',
      'no: HA rule',
    ],
    [
      'chained bundles share their partners',
      {
        guests: { ...one, 101: ha(), 102: ha(), 103: ha('n2') },
        rules: [together, resourceRule('positive', 'vm:101,vm:102'), resourceRule('negative', 'vm:102,vm:103')],
      },
      'n3',
      'n3',
      'n3',
    ],
    ['to the rest of its bundle', { guests: { ...one, 101: ha('n3') }, rules: [together] }, 'n3'],
    ['disarmed and frozen', { guests: { 100: ha('n1', { ha: 'freeze' }) }, armed: 'disarmed' }, 'no: HA'],
    ['disarmed and ignored', { guests: { 100: ha('n1', { ha: 'ignore' }) }, armed: 'disarming' }, 'no: HA'],
    ['without a master', { guests: one, master: 'old timestamp - dead?' }, 'no: HA'],
    ['in the error state', { guests: { 100: ha('n1', { ha: 'error' }) } }, 'no: HA'],
    ['meant to be stopped', { guests: { 100: ha('n1', { ha: 'stopped', status: 'stopped' }) } }, 'no: HA'],
    ['a lock that HA removes', { guests: { 100: ha('n1', { lock: 'backup' }) } }, 'n2,n3'],
    ['a lock that stays', { guests: { 100: ha('n1', { lock: 'create' }) } }, 'no: lock'],
    ['without quorum', { guests: one, nodes: { n1: {}, n2: {} } }, 'no: quorum'],
    ['replicas on every node', { guests: { 100: ha('n1', { config: onTank, replicas: { n2: {}, n3: {} } }) } }, 'n2,n3'],
    [
      'a replica on one of two nodes',
      { guests: { 100: ha('n1', { config: onTank, replicas: { n2: {} } }) } },
      'risky: HA choice',
    ],
    [
      'a replica on a node that HA never picks',
      { guests: { 100: ha('n1', { config: onTank, replicas: { n2: {} } }) }, rules: [nodeRule('vm:100', 'n1,n3')] },
      'no: local disks',
    ],
    [
      'one node lacks the bridge, and HA moves on',
      { guests: one, nodes: { n1: {}, n2: { vmbr0: { iface: 'vmbr1' } }, n3: {} } },
      'n2,n3',
    ],
    [
      'one node lacks the bridge, and HA may not move on',
      { guests: { 100: ha('n1', { haRow: { max_relocate: 0 } }) }, nodes: { n1: {}, n2: { vmbr0: { iface: 'vmbr1' } }, n3: {} } },
      'risky: HA choice',
    ],
    [
      'memory runs out for the second guest',
      { guests: { 100: ha('n1', { memory: 100 }), 101: ha('n1', { memory: 100 }) }, rules: [strict('vm:100,vm:101', 'n1,n2')] },
      'n2',
      'risky: memory',
    ],
  ])('%s', (_name, cluster, ...expected) => {
    expect(outcomes(cluster)).toEqual(expected);
  });
});

test.each<[string, SmallCluster, readonly string[]]>([
  ['an active LRM', { guests: { 100: ha('n2') } }, ['n2']],
  ['an LRM that is still active', { nodes: { n1: {}, n2: { lrm: 'active' } } }, ['n2']],
  ['an idle LRM', { guests: { 100: { node: 'n2' } } }, []],
  ['a dead LRM', { guests: { 100: ha('n2') }, nodes: { n1: {}, n2: { lrm: 'old timestamp - dead?' } } }, []],
  ['a disarmed LRM', { guests: { 100: ha('n2') }, nodes: { n1: {}, n2: { lrm: 'disarm mode, watchdog released' } } }, []],
  ['maintenance, with a guest left', { guests: { 100: ha('n2') }, nodes: { n1: {}, n2: { lrm: 'maintenance mode' } } }, ['n2']],
  ['maintenance, empty', { nodes: { n1: {}, n2: { lrm: 'maintenance mode' } } }, []],
  ['quorum is kept', { guests: { 100: ha('n2') }, nodes: five }, []],
])('who is fenced: %s', (_name, cluster, fenced) => {
  expect(loss({ nodes: { n1: {}, n2: {} }, ...cluster }).fenced).toEqual(fenced);
});

describe('Ceph', () => {
  const osds = (hosts: Record<string, string>) =>
    parseCephOsds({
      root: {
        children: Object.entries(hosts).map(([host, state], id) => ({
          type: 'osd',
          id,
          host,
          status: state.replace('out', 'down'),
          in: state !== 'out',
        })),
      },
    }).osds;
  const up = { n1: 'up', n2: 'up', n3: 'up' };
  const groups = (state: string) => ({ groupStates: [{ state, count: 1 }] });
  const ceph = (status: Partial<CephStatus>, hosts: Record<string, string> | undefined, size = 3): CephMap => {
    const facts = cephFacts(status);
    if (facts === 'absent') throw new Error('no Ceph');
    return { status: facts.status, osds: hosts && osds(hosts), pools: parseCephPools([{ pool_name: 'vm', size, min_size: 2 }]) };
  };
  const storages = [{ storage: 'rbd', type: 'rbd', pool: 'vm', shared: 1 }];
  const guests = { 100: ha('n1', { config: { scsi0: 'rbd:a' } }), 101: ha() };
  test.each<[string, CephMap, string]>([
    ['healthy', ceph({}, up), 'yes'],
    ['another monitor is down', ceph({ inQuorum: ['n1', 'n2'] }, up), 'no'],
    [
      'its own monitor and OSD are down',
      ceph({ inQuorum: ['n2', 'n3'], ...groups('undersized+degraded') }, { ...up, n1: 'down' }),
      'yes',
    ],
    ["another host's OSD is down", ceph(groups('undersized+degraded'), { ...up, n2: 'down' }), 'no'],
    ["another host's OSD is out, with no host to take over", ceph(groups('undersized'), { ...up, n2: 'out' }), 'no'],
    ['a fourth host has taken over', ceph({}, { ...up, n2: 'out', n4: 'up' }), 'yes'],
    ['a fourth host is still taking over', ceph(groups('degraded+backfilling'), { ...up, n2: 'out', n4: 'up' }), 'unknown'],
    ['size 2 with min_size 2', ceph({}, up, 2), 'no'],
    ['two copies on each of two hosts', ceph({}, { n1: 'up', n2: 'up' }, 4), 'yes'],
    ['the node has no OSD', ceph({}, { n2: 'up', n3: 'up' }, 2), 'yes'],
    ['copies are missing and the OSDs are unread', ceph(groups('undersized'), undefined), 'unknown'],
  ])('%s', (_name, facts, verdict) => {
    expect(loss({ storages, guests, ceph: facts }).recoveries).toMatchObject([{ verdict }, { verdict: 'yes' }]);
  });

  const stallOf = (facts: CephMap | undefined, given: SmallCluster['storages'] = storages) =>
    predictNodeLoss(modelFrom({ storages: given }, { ceph: facts }), 'n1').ceph;
  const withoutOwnOsd = { n2: 'up', n3: 'up' };

  test.each<[string, CephMap | undefined, boolean]>([
    ['its state', undefined, true],
    ['its pools', { ...ceph({}, up), pools: undefined }, true],
    ['its pools, but the node has no OSD', { ...ceph({}, withoutOwnOsd), pools: undefined }, false],
  ])('unread: %s', (_name, facts, mayStall) => {
    expect(stallOf(facts)).toEqual(mayStall ? expect.objectContaining({ isCertain: false, storages: ['rbd'] }) : undefined);
  });

  test.each<[string, CephMap, readonly string[] | undefined]>([
    ['has no standby', ceph({ mdsActive: ['n1'], mdsStandby: 0 }, up), ['files']],
    ['has no standby, on a node without OSDs', ceph({ mdsActive: ['n1'], mdsStandby: 0 }, withoutOwnOsd), ['files']],
    ['has no standby, and a pool stalls too', ceph({ mdsActive: ['n1'], mdsStandby: 0 }, up, 2), ['rbd', 'files']],
    ['has a standby', ceph({ mdsActive: ['n1'], mdsStandby: 1 }, up), undefined],
    ['is on another node', ceph({ mdsActive: ['n2'], mdsStandby: 0 }, up), undefined],
  ])("CephFS's metadata server %s", (_name, facts, stalled) => {
    expect(stallOf(facts, [...storages, { storage: 'files', type: 'cephfs', shared: 1 }])?.storages).toEqual(stalled);
  });

  test("an external cluster doesn't depend on the nodes", () => {
    const external = storages.map((storage) => ({ ...storage, monhost: '192.0.2.1' }));
    expect(loss({ storages: external, guests, ceph: ceph({ inQuorum: ['n1', 'n2'] }, up) }).ceph).toBeUndefined();
  });
});

describe('in words', () => {
  const stale = { n2: { fail_count: 400, last_sync: MODEL_TIME - 9 * 86_400 } };
  const voice = { net0: 'virtio=A,bridge=vmbr0,tag=40' };
  const toN2 = { rules: [strict('vm:100', 'n1,n2')] };
  const narrow = { vmbr0: { bridge_vids: '10' } };
  test.each<[SmallGuest, SmallCluster, string, string]>([
    [{}, {}, 'would be down; you can start it on another node', '1 guest would stop'],
    [ha(), {}, 'would be down; HA can start it on another node', 'HA would restart 1 guest'],
    [
      { status: 'stopped', template: true },
      {},
      'would be unavailable for cloning; its disks are on shared storage',
      'nothing would stop',
    ],
    [
      { status: 'stopped', config: onTank },
      {},
      'would be unavailable until the node is back (disks only on this node: scsi0 on tank)',
      'nothing would stop',
    ],
    [
      ha('n1', { config: onTank, replicas: { n2: {} } }),
      toN2,
      'would be down; HA can start it on n2 from its replica, which is 1 min old',
      'HA would restart 1 guest',
    ],
    [
      ha('n1', { config: onTank, replicas: { n2: { fail_count: 2 } } }),
      toN2,
      'would be down; HA can start it on n2 from its replica, which is 1 min old',
      'HA would restart 1 guest',
    ],
    [
      ha('n1', { config: onTank, replicas: stale }),
      toN2,
      'would be down; HA can start it on n2 from its replica, LOSING 9 d of changes (replication is failing)',
      '100 would restart from a stale replica',
    ],
    [
      ha('n1', { config: voice }),
      { nodes: { n1: {}, n2: narrow, n3: narrow } },
      "would be down; elsewhere it would have no network (vmbr0 on n2 doesn't carry VLAN 40)",
      "HA can't recover 100",
    ],
    [
      ha(),
      { nodes: { n1: {}, n2: { lrm: 'active' } } },
      'would be down; once quorum is restored, HA can start it on n2',
      '1 guest would stop; quorum would be lost, so HA would also fence n2',
    ],
  ])('case %#', (guest, cluster, forGuest, forNode) => {
    const result = loss({ ...cluster, guests: { 100: guest } });
    expect([...result.recoveries.map(describeRecovery), describeLoss(result)]).toEqual([forGuest, forNode]);
  });

  test("a guest whose configuration wasn't read is never counted as restarted", () => {
    expect(describeLoss(predictNodeLoss(modelFrom({ guests: { 100: ha() } }, { configs: undefined }), 'n1'))).toBe(
      "can't tell for 1 HA guest",
    );
  });
});

test('guests that are kept together follow the first, although HA may choose either node', () => {
  const { moves } = loss({ guests: { 100: ha(), 101: ha() }, rules: [resourceRule('positive', 'vm:100,vm:101')] });
  const move = { node: 'n2', options: ['n2', 'n3'] };
  expect([...moves.values()]).toMatchObject([move, move]);
});
