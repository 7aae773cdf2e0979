import { expect, test } from 'vitest';
import { END, taskOf } from '../../../test/support/histories.ts';
import { HOUR } from '../../time/durations.ts';
import { nodeAt } from './guest-location.ts';

test('a guest was on the node of its next migration that succeeded', () => {
  const tasks = [
    taskOf('qmigrate', '100', 3, 2, { node: 'second' }),
    taskOf('qmigrate', '100', 7, 6, { node: 'first' }),
    taskOf('qmigrate', '101', 9, 8, { node: 'other' }),
    taskOf('qmigrate', '100', 1, 0, { node: 'other', state: 'failed' }),
  ];
  const nodes = [10, 4, 1.5].map((hours) => nodeAt({ vmid: 100, node: 'present' }, END - hours * HOUR, tasks));
  expect(nodes).toEqual(['first', 'second', 'present']);
});
