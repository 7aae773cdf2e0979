import { expect, test } from 'vitest';
import { whereText } from './best-copy.ts';

test("a copy lies on a storage, but in a server's datastore", () => {
  expect(whereText({ storage: 'nas' })).toBe('on nas');
  expect(whereText({ storage: 'second/office on pbs' })).toBe('in second/office on pbs');
});
