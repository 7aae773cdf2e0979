import { expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { checkHealth } from '../../../src/tools/health/check-health.ts';
import { openHarness } from '../../support/harness.ts';

test("an entry that matches nothing is named to the owner's token, but not to a caller's own", async () => {
  const ignore = [{ id: 'PVE-G03', on: 'payroll-db', reason: 'r' }];
  const harness = await openHarness({ settings: { health: { ignore, thresholds: {} } } });
  const { runtime } = harness;
  const { id, secret } = harness.demo.token('scoped');
  const names = async (session) =>
    (await runTool(checkHealth, { check: ['G03'] }, session, { form: 'text', maxChars: 10_000 })).text.includes('payroll-db');
  const owner = runtime.session();
  expect([await names(owner), await names(runtime.sessionFor(owner.name, id, secret, 'guest'))]).toEqual([true, false]);
  await harness.close();
});
