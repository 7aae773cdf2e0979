import { expect, test } from 'vitest';
import { DAY, HOUR, HomeLab } from '../../support/home-lab.ts';
import { linesOf, tableOf } from '../../support/read-answer.ts';

test.each([
  ['3d', true],
  ['30d', false],
  [undefined, false],
])('with since=%s, a note says that twelve nightly failures reach back before the period: %s', async (since, isSaid) => {
  const lab = new HomeLab();
  for (let night = 0; night < 12; night += 1) lab.addTask('aptupdate', '', night * DAY + 2 * HOUR, 'apt-get failed');
  const { text } = await lab.ask('list_recent_tasks', { state: 'problem', since });
  expect(tableOf(text)[0]?.['times']).toBe('12');
  expect(linesOf(text, 'Note').some((note) => note.includes('before this period'))).toBe(isSaid);
});
