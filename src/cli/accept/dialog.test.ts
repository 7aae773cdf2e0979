import { PassThrough } from 'node:stream';
import { afterEach, expect, test, vi } from 'vitest';
import { askForConfirmation } from './dialog.ts';

afterEach(() => vi.restoreAllMocks());

function answering(answer: string, [isInput, isOutput]: readonly boolean[]) {
  const input = Object.assign(new PassThrough(), { isTTY: isInput });
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(input);
  vi.spyOn(process, 'stdout', 'get').mockReturnValue(Object.assign(new PassThrough(), { isTTY: isOutput }));
  const result = askForConfirmation('Accept?');
  input.end(answer);
  return result;
}

test.each([[[false, true]], [[true, false]]])("a pipe can't confirm (terminals: %j)", async (terminals) => {
  await expect(answering('y\n', terminals)).rejects.toMatchObject({ name: 'UsageError' });
});

test.each([
  ['y\n', true],
  ['\n', false],
  ['', false],
])('on a terminal, %j confirms: %s', async (answer, isConfirmed) => {
  expect(await answering(answer, [true, true])).toBe(isConfirmed);
});
