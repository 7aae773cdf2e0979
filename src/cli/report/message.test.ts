import { expect, test } from 'vitest';
import { shortened } from './message.ts';

test('a list of steps is never cut between two steps', () => {
  const text = ['subject', '  To do:', '    * first', `    * ${'second '.repeat(50)}`].join('\n');
  expect(shortened({ text }, 200, 'note').text).toBe('subject\n\nnote\n');
});
