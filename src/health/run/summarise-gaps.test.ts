import { expect, test } from 'vitest';
import { coverageOf } from '../../api/reading.ts';
import { summariseCheckGaps } from './summarise-gaps.ts';

test.each([
  [[], 'complete'],
  [['silent-agent', 'not-applicable'], 'complete'],
  [['silent-agent', 'not-in-overview'], 'partial'],
  [['off'], 'partial'],
  [['spared'], 'partial'],
])('gaps with the causes %j leave an answer %s', (causes, coverage) => {
  const gaps = causes.map((cause) => ({ cause, why: cause }));
  expect(coverageOf(summariseCheckGaps(gaps, () => ''))).toBe(coverage);
});
