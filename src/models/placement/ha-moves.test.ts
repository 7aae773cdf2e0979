import { expect, test } from 'vitest';
import { NOW, task } from '../../../test/support/health-facts.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { listMigrations, migratesTooOften, movesText } from './ha-moves.ts';

const thereAndBack = (ago: number) => [
  task('hamigrate', { id: '140', node: 'a', user: 'mover@pve', start: NOW - ago }),
  task('qmigrate', { id: '140', node: 'a', start: NOW - ago + 10 }),
  task('qmigrate', { id: '140', node: 'b', start: NOW - ago + 60 }),
];

test('a request accounts for the next migration of its guest, and for no other', () => {
  const others = [
    task('qmigrate', { id: '141', start: NOW - HOUR + 5 }),
    task('hamigrate', { id: '141', user: 'mover@pve', start: NOW - 2 * HOUR }),
  ];
  const moves = listMigrations([...thereAndBack(2 * DAY), ...thereAndBack(HOUR), ...others], NOW - DAY);
  expect(moves.map(({ task: { id }, askedBy }) => [id, askedBy])).toEqual([
    ['140', undefined],
    ['140', 'mover@pve'],
    ['141', undefined],
  ]);
});

test("a migration that another user ran wasn't HA's", () => {
  expect(listMigrations([task('qmigrate', { id: '140', user: 'anna@pve' })], 0)).toMatchObject([{ askedBy: 'anna@pve' }]);
});

test('a node that is rebooted twice and a round of updates are maintenance, and leaving one node three times is restless', () => {
  const twice = listMigrations([HOUR, 2 * HOUR].flatMap(thereAndBack), 0);
  const thrice = listMigrations([HOUR, 2 * HOUR, 3 * HOUR].flatMap(thereAndBack), 0);
  const round = [...'abcde'].map((node) => ({ task: task('qmigrate', { node }), askedBy: undefined }));
  expect([twice, round, thrice].map(migratesTooOften)).toEqual([false, false, true]);
  expect(movesText(twice, NOW * 1000)).toMatchInlineSnapshot(
    `"4 migrations, the last 59 min ago: 2 from b by HA itself or ha-manager; 2 from a asked for by mover@pve"`,
  );
});

test('a failed migration uses up its request', () => {
  const failed = thereAndBack(HOUR).map((one) => (one.type === 'qmigrate' ? task(one.type, { ...one, state: 'failed' }) : one));
  expect(listMigrations(failed, 0).map(({ askedBy }) => askedBy)).toEqual([undefined, 'mover@pve']);
});
