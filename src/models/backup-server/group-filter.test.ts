import { expect, onTestFinished, test, vi } from 'vitest';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { filterVerdicts } from './group-filter.ts';

test.each([
  [[], [true, true, true]],
  [
    ['type:vm', 'group:ct/200', 'exclude:group:vm/103'],
    [true, false, true],
  ],
  [['exclude:type:ct'], [true, true, false]],
  [['include:regex:^vm/1\\d{1,2}$'], [true, true, false]],
  [
    ['regex:^vm/[[:digit:]]+', 'type:ct'],
    [undefined, undefined, true],
  ],
  [
    ['type:vm', 'exclude:regex:\\Avm'],
    [undefined, undefined, false],
  ],
])('%j selects %j', (filters, verdicts) => {
  expect([...filterVerdicts(filters, ['vm/100', 'vm/103', 'ct/200']).values()]).toEqual(verdicts);
});

test('a pattern that would backtrack for ever gives no verdict', () => {
  const limit = vi.spyOn(LIMIT_MS, 'regex', 'get').mockReturnValue(1);
  onTestFinished(() => limit.mockRestore());
  expect([...filterVerdicts(['regex:(a+)+$'], [`host/${'a'.repeat(60)}b`]).values()]).toEqual([undefined]);
});
