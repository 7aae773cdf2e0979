import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { homeFor, startBareNode } from '../../../test/support/mornings.ts';
import { runCliInProcess } from '../../../test/support/run-cli.ts';

liftTimeLimits();

it("a parameter's values are set apart from its description", async () => {
  const { stdout } = await runCliInProcess(['call', 'get_metrics', '--help']);
  expect(stdout.replace(/\s+/g, ' ')).toContain('Default day. Values: hour, day, week');
});

it("an empty list writes its CSV header, and exits with 3 while a cluster can't be read", async () => {
  const demo = await startBareNode();
  onTestFinished(() => demo.close());
  const { folder, env } = homeFor(demo);
  const cluster = { urls: [env.PROXMOX_URL], tokenId: env.PROXMOX_TOKEN_ID, tokenSecretEnv: 'SECRET' };
  const config = join(folder, 'two.json');
  writeFileSync(config, JSON.stringify({ clusters: { home: { ...cluster, caFile: 'ca.pem' }, untrusted: cluster } }));
  const words = ['call', 'list_guests', 'status=locked', '--output', 'csv', '--config', config];
  const { code, stdout } = await runCliInProcess(words, { HOME: folder, SECRET: env.PROXMOX_TOKEN_SECRET });
  expect([code, stdout]).toEqual([3, expect.stringMatching(/^\ufeffcluster,vmid,.*\r\n$/)]);
});

it.each([
  [['--json'], 3],
  [['--json', '--limit', '1'], 1],
  [['--json', '{"limit":2}', '--json'], 2],
])('%j prints JSON with %i rows', async (flags, count) => {
  const { stdout } = await runCliInProcess(['call', 'list_nodes', '--demo', ...flags]);
  expect(JSON.parse(stdout).nodes).toHaveLength(count);
});
