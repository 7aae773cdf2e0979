import { expect, test } from 'vitest';
import { savedLabel, shortenMessage } from './message.ts';

test('a list of steps is never cut between two steps', () => {
  const text = ['subject', '  To do:', '    * first', `    * ${'second '.repeat(50)}`].join('\n');
  expect(shortenMessage({ text }, 200, 'note').text).toBe('subject\n\nnote\n');
});

test.each(['Heartbeat', 'Sign of life'])('a message that was saved as "%s" is a silent heartbeat', (words) => {
  expect(savedLabel(`lab: ${words}`)).toEqual({ title: 'lab: Heartbeat', priority: 2 });
});
