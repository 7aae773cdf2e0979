import { expect, test } from 'vitest';
import { isDefinedFor } from './storage-kinds.ts';

test.each([
  [{}, true],
  [{ nodes: [] }, true],
  [{ nodes: ['pve1', 'pve2'] }, true],
  [{ nodes: ['pve2'] }, false],
])('whether the storage %j is defined for pve1: %s', (definition, expected) => {
  expect(isDefinedFor(definition, 'pve1')).toBe(expected);
});
