import { expect, test } from 'vitest';
import { gapsWith } from '../../test/support/summed.ts';
import { noSuch } from './no-such.ts';

test.each([
  ['prd', ['prod', 'lab', 'prod'], true, 'There is no pool "prd".', 'Did you mean prod?'],
  ['nope', ['prod', 'with blank', 'prod'], true, 'There is no pool "nope".', "Use one of these: prod, 'with blank'."],
  ['nope', ['prod'], false, 'No pool "nope" is visible to this token.', 'Use one of these: prod.'],
  ['nope', ['prod'], true, 'There is no pool "nope".', 'The only valid value is prod.'],
  ['nope', [], true, 'There is no pool "nope"; there are none at all.', 'search_inventory shows what exists.'],
  ['nope', [], false, 'No pool "nope" is visible to this token.', 'check_token_access shows what this token can see.'],
])('%s is not among %j (complete list: %s)', (given, known, all, message, hint) => {
  const error = noSuch('pool', given, known, gapsWith(all ? 'complete' : 'unknown'));
  expect([error.message, String(error.hint)]).toEqual([message, hint]);
});

test('truncates a long list of names', () => {
  const { hint } = noSuch(
    'tag',
    'zzzzzz',
    Array.from({ length: 30 }, (_, i) => `t${i}`),
  );
  expect(hint).toMatch(/t19, \.\.\.$/);
});
