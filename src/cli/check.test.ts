import { expect, test } from 'vitest';
import { runCliInProcess } from '../../test/support/run-cli.ts';
// The command loads this when it runs, which would count against the test's time.
import './check.ts';

test('--optional shows a grant that allows changes after its risk', async () => {
  const { stdout } = await runCliInProcess(['check', '--demo', '--optional']);
  expect(stdout).toMatch(/Risk: .*\n +pveum role add MCPDiskWrite/);
});
