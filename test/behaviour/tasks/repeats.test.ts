import { expect, test } from 'vitest';
import { DAY, HOUR, HomeLab } from '../../support/home-lab.ts';
import { tableOf } from '../../support/read-answer.ts';

test('a streak that began before the period is in_a_row in the text, and keeps the key times', async () => {
  const lab = new HomeLab();
  for (let night = 0; night < 12; night += 1) lab.addTask('aptupdate', '', night * DAY + 2 * HOUR, 'apt-get failed');
  const args = { state: 'problem', since: '3d' };
  expect(tableOf((await lab.ask('list_recent_tasks', args)).text)).toMatchObject([{ in_a_row: '12' }]);
  expect((await lab.ask('list_recent_tasks', args, { form: 'structured' })).structured.tasks).toMatchObject([{ times: 12 }]);
  for (const field of ['times', 'in_a_row'])
    expect(tableOf((await lab.ask('list_recent_tasks', { ...args, fields: [field] })).text)).toMatchObject([{ in_a_row: '12' }]);
});
