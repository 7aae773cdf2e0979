/** Runs each outage in outage-table.ts without an MCP server, advancing the clock instead of waiting. */
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../src/util/time/clock.ts';
import { untimedClock } from '../support/clocks.ts';
import { openHarness } from '../support/harness.ts';
import { CLUSTER_AND_NODES, isCostly, KINDS, lacksIn, type Question, TABLE, wrongLines } from './outage-table.ts';

let demo: DemoCluster;
beforeAll(async () => {
  demo = await startDemoCluster({ release: '9.2.11', authDelayMs: 300, entryNodes: ['pve1', 'pve2'], coarseHistory: true });
});
afterEach(() => demo.faults.clear());
afterAll(() => demo.close());

/** How far the program's clock is ahead of the machine's, in milliseconds. */
let ahead = 0;

test.each(TABLE)('$outage, via $entries', async ({ outage, entries, atOnce, culprit, lines = [] }) => {
  const urls = entries.map((name) => demo.entryNodes.find(({ node }) => node === name)?.url ?? '');
  // Time limits apply only during the outage, or a busy machine would make the healthy cluster look ill.
  const timers = vi.spyOn(systemClock, 'after').mockImplementation(untimedClock.after);
  onTestFinished(() => timers.mockRestore());
  // Both this timeout and the demo cluster's delays are shorter than the defaults.
  const h = await openHarness({ demo, cluster: { urls, timeoutMs: 2_000 }, clock: () => Date.now() + ahead });
  const ask = async (tool: string, args: Readonly<Record<string, unknown>>) => (await h.call(tool, args)).text;
  const askEach = async (questions: readonly Question[]): Promise<string[]> => {
    const answers: string[] = [];
    for (const question of questions) answers.push(await ask(...question));
    return answers;
  };
  // This also warms the caches while the cluster is still healthy.
  const usual = (await askEach(KINDS)).map(lacksIn);
  for (const [tool, args] of lines) await ask(...(isCostly(tool, args) ? CLUSTER_AND_NODES : ([tool, args] as const)));
  timers.mockReset();
  demo.faults.add(outage);
  // Advance the clock so that the lists, which are cached for two seconds, expire.
  if (atOnce === undefined) ahead += 2_500;
  expect(await wrongLines(ask, lines)).toEqual([]);
  const lacksMore = (text: string, i: number): boolean => lacksIn(text).some((lack) => !usual[i]?.includes(lack));
  const blamedOnNobody = (await askEach(KINDS)).filter((text, i) => lacksMore(text, i) && culprit?.test(text) !== true);
  expect(blamedOnNobody).toEqual([]);

  demo.faults.clear();
  ahead += 10_500;
  expect(await ask('get_guest_status', { vmid: 124 })).toMatch(/^ci-node \(VM 124\) on pve2 is running/);
  timers.mockImplementation(untimedClock.after);
  expect((await askEach(KINDS)).map(lacksIn)).toEqual(usual);
  await h.close();
});
