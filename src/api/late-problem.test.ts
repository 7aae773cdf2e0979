import { expect, test } from 'vitest';
import { pve } from '../pve/api/product.ts';
import { problemFrom } from './reading.ts';
import { timeoutError } from './transport-error.ts';
import { unreachableError } from './unreachable-error.ts';

test("one slow request doesn't make its node unreachable", () => {
  const error = unreachableError(pve, [{ url: new URL('https://pve1:8006'), error: timeoutError('timeout', 10_000) }]);
  expect([error.kind, problemFrom(error, { node: 'pve1' }).kind]).toEqual(['unreachable', 'timeout']);
});
