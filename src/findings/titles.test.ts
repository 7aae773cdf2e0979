import { expect, test } from 'vitest';
import type { CheckInfo } from './check.ts';
import { CLUSTER, type Finding, onNode } from './finding.ts';
import { sentenceOf, whatHappenedTo } from './titles.ts';

const check: CheckInfo = {
  id: 'PVE-N99',
  area: 'nodes',
  severity: 'warning',
  what: 'Fan slow, loud or stopped',
  headline: 'A fan of <label> is failing',
  why: 'the node gets hot',
  stake: 'service',
  about: 'node',
  thresholds: [],
};
const on = (node: string, own: Partial<Finding> = {}) => ({ check, finding: { on: onNode(node), evidence: '', ...own } });
const [slow, loud, stopped] = ['Fan slow', 'Fan loud', 'Fan stopped'].map((happened) => ({ happened }));

test.each([
  [[on('a')], check.what],
  [[on('a', slow), on('b', slow)], 'Fan slow'],
  [[on('a', slow), on('b', loud)], 'Fan slow; Fan loud'],
  [[on('a', slow), on('b', loud), on('c', stopped), on('d')], 'Fan slow; Fan loud; Fan stopped; and 1 more'],
])('a row has a title that holds for all its findings (%#)', (all, title) => {
  expect(whatHappenedTo(all)).toBe(title);
});

test.each([
  [[on('a')], 'A fan of a is failing'],
  [[on('a', { ...slow, headline: '<node> has a slow fan' })], 'a has a slow fan'],
  [[on('a', slow), on('b', loud), on('c', slow)], 'Fan slow (a, c)'],
  [[on('a', { ...slow, on: CLUSTER })], 'Fan slow'],
  [[on('a'), on('b', loud), on('c')], 'A fan of a is failing (also affected: c)'],
  [[on('a', { headline: 'Fan 1 is slow' }), on('a', { headline: 'Fan 2 is slow' })], `${check.what} (a)`],
  [[on('Ceph pool a', { happened: 'Ceph is slow' }), on('Ceph', { happened: 'Ceph is slow' })], 'Ceph is slow (pool a)'],
])('a sentence names only the objects that it is true of (%#)', (all, sentence) => {
  expect(sentenceOf(all)).toBe(sentence);
});
