import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { readHealthBase } from '../../../src/health/engine/read-base.ts';
import { readHealthFacts } from '../../../src/health/engine/read-facts.ts';
import { nodeChecks } from '../../../src/health/nodes/checks.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

const logs = await openHarness({ role: 'logs', guests: 4, frozenClock: true });
const auditor = await openHarness({ demo: logs.demo });
afterAll(async () => {
  await auditor.close();
  await logs.close();
});

const CRASHED_DAYS_AGO = [1, 3, 5];
const boot = (days: number): JournalRow => [days * DAY, 'kernel: Linux version 6.14.0'];
const hourly = Array.from({ length: 6 * 24 }, (_, n): JournalRow => [(n + 0.5) * HOUR, 'chronyd[5]: frequency is 3 ppm', 6]);
const rows: JournalRow[] = [
  ...hourly,
  ...CRASHED_DAYS_AGO.map(boot),
  [DAY + 100, 'kernel: Out of memory: Killed process 77 (wombat)', 3],
  [DAY + 90, 'watchdog-mux[8]: client watchdog expired - disable watchdog updates', 3],
  ...[3 * DAY + 2 * HOUR, 3 * DAY + 50].map((ago): JournalRow => [ago, "pvestatd[9]: storage 'nas' is not online", 3]),
  [3 * DAY + 100, 'kernel: wombat: read failed', 3],
];
giveJournal(
  logs.demo.world,
  'pve1',
  rows.sort(([a], [b]) => b - a),
);

async function evidenceFor({ session, demo }: Harness): Promise<readonly string[]> {
  const call = createCall(session);
  const boots = CRASHED_DAYS_AGO.map((days) => demo.now() / 1000 - days * DAY + 20);
  const scope = { base: await readHealthBase(call), node: 'pve1', deep: false, advice: { fullScan: '', everyFirewall: '' } };
  const crashes = { data: new Map([['pve1', boots]]), factGaps: [] };
  const { facts } = await readHealthFacts(call, new Set(['crashCauses']), scope, { crashes });
  const check = nodeChecks.find(({ id }) => id === 'PVE-N17');
  return check?.judge(facts, checkContext(demo.now(), {}))?.map(({ evidence }) => String(evidence)) ?? [];
}

test('the finding about each boot names its own cause, and quotes no line', async () => {
  const evidence = await evidenceFor(logs);
  expect(evidence).toEqual([
    expect.stringContaining("a process killed because the host was out of memory and the expiry of HA's watchdog"),
    expect.stringContaining('logged a problem in the kernel;'),
    expect.stringContaining('nothing unusual'),
  ]);
  expect(evidence.join()).not.toContain('wombat');
});

test('without the journal, it says nothing of what was logged', async () => {
  expect(await evidenceFor(auditor)).toEqual(CRASHED_DAYS_AGO.map(() => expect.not.stringContaining('logged')));
});
