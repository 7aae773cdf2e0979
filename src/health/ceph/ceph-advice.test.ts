import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { ceph, node } from '../../../test/support/health-facts.ts';

const stepsFor = (flags: string[], osdsUp = 6) =>
  findingsOf('E03', { ceph: ceph({ osdsUp }, flags) }).map(({ fault, change }) => [fault, change?.steps]);

test('under nodown, OSDs that are up prove nothing, so that flag is unset alone', () => {
  expect(stepsFor(['noout', 'nodown'])).toEqual([
    ['noout', undefined],
    ['nodown', ['ceph osd unset nodown']],
  ]);
});

test('another flag is unset only while all OSDs are up', () => {
  expect(stepsFor(['noout'])).toEqual([['noout', ['ceph osd unset noout']]]);
  expect(stepsFor(['noout'], 5)).toEqual([['noout', undefined]]);
});

test.each(['noup', 'pause'])("%s can be unset while OSDs are down, since waiting wouldn't help", (flag) => {
  expect(stepsFor([flag], 5)).toEqual([[flag, [`ceph osd unset ${flag}`]]]);
});

test('unsetting pause has a risk of its own', () => {
  const [pause, noout] = findingsOf('E03', { ceph: ceph({}, ['pause', 'noout']) });
  expect(pause?.change?.risk).not.toBe(noout?.change?.risk);
});

test('the commands run on a node with a monitor in quorum', () => {
  const given = {
    ceph: ceph({ inQuorum: ['n2', 'n3'], used: 80 }, ['noout']),
    nodes: ['n0', 'n1', 'n2'].map((name) => node(name)),
  };
  expect(findingsOf('E03', given)).toMatchObject([
    { command: 'ssh n2 ceph status', change: { steps: ['ssh n2 ceph osd unset noout'] } },
  ]);
  expect(findingsOf('E07', given)).toMatchObject([{ command: 'ssh n2 ceph df; ssh n2 ceph osd df' }]);
});
