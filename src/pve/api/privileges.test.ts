import { expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';

test('a Hidden line says so if the missing privilege would also allow changes', async () => {
  const harness = await openHarness({ nodes: 1, guests: 1, release: '9.2.11' });
  const hiddenIn = async (tool: string, args = {}) =>
    (await harness.call(tool, args, { withViewData: true })).viewData?.['hidden'];
  const [updates, guests] = [
    await hiddenIn('list_updates'),
    await harness.as('noacl').call('list_guests', {}, { withViewData: true }),
  ];
  const { text } = await harness.call('list_updates');
  await harness.close();
  expect(updates).toContainEqual(expect.objectContaining({ privilege: 'Sys.Modify', allows_changes: true }));
  expect(text).toMatch(/^Hidden: .*Sys\.Modify.* \(also allows changes\)$/m);
  expect(guests.viewData?.['hidden']).toEqual([expect.not.objectContaining({ allows_changes: true })]);
});
