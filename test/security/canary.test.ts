/**
 * T13 (test/field-faults.md): errors must not leak secrets. The demo cluster plants a secret wherever the API returns one, and
 * `test/contract/sweep` searches every tool's answers for these secrets.
 */

import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { FaultKind } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Secret } from '../../src/redact/secret.ts';
import type { ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { liftTimeLimits } from '../support/lift-time-limits.ts';
import { encodingsOf } from '../support/secret-encodings.ts';

liftTimeLimits();

/** Uses HTTPS, because some errors arise at the connection level. */
let demo: DemoCluster;
let examples: Examples;
let secrets: readonly string[];

beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 20 });
  examples = examplesFor(demo.world);
  secrets = [...demo.canaries, ...encodingsOf(demo.token('full').secret)];
});
afterAll(() => demo.close());

function leaksIn(text: string): string[] {
  return secrets.filter((secret) => text.includes(secret));
}

/** Calls every tool with its first example. */
async function askAll(options: Parameters<typeof openHarness>[0] = {}): Promise<ToolOutcome[]> {
  const harness = await openHarness({ demo, role: 'full', ...options });
  const outcomes = await Promise.all(coveredTools.map(([name, tool]) => harness.call(name, examplesOf(tool, examples)[0])));
  await harness.close();
  return outcomes;
}

const saidIn = (outcomes: readonly ToolOutcome[]): string => outcomes.map(({ text }) => text).join('\n');

describe('T13 errors', () => {
  const kinds: readonly FaultKind[] = ['status-500', 'html', 'broken-json', 'status-595', 'status-596', 'reset'];

  it.each(kinds)('%s on every request: no answer contains a secret', async (kind) => {
    const off = demo.faults.add({ kind, match: '/' });
    const outcomes = await askAll();
    off();
    expect(leaksIn(saidIn(outcomes))).toEqual([]);
    const errors = outcomes.filter(({ isError }) => isError);
    expect(errors).not.toEqual([]);
    for (const { text } of errors) expect(text.length).toBeLessThanOrEqual(1_000);
  });

  it('a wrong or malformed token secret is not echoed', async () => {
    const wrong = '0badc0de-1234-4cde-8f00-5ec2e75ec2e7';
    const outcomes = await askAll({ cluster: { tokenSecret: new Secret(wrong) } });
    for (const form of encodingsOf(wrong)) expect(saidIn(outcomes)).not.toContain(form);
    expect(outcomes.filter(({ isError }) => !isError)).toEqual([]);
  });

  it('no entry node reachable: the error lists the hosts but no credentials', async () => {
    const outcomes = await askAll({ cluster: { urls: ['https://127.0.0.1:1'] } });
    expect(leaksIn(saidIn(outcomes))).toEqual([]);
    expect(outcomes.filter(({ isError }) => !isError)).toEqual([]);
  });
});

describe('T13 without faults', () => {
  let full: Harness;
  beforeAll(async () => {
    full = await openHarness({ role: 'full', settings: { notes: true } });
  });
  afterAll(() => full.close());

  it("the server's token secret isn't echoed if an argument contains it", async () => {
    const { secret } = full.demo.token('full');
    const arguments_ = [...['node', 'name', 'storage', 'upid', 'cursor'].map((key) => ({ [key]: secret })), { [secret]: 1 }];
    const said = await Promise.all(coveredTools.flatMap(([name]) => arguments_.map((args) => full.call(name, args))));
    const text = saidIn(said);
    expect(encodingsOf(secret).filter((form) => text.includes(form))).toEqual([]);
  });

  it('nor in structured output, or in the data for the view and for export', async () => {
    const { secret } = full.demo.token('full');
    const outcome = await full.call(
      'search_inventory',
      { query: secret },
      { form: 'structured', withViewData: true, tables: true },
    );
    expect(JSON.stringify(outcome.structured)).toContain('[redacted]');
    expect(JSON.stringify(outcome)).not.toContain(secret);
  });

  it.each([false, true])('with raw=%s, configurations hide their secrets, and the text says how many', async (raw) => {
    const vmids = [...full.demo.world.guests.keys()];
    const options = { maxChars: 40_000, withViewData: true, tables: true };
    const outcomes = await Promise.all(vmids.map((vmid) => full.call('get_guest_config', { vmid, raw, notes: true }, options)));
    expect(full.demo.canaries.filter((secret) => JSON.stringify(outcomes).includes(secret))).toEqual([]);
    const hidden = outcomes.filter(({ text }) => text.includes('[redacted]'));
    expect(hidden.length).toBeGreaterThan(3);
    for (const { text } of hidden) expect(text).toMatch(/^Redacted: \d+ secret values? hidden/m);
  });
});
