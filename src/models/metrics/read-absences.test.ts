import { expect, test } from 'vitest';
import { HOUR } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { mergeStorages } from '../../pve/storage/read-storage.ts';
import { isOftenAway, readAbsences } from './read-absences.ts';

const history = (isThere: (index: number) => boolean) =>
  Array.from({ length: 112 }, (_, index) => ({ time: (index + 1) * 6 * HOUR, ...(isThere(index) && { used: 1 }) }));
const NIGHTLY = history((index) => index % 4 === 0);

test.each([
  ['is always up', history(() => true), true],
  ['has the same gaps', NIGHTLY, false],
  ["has a history that can't be read", new ApiError('timeout', 'no answer'), undefined],
])('a storage that is only there at night, on a node that %s', async (_, ofNode, isUsual) => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'storage', node: 'n1', storage: 'nas', status: 'unknown' },
  ]);
  const call = stubCall((path) => (path.includes('/storage/') ? NIGHTLY : ofNode));
  const { data } = await readAbsences(call, mergeStorages(inventory, []), inventory);
  expect(isOftenAway(data, 'nas')).toBe(isUsual);
});

test.each([
  [10, false],
  [80, true],
])('a node whose history begins at point %i of 112 is new: %s', async (first, isOfNewNode) => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'storage', node: 'n1', storage: 'nas', status: 'unknown' },
  ]);
  const call = stubCall((path) => history((index) => index >= first && (index < 108 || !path.includes('/storage/'))));
  expect((await readAbsences(call, mergeStorages(inventory, []), inventory)).data).toMatchObject([{ isOfNewNode }]);
});
