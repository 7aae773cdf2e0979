import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';

test('the text says what its total counts, and which data was read only in part', async () => {
  const harness = await openHarness();
  onTestFinished(() => harness.close());
  const { text } = await harness.call('check_health', { limit: 4 });
  expect(text).toMatch(/Showing 4 of the \d+ critical findings and warnings\./);
  expect(text).toContain('some file systems of running VMs');
  expect((await harness.call('check_health', { limit: 4, severity: 'info' })).text).toMatch(/Showing 4 of \d+ findings\./);
});
