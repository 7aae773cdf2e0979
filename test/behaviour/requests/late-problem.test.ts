import { expect, test } from 'vitest';
import { problemFrom } from '../../../src/api/attempt.ts';
import { timeoutError } from '../../../src/api/transport-error.ts';
import { unreachableError } from '../../../src/api/unreachable-error.ts';
import { pve } from '../../../src/pve/api/product.ts';

test("one slow request doesn't make its node unreachable", () => {
  const error = unreachableError(pve, [{ url: new URL('https://pve1:8006'), error: timeoutError('timeout', 10_000) }]);
  expect([error.kind, problemFrom(error, { node: 'pve1' }).kind]).toEqual(['unreachable', 'timeout']);
});
