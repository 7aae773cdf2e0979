/** One outage over each transport, to prove the wiring. outages.slow.test.ts goes through the whole table. */
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { demoClusterSettings } from '../../src/cli/demo-settings.ts';
import { systemClock } from '../../src/util/time/clock.ts';
import { settingsFor } from '../support/harness.ts';
import { callTool, openHttp } from '../support/http.ts';
import { connectClient, serverEnv } from '../support/server-process.ts';
import { isCostly, type Question, TABLE, wrongLines } from './outage-table.ts';

const demo = await startDemoCluster({ release: '9.2.11', authDelayMs: 300, coarseHistory: true });
afterAll(() => demo.close());

type Ask = (...question: Question) => Promise<string>;

async function overStdio(): Promise<Ask> {
  const { client, close } = await connectClient(serverEnv(demo, 'auditor', { PROXMOX_TIMEOUT: '6' }));
  onTestFinished(close);
  return async (name, args) => {
    const { content } = await client.callTool({ name, arguments: { ...args } });
    return content.map((part) => (part.type === 'text' ? part.text : '')).join('\n');
  };
}

async function overHttp(): Promise<Ask> {
  const server = await openHttp(settingsFor({ ...demoClusterSettings(demo), timeoutMs: 3_000 }), undefined, {
    clock: systemClock,
  });
  onTestFinished(() => server.close());
  return async (name, args) => (await callTool(server.url, name, { ...args })).text;
}

test.each([
  ['quorum-lost', 'stdio', overStdio],
  ['node-hangs', 'HTTP', overHttp],
] as const)(
  '%s over %s',
  async (outage, _, open) => {
    const row = TABLE.find((one) => one.outage === outage && one.entries.join() === 'pve1');
    const lines = row?.lines?.filter(([tool, args]) => !isCostly(tool, args)) ?? [];
    expect(lines).not.toEqual([]);
    onTestFinished(() => demo.faults.clear());
    demo.faults.add(outage);
    expect(await wrongLines(await open(), lines)).toEqual([]);
  },
  60_000,
);
