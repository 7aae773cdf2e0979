import { expect, test } from 'vitest';
import { END, taskOf } from '../../../test/support/histories.ts';
import { HOUR } from '../../util/time/durations.ts';
import { nodeAt, takeoversIn } from './guest-moves.ts';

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

test('a guest that moved several times is followed through recoveries and migrations', () => {
  const tasks = [
    taskOf('vzstart', '200', 9, 9, { node: 'pve1' }),
    taskOf('vzstart', '200', 7, 7, { node: 'pve2' }),
    taskOf('vzmigrate', '200', 5, 4.9, { node: 'pve2' }),
    taskOf('vzstart', '200', 4.95, 4.95, { node: 'pve3' }),
    taskOf('vzstart', '200', 3, 3, { node: 'pve1' }),
  ];
  const at = (ago: number) => nodeAt({ vmid: 200, node: 'pve1' }, END - ago * HOUR, tasks);
  expect([8, 6, 4, 2].map(at)).toEqual(['pve1', 'pve2', 'pve3', 'pve1']);
  expect(takeoversIn(tasks).map(({ from, to }) => [from, to])).toEqual([
    ['pve1', 'pve2'],
    ['pve3', 'pve1'],
  ]);
});
