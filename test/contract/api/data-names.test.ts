import { expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';

test.each([pve, pbs])('a failed request to $name can name its data', ({ endpoints, dataNames }) => {
  const unnamed = Object.keys(endpoints).filter((path) => !dataNames?.some(([pattern]) => pattern.test(path)));
  expect(unnamed).toEqual([]);
});
