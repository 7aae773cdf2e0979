import { expect, test } from 'vitest';
import { addToBacklog, backlogFirst } from './backlog.ts';

test('reports with time for a third of the guests read each in turn', () => {
  const read: string[] = [];
  let earlier = {};
  for (let morning = 0; morning < 6; morning += 1) {
    const backlog = { earlier, today: {} };
    const [first, ...left] = backlogFirst(backlog, 'guests', ['a', 'b', 'c'], String);
    read.push(first);
    addToBacklog(backlog, 'guests', left.sort());
    earlier = backlog.today;
  }
  expect(read.join('')).toBe('abcabc');
});
