import { expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

test('a failed backup involves its target, but not the storages of the guests that it saved', async () => {
  const h = await openHarness();
  const task = h.demo.world.tasks.get('pve1')?.find(({ status }) => status === 'job errors');
  const { text } = await h.call('get_task', { upid: task?.upid });
  await h.close();
  expect(task?.log()?.join('\n')).toContain("'nas-media:");
  const objects = tableOf(text, 'related_objects').map((row) => row['what']);
  expect(objects).toEqual(['guest 116 mail-gw', 'storage pbs-main']);
});
