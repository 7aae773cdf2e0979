import { expect, test } from 'vitest';
import { gapsWith } from '../../../test/support/summed.ts';
import { whatWasRead } from './what-was-read.ts';

test.each([
  [true, {}, {}],
  [false, { moreTasks: true }, {}],
  [false, {}, gapsWith('partial')],
  [false, {}, { problems: [{ node: 'pve1' }] }],
])('with the whole journal read, is_whole is %s for %j and %j', (isWhole, sources, gaps) => {
  const { period } = whatWasRead(
    { digests: [{ node: 'pve1', isWhole: true, from: 0 }], hosts: [], moreTasks: false, ...sources },
    { nodes: [{ node: 'pve1', status: 'online' }] },
    { from: 0, to: 60 },
    { ...gapsWith('complete'), ...gaps },
  );
  expect(period.is_whole).toBe(isWhole);
});
