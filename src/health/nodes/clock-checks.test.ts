import { expect, test } from 'vitest';
import { factsOf, NOW } from '../../../test/support/health-facts.ts';
import { checkContext } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { CLUSTER, onNode } from '../../findings/finding.ts';
import { isInFocus } from '../run/judge.ts';
import { clocksOutOfSyncCheck } from './clock-checks.ts';

const context = checkContext(NOW * 1000, {});

/** Takes how many seconds each node is ahead of this machine. The first, n1, is the entry node, and usually sets the Date header. */
function factsWith(offsets: readonly number[], dateAhead = offsets[0]) {
  return factsFor(offsets.map((ahead, index) => [`n${index + 1}`, ahead, ahead - dateAhead]));
}

function factsFor(rows: readonly [node: string, ahead: number, aheadOfEntry: number][]) {
  const clocks = new Map(rows.map(([node, ahead, aheadOfEntry]) => [node, { timezone: 'UTC', time: NOW, ahead, aheadOfEntry }]));
  return factsOf({ clocks, membership: { clustered: true, members: [{ node: 'n1', local: true }] } });
}

const blamedIn = (facts) => clocksOutOfSyncCheck.judge(facts, context).map(({ on }) => on.name);

const TIE = [`${CLUSTER.name} warning`];

const judge = (offsets: readonly number[]) => clocksOutOfSyncCheck.judge(factsWith(offsets), context);

test.each([
  ['a single node is under five minutes off', [-299], []],
  ['a single node is five minutes off', [-300], [`${CLUSTER.name} warning`]],
  ['only this machine differs, a little', [-45, -45, -45], []],
  ['only this machine differs, by an hour', [3600, 3601, 3599], [`${CLUSTER.name} warning`]],
  ['another node is wrong', [0, 540, 0], ['n2 critical']],
  ['the entry node is wrong', [540, 0, 0], ['n1 critical']],
  ['two nodes differ slightly', [-10, 0], TIE],
  ['the entry node is wrong, and this machine a little', [520, -20, -20], ['n1 critical']],
  ['no two of three nodes agree', [540, 0, -10], TIE],
  ['half of the nodes are no majority', [0, 0, 60, 60], TIE],
  ['the difference is just below the threshold', [0, 0, 4], []],
  ['the difference reaches the threshold', [0, 0, 5], ['n3 warning']],
  ['this machine shares the clock of one wrong node among three', [540, 540, 0], ['n3 critical']],
  ['this machine shares the clock of one wrong node among four', [-540, -540, -540, 0], ['n4 critical']],
  ['this machine shares the clock of the wrong entry node among four', [0, -540, -540, -540], ['n1 critical']],
  ['this machine shares the clock of the wrong entry node among three', [0, 540, 540], ['n1 critical']],
  ['this machine is near one of two nodes', [495, -45], TIE],
  ['the entry node is wrong, and this machine by an hour', [4140, 3600, 3600], ['n1 critical']],
  ['this machine is hardly nearer to either node', [-20, -14], TIE],
  ['this machine is far from both nodes', [-3600, -400], TIE],
])('%s', (_, offsets, expected) => {
  expect(judge(offsets).map(({ on, severity }) => `${on.name} ${severity}`)).toEqual(expected);
});

test.each([
  ["a proxy that shares this machine's error", [-45, -45], 0, []],
  ["a proxy that shares this machine's large error", [-600, -600], 0, [CLUSTER.name]],
  ['a proxy before a single node', [-45], 0, []],
  ['a proxy whose clock alone is wrong', [0, 0, 0], -600, []],
])('no node is blamed for the Date header of %s', (_, offsets, dateAhead, blamed) => {
  expect(blamedIn(factsWith(offsets, dateAhead))).toEqual(blamed);
});

test("the entry node has a vote even if its clock wasn't read", () => {
  const wrong = ['n2', 4140, 540];
  expect(blamedIn(factsFor([wrong]))).toEqual([CLUSTER.name]);
  expect(blamedIn(factsFor([wrong, ['n3', 3600, 0]]))).toEqual(['n2']);
});

test("a slow response doesn't make a second node look wrong", () => {
  const rows = [
    ['n1', 540, 0],
    ['n2', 0, -540],
    ['n3', 0, -535],
  ];
  expect(blamedIn(factsFor(rows))).toEqual(['n1']);
});

test("a clock isn't fixed just because no other node could be read", () => {
  const unproven = (offsets: readonly number[]) => clocksOutOfSyncCheck.cannotProveFixOf(factsWith(offsets), context);
  expect([unproven([120]), unproven([0]), unproven([120, 120])]).toEqual([[onNode('n1')], [], []]);
});

test('the difference from this machine concerns each node', () => {
  expect(isInFocus(judge([540, 540])[0].on, { node: 'n2' })).toBe(true);
});

test('a clock that could not be compared raises no alarm', () => {
  const clocks = new Map([['n1', { timezone: 'UTC', time: undefined, ahead: undefined, aheadOfEntry: undefined }]]);
  expect(clocksOutOfSyncCheck.judge(factsOf({ clocks }), context)).toEqual([]);
});

test("a missing time service explains a single node's difference, but not that of several which agree", () => {
  expect(judge([540])[0].causedBy).toEqual([{ check: CHECK.noTimeSync, node: 'n1' }]);
  expect(judge([540, 540])[0].causedBy).toBeUndefined();
});

test("the difference from this machine isn't fixed just because the nodes now differ too", () => {
  const unproven = (offsets: readonly number[]) => clocksOutOfSyncCheck.cannotProveFixOf(factsWith(offsets), context);
  expect([unproven([540, 540, 600]), unproven([0, 0, 0])]).toEqual([[CLUSTER], []]);
});

test('either side may be wrong only if no time has a majority', () => {
  const doubtsIn = (offsets) => judge(offsets).map(({ evidence }) => evidence.includes('either may be wrong'));
  expect([doubtsIn([540, 0, 0]), doubtsIn([540, 0])]).toEqual([[false], [true]]);
});

test('a tie concerns each node, names the clocks that differ most, and has another fault than a difference from this machine', () => {
  const [tie] = judge([0, 540, -10]);
  expect(tie.on.nodes).toEqual(['n1', 'n2', 'n3']);
  expect(tie.evidence).toMatch(/^n2 is .* ahead of n3/);
  expect(tie.fault).not.toBe(judge([540, 540])[0].fault);
});

test("of two nodes, one isn't fixed just because the other is off", () => {
  const membership = { members: [{ node: 'n1', local: true }, { node: 'n2' }] };
  const facts = factsOf({ clocks: factsWith([0]).clocks.data, membership });
  expect(clocksOutOfSyncCheck.cannotProveFixOf(facts, context)).toEqual([onNode('n1')]);
});

test("an entry node that isn't known doesn't vote twice", () => {
  expect(blamedIn(factsOf({ clocks: factsWith([540, 0, 0]).clocks.data }))).toEqual(['n1']);
});
