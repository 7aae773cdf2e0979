import { expect, test } from 'vitest';
import { liftTimeLimits } from '../../support/lift-time-limits.ts';
import { runCliInProcess } from '../../support/run-cli.ts';

liftTimeLimits();

test('--demo can read the journal, like the token that setup recommends', async () => {
  const words = ['get_node_log', 'node=pve1', 'lines=1', '--toolsets', 'logs', '--demo'];
  const { code, stdout } = await runCliInProcess(['call', ...words]);
  expect(code).toBe(0);
  expect(stdout).toMatch(/^\d{4}\S+Z \S+: /m);
});
