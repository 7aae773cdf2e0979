import { expect, test } from 'vitest';
import { factsOf, NOW } from '../../../test/support/health-facts.ts';
import { checkContext } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { CLUSTER } from '../../findings/finding.ts';
import { isInFocus } from '../run/judge.ts';
import { clocksOutOfSyncCheck } from './clock-checks.ts';

const context = checkContext(NOW * 1000, {});

/** Takes how many seconds each node is ahead of this machine. The first, n1, is the entry node. */
function factsWith(offsets: readonly number[]) {
  const clockOf = (ahead: number) => ({ timezone: 'UTC', time: NOW + ahead, ahead, aheadOfEntry: ahead - offsets[0] });
  return factsOf({ clocks: new Map(offsets.map((ahead, index) => [`n${index + 1}`, clockOf(ahead)])) });
}

const judge = (offsets: readonly number[]) => clocksOutOfSyncCheck.judge(factsWith(offsets), context);

test.each([
  ['a single node is under five minutes off', [-299], []],
  ['a single node is five minutes off', [-300], [`${CLUSTER.name} warning`]],
  ['only this machine differs, a little', [-45, -45, -45], []],
  ['only this machine differs, by an hour', [3600, 3601, 3599], [`${CLUSTER.name} warning`]],
  ['another node is wrong', [0, 540, 0], ['n2 critical']],
  ['the entry node is wrong', [540, 0, 0], ['n1 critical']],
  ['the entry node is slightly wrong', [-10, 0], ['n1 warning']],
  ['the entry node is wrong, and this machine a little', [520, -20, -20], ['n1 critical']],
  ['the entry node and another are wrong in different ways', [540, 0, -10], ['n1 critical', 'n3 warning']],
  ['two of three nodes are wrong alike', [540, 540, 0], ['n1 critical', 'n2 critical']],
  ['this machine shares the clock of one wrong node among four', [-540, -540, -540, 0], ['n4 critical']],
  ['this machine is hardly nearer to either node', [-20, -14], ['n2 warning']],
  ['this machine is far from both nodes', [-3600, -400], ['n2 critical']],
])('%s', (_, offsets, expected) => {
  expect(judge(offsets).map(({ on, severity }) => `${on.name} ${severity}`)).toEqual(expected);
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
  expect([unproven([540, 600]), unproven([0, 60])]).toEqual([[CLUSTER], []]);
});
