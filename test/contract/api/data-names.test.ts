import { expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';

test.each([pve, pbs])('a failed request to $name can name its data', ({ endpoints, dataNames }) => {
  const unnamed = Object.keys(endpoints).filter((path) => !dataNames?.some(([pattern]) => pattern.test(path)));
  const advice =
    "add a pattern for these endpoints to the product's `dataNames`; those of Proxmox VE are in src/pve/api/data-names.ts";
  expect(unnamed, advice).toEqual([]);
});
