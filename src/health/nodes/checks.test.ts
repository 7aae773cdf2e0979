import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { factsOf, NOW, node } from '../../../test/support/health-facts.ts';
import { checkContext } from '../../findings/check.ts';
import { nodeChecks } from './checks.ts';

test.each(['PVE-N03', 'PVE-N07'])('%s says how much of the hour was recorded, and a few minutes are no warning', (id) => {
  const foundIn = (minutes: number) => {
    const means = new Map([['n1', { share: 0.92, minutes }]]);
    const facts = factsOf({ figures: [node('n1')], cpuUse: means, ioWait: means });
    const check = nodeChecks.find((each) => each.id === id);
    const found = check?.judge(facts, checkContext(NOW * 1000, {}));
    return found?.map(({ severity = check?.severity, evidence }) => [severity, /(\d+) min/.exec(evidence)?.[1]]);
  };
  expect([4, 30, 59].map(foundIn)).toEqual([[['info', '4']], [['warning', '30']], [['warning', undefined]]]);
});

test.each([
  [3_600, 0],
  [3 * 86_400, 1],
])('an outage explains one unclean boot: a second one %i s later has %i causes', (apart, causes) => {
  const facts = factsOf({ crashes: new Map([['n1', [NOW, NOW - apart]]]) });
  const found = nodeChecks.find(({ id }) => id === 'PVE-N17')?.judge(facts, checkContext(NOW * 1000, {}));
  expect(found?.map(({ causedBy }) => causedBy?.length)).toEqual([causes, 1]);
});

const MIB = 2 ** 20;

test.each([
  [96_000, 0, 'all'],
  [96_000, 16, 'all'],
  [96_000, 32, undefined],
  [400, 8, 'all'],
  [400, 20, undefined],
])('a root file system of %i MiB with %i unused stops these writes: %s', (size, unused, stopsWrites) => {
  const figures = [node('n1', { maxDisk: size * MIB, disk: (size - unused) * MIB })];
  expect(findingsOf('N02', { figures }).map((finding) => finding.stopsWrites)).toEqual([stopsWrites]);
});
