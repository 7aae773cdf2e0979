import { expect, test } from 'vitest';
import { createCallContext } from '../../../src/api/call.ts';
import { NO_GAPS } from '../../../src/api/reading.ts';
import { checkContext } from '../../../src/findings/check.ts';
import { createResultLookup } from '../../../src/findings/check-result.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { readHealthBase } from '../../../src/health/engine/read-base.ts';
import { examine } from '../../../src/health/run/examine.ts';
import { judgeHealth } from '../../../src/health/run/judge.ts';
import { runResultsOf } from '../../../src/health/run/run-results.ts';
import { clusterCallIn } from '../../../src/pve/api/call.ts';
import { openHarness } from '../../support/harness.ts';

test('readings name their objects as findings do, so that a repair is never "no longer listed"', async () => {
  const harness = await openHarness({ coarseHistory: true, backupServer: {}, role: 'logs' });
  const call = clusterCallIn(
    createCallContext([harness.runtime.session(), ...harness.runtime.backupServers()], { budgetMs: 300_000 }),
  );
  const examined = examine(call, await readHealthBase(call), { checks: healthChecks, deep: true, isAboutAll: true });
  const { facts, inventory } = await examined.finally(() => harness.close());
  const options = { context: checkContext(call.now(), {}), focus: { node: undefined, vmid: undefined }, acceptances: [] };

  const verdict = judgeHealth(healthChecks, facts, { ...options, guests: inventory.guests });
  const usual = runResultsOf({ verdict, gaps: NO_GAPS, acceptedFileError: undefined }, ({ name }) => name);
  const resultOf = createResultLookup(usual.factValues ?? [], new Map(healthChecks.map((check) => [check.id, check])));
  expect(usual.findings.filter((finding) => resultOf(finding) === 'unlisted')).toEqual([]);
});
