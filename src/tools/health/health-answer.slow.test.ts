import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

test('the text says what its total counts, and which data was read only in part', async () => {
  const harness = await openHarness();
  onTestFinished(() => harness.close());
  const { text } = await harness.call('check_health', { limit: 4 });
  expect(text).toMatch(/Showing 4 of the \d+ critical findings and warnings\./);
  expect(text).toContain('some file systems of running VMs');
  expect((await harness.call('check_health', { limit: 4, severity: 'info' })).text).toMatch(/Showing 4 of \d+ findings\./);
});

test('with check=, the text gives objects with long evidence a row each, while the data keeps them together', async () => {
  const harness = await openHarness();
  onTestFinished(() => harness.close());
  const jobs = ['backup-nightly', 'backup-two', 'backup-weekly-all'];
  const { text } = await harness.call('check_health', { check: ['B14'] });
  const warnings = tableOf(text).filter((row) => row['severity'] === 'warning');
  expect(warnings.map((row) => row['on'])).toEqual(jobs);
  const { structured } = await harness.call('check_health', { check: ['B14'] }, { form: 'structured' });
  expect(structured).toMatchObject({ findings: [{ severity: 'critical' }, { severity: 'warning', on: jobs }] });
});
