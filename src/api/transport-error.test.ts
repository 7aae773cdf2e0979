import { expect, test } from 'vitest';
import { pve } from '../pve/api/product.ts';
import { isUnsent, transportError } from './transport-error.ts';

const failure = (code: string) => Object.assign(new Error(code), { code });

test.each([
  ['no address of a name answered', new AggregateError([failure('ETIMEDOUT'), failure('ENETUNREACH')]), true],
  ['an open connection timed out', failure('ETIMEDOUT'), false],
])('whether a request is unsent if %s', (_, thrown, expected) => {
  expect(isUnsent(transportError(thrown, pve.help))).toBe(expected);
});
