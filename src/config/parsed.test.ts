import { expect, test } from 'vitest';
import { parseJsonFile } from './json-file.ts';
import { withEntryPosition } from './parsed.ts';

test('a problem gets the subject "entry" only in a list of several', () => {
  const problem = { what: 'is empty', accepts: 'a name' };
  expect(withEntryPosition(0, ['a'], problem)).toEqual(problem);
  expect(withEntryPosition(0, ['a', 'b'], problem)).toMatchObject({ hasSubject: true });
});

test.each(['', '{', '{"a":1,"a":2}'])('the problem of the file %j has its own subject', (text) => {
  expect(parseJsonFile(text).fault).toMatchObject({ hasSubject: true });
});
