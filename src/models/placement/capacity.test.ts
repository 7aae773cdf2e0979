import { describe, expect, test } from 'vitest';
import { GIB, modelFrom, nodeRule, type SmallCluster } from '../../../test/support/small-cluster.ts';
import { judgeFailover, listNodeOutlooks } from './capacity.ts';

const failover = (cluster: SmallCluster, allGuests = true) => judgeFailover(modelFrom(cluster, { allGuests }), 'n1');
const pair = (free: number) => ({ n1: {}, n2: { free } });

describe('losing a node', () => {
  test.each([4, 64])("without HA's rules, it is unknown whether an HA guest fits into %i GiB", (free) => {
    const cluster: SmallCluster = { nodes: pair(free), guests: { 100: { ha: 'started', memory: 30, uses: 29 } } };
    const { ha } = modelFrom(cluster).facts;
    const model = modelFrom(cluster, { ha: ha && { ...ha, rules: undefined } });
    expect(judgeFailover(model, 'n1')).toMatchObject({ verdict: 'unknown', leftOut: [] });
  });

  test.each<[string, SmallCluster, string, string]>([
    ['room for everything', { nodes: pair(16), guests: { 100: { memory: 16 } } }, 'fits', 'unknown'],
    [
      'nothing runs there',
      { guests: { 100: { node: 'n2' }, 101: { status: 'stopped', memory: 999 } } },
      'nothing-runs',
      'unknown',
    ],
    ['room only for what is in use', { nodes: pair(16), guests: { 100: { memory: 32, uses: 8 } } }, 'fits-by-use', 'unknown'],
    ['no room', { nodes: pair(4), guests: { 100: { memory: 30, uses: 29 } } }, 'does-not-fit', 'does-not-fit'],
    [
      'room only if the guest were split',
      { nodes: { n1: {}, n2: { free: 20 }, n3: { free: 20 } }, guests: { 100: { memory: 33 } } },
      'does-not-fit',
      'does-not-fit',
    ],
    ['no other node', { nodes: { n1: {} }, guests: { 100: {} } }, 'no-other-node', 'no-other-node'],
    [
      'the other node is offline',
      { nodes: { n1: {}, n2: { offline: true } }, guests: { 100: {} } },
      'no-other-node',
      'no-other-node',
    ],
    [
      "the other node's figures are hidden",
      { nodes: { n1: {}, n2: { total: Number.NaN } }, guests: { 100: {} } },
      'unknown',
      'unknown',
    ],
    ["a guest's memory is unknown", { guests: { 100: { memory: Number.NaN } } }, 'unknown', 'unknown'],
    ["a guest's state is unknown", { guests: { 100: { status: 'unknown' } } }, 'unknown', 'unknown'],
  ])('%s', (_what, cluster, verdict, withHiddenGuests) => {
    expect([failover(cluster).verdict, failover(cluster, false).verdict]).toEqual([verdict, withHiddenGuests]);
  });

  test('HA guests are placed first, then the largest', () => {
    const guests = { 100: { memory: 20 }, 101: { memory: 16, ha: 'started' }, 102: { memory: 10 } };
    expect(failover({ nodes: pair(31), guests }).leftOut).toMatchObject([{ vmid: 100 }]);
  });

  test('the guests without room are chosen by their assigned memory, whatever they use', () => {
    const leftOut = (uses: number) =>
      failover({ nodes: pair(10), guests: { 100: { memory: 40 }, 101: { memory: 20, uses } } }).leftOut;
    for (const uses of [1, 20]) expect(leftOut(uses)).toMatchObject([{ vmid: 100 }, { vmid: 101 }]);
  });

  test("an HA guest goes where HA's rules send it, even if another node has room", () => {
    const cluster = { nodes: { n1: {}, n2: { free: 4 }, n3: {} }, guests: { 100: { memory: 8, ha: 'started' } } };
    expect(failover({ ...cluster, rules: [nodeRule('vm:100', 'n1,n2')] }).verdict).toBe('does-not-fit');
    expect(failover({ ...cluster, rules: [nodeRule('vm:100', 'n1', { strict: 1 })] }).pinned).toMatchObject([{ vmid: 100 }]);
  });

  test('the basic scheduler counts guests, and the static one weighs memory', () => {
    const cluster = { nodes: { n1: {}, n2: { free: 4 }, n3: {} }, guests: { 100: { memory: 8, ha: 'started' } } };
    expect(failover(cluster).verdict).toBe('does-not-fit');
    expect(failover({ ...cluster, master: 'active - static load CRS' }).verdict).toBe('fits');
  });
});

test('allocation counts only the active guests on each node', () => {
  const guests = {
    100: { memory: 16 },
    101: { memory: 4, status: 'stopped' },
    102: { memory: 4, template: true },
    103: { memory: 2, status: 'paused' },
  };
  expect(listNodeOutlooks(modelFrom({ nodes: { n1: { total: 32, free: 24 }, n2: { offline: true } }, guests }))).toMatchObject([
    { active: 2, allocated: 18 * GIB, vcpus: 2, memUsed: 8 * GIB },
    { active: 0, memUsed: undefined, cpu: undefined },
  ]);
});
