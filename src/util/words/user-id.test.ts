import { expect, test } from 'vitest';
import { ODD_NAMES } from '../../../test/support/odd-names.ts';
import { isTokenId, tokenNameOf, userOf } from './user-id.ts';

test.each(['root', ...ODD_NAMES])('the ids of %s and of its token are told apart', (name) => {
  const user = `${name}@pve`;
  const partsOf = (id: string) => [isTokenId(id), userOf(id), tokenNameOf(id)];
  expect(partsOf(user)).toEqual([false, user, '']);
  expect(partsOf(`${user}!ci`)).toEqual([true, user, 'ci']);
});
