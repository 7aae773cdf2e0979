import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { readMemoryWaits } from './read-memory-waits.ts';

test.each([
  ['an ordinary check', false, 'unknown'],
  ['a report', true, 0],
])('what %s knows of the sixth fullest container', async (_, readsAll, wait) => {
  const call = stubCall(() => [{ time: 1_800_000_000, cpu: 0.1, mem: 73, pressurememorysome: 0 }], '9.2.11');
  const guests = [73, 78, 78, 78, 78, 78].map((mem, at) => ({
    vmid: 100 + at,
    node: 'n1',
    type: 'lxc',
    status: 'running',
    mem,
    maxMem: 100,
  }));
  const waits = await readMemoryWaits({ ...call, readsAll }, guests);
  expect([waits.get(100), waits.get(105)]).toEqual([wait, 0]);
});
