import { expect, test } from 'vitest';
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
