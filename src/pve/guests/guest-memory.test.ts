import { expect, test } from 'vitest';
import { samplesOf } from '../../models/metrics/watched.ts';
import { memoryShare } from './guest-memory.ts';

test.each([
  [4_146, 1],
  [1_024, 0.25],
  [0, 0],
  [undefined, undefined],
])('a guest of 4,096 MiB that is reported with %s MiB uses %s of its memory', (mem, share) => {
  expect(memoryShare({ mem, maxMem: 4_096 })).toBe(share);
});

test.each(['mem', 'cpu'])("QEMU's overhead doesn't take a VM's history of %s beyond 100%%", (series) => {
  const values = new Map(Object.entries({ mem: 4_146, memhost: 4_146, maxmem: 4_096, cpu: 1.02 }));
  expect(samplesOf([{ time: 60, values }], 'guest', series)).toMatchObject([{ average: 1, highest: 1 }]);
});
