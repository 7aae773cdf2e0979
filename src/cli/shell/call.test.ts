import { expect, it } from 'vitest';
import { runCliInProcess } from '../../../test/support/run-cli.ts';

it("a parameter's values are set apart from its description", async () => {
  const { stdout } = await runCliInProcess(['call', 'get_metrics', '--help']);
  expect(stdout.replace(/\s+/g, ' ')).toContain('Default day. Values: hour, day, week');
});
