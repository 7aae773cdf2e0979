import { describe, expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { judgeFailover } from '../../../src/models/placement/capacity.ts';
import { predictNodeLoss } from '../../../src/models/placement/node-loss.ts';
import { parseHaRules } from '../../../src/pve/ha/read-ha.ts';
import { type GivenFacts, ha, node } from '../../support/health-facts.ts';
import { modelFrom, nodeRule, resourceRule, reviewFrom, type SmallCluster } from '../../support/small-cluster.ts';
import { expectUndecided, findingsOf } from '../../support/undecided.ts';

type Rules = NonNullable<SmallCluster['rules']>;

const guests: SmallCluster['guests'] = { 100: { ha: 'started' }, 101: { ha: 'started' } };
const NEGATIVE = { affinity: 'negative', strict: 1 };
const NEW = { weight: 3 };
const placed = (...rules: Rules): GivenFacts => ({ placement: reviewFrom({ guests, rules }) });
const withN3Down = (...rules: Rules): GivenFacts => ({
  ha: ha({ 'vm:100': 'started' }, { rules: parseHaRules(rules) }),
  nodes: [node('n1'), node('n2'), node('n3', { status: 'offline' })],
});

test.each<[string, Rules, string[]]>([
  ['negative', [nodeRule('vm:100,vm:101', 'n3', NEGATIVE)], ['n2', 'n2']],
  ['negative for all other nodes', [nodeRule('vm:100', 'n2,n3', NEGATIVE)], ['no', 'n2,n3']],
  ['negative, but not strict', [nodeRule('vm:100', 'n2,n3', { affinity: 'negative' })], ['n2,n3', 'n2,n3']],
  ['with a new key', [nodeRule('vm:100', 'n1', { strict: 1, ...NEW })], ['unknown', 'n2,n3']],
  ['with a new affinity', [nodeRule('vm:100', 'n1', { affinity: 'near' })], ['unknown', 'n2,n3']],
  ['of a new type', [{ rule: 'r', type: 'order', resources: 'vm:101' }], ['n2,n3', 'unknown']],
  ['that selects in a new way', [nodeRule('', 'n1', { tags: 'web' })], ['unknown', 'unknown']],
  ['with a key of the other type', [{ ...resourceRule('negative', 'vm:100,vm:101'), strict: 0 }], ['unknown', 'unknown']],
  [
    'with a new key, for a partner',
    [nodeRule('vm:100', 'n1', NEW), resourceRule('positive', 'vm:100,vm:101')],
    ['unknown', 'unknown'],
  ],
  ['with a new key, but disabled', [nodeRule('vm:100', 'n1', { disable: 1, ...NEW })], ['n2,n3', 'n2,n3']],
  ['with the keys that the API adds', [nodeRule('vm:100', 'n2', { digest: 'a', order: 1, comment: 'b' })], ['n2', 'n2,n3']],
])('recovery under a rule %s', (_, rules, expected) => {
  const { recoveries } = predictNodeLoss(modelFrom({ guests, rules }), 'n1');
  expect(recoveries.map(({ verdict, options }) => (verdict === 'yes' ? options.join() : verdict))).toEqual(expected);
});

test("a positive node rule doesn't keep its guests together", () => {
  const { moves } = predictNodeLoss(
    modelFrom({ guests, rules: [nodeRule('vm:100,vm:101', 'n1', { affinity: 'positive' })] }),
    'n1',
  );
  expect([...moves.values()].map((move) => move.node)).toEqual(['n2', 'n3']);
});

test('the checks take a negative rule for the nodes that it leaves', () => {
  expect(findingsOf('PVE-H17', placed(nodeRule('vm:100', 'n3', NEGATIVE)))).toEqual([]);
  expect(findingsOf('PVE-H17', placed(nodeRule('vm:100', 'n1', NEGATIVE)))).toHaveLength(1);
  expect(findingsOf('PVE-H07', withN3Down(nodeRule('vm:100', 'n3', NEGATIVE)))).toEqual([]);
  expect(findingsOf('PVE-H07', withN3Down(nodeRule('vm:100', 'n1,n2', NEGATIVE)))).toHaveLength(1);
});

describe('a new key', () => {
  test.each([
    ['PVE-H07', withN3Down, 'n3'],
    ['PVE-H13', placed, 'n1'],
    ['PVE-H17', placed, 'n2'],
  ])('leaves %s undecided', (id, given, nodes) => {
    const rule = nodeRule('vm:100', nodes, { strict: 1 });
    expectUndecided(id, given(rule), given({ ...rule, ...NEW }), 'weight');
  });

  test.each([
    ['replicated to one node', { replicas: { n2: {} } }, 'n1,n2'],
    ['pinned to its disks', {}, 'n1'],
  ])('raises no alarm for a guest that is %s', (_, rest, nodes) => {
    const placement = reviewFrom({
      guests: { 100: { ha: 'started', config: { scsi0: 'tank:a' }, ...rest } },
      rules: [nodeRule('vm:100', nodes, { strict: 1, ...NEW })],
    });
    const found = healthChecks.flatMap(({ id }) => findingsOf(id, { placement }) ?? []);
    expect(found.filter(({ severity }) => severity !== 'info')).toEqual([]);
  });

  test("leaves the room for that node's guests unknown", () => {
    const model = modelFrom({
      guests: { ...guests, 102: { ha: 'started', node: 'n2' } },
      rules: [nodeRule('vm:100', 'n1', NEW)],
    });
    expect(['n1', 'n2'].map((name) => judgeFailover(model, name).verdict)).toEqual(['unknown', 'fits']);
  });
});
