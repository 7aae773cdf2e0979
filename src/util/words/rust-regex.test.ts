import { Script } from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { regexMatches } from './rust-regex.ts';

test('a match gets at least 2 s, because a busy machine can pause even a simple one', () => {
  const run = vi.spyOn(Script.prototype, 'runInContext');
  onTestFinished(() => run.mockRestore());
  expect(regexMatches('^vm/', ['vm/100', 'ct/101'])).toEqual([true, false]);
  expect(run.mock.lastCall?.[1]?.timeout).toBeGreaterThanOrEqual(2_000);
});
