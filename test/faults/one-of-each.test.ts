/** One cheap case for each sweep in this folder. */
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { Fault } from 'fake-proxmox/types.ts';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { Secret } from '../../src/redact/secret.ts';
import { type HarnessOptions, openHarness } from '../support/harness.ts';
import { tableOf } from '../support/read-answer.ts';

const demo = await createLocalCluster({ authDelayMs: 0 });
afterEach(() => demo.faults.clear());

async function ask(tool: string, fault: Fault | undefined, options: HarnessOptions = {}) {
  const harness = await openHarness({ demo, ...options });
  onTestFinished(() => harness.close());
  if (fault !== undefined) demo.faults.add(fault);
  const from = demo.requests.length;
  const outcome = await harness.call(tool, {}, { form: 'structured', maxChars: 40_000 });
  return { ...outcome, sent: demo.requests.slice(from) };
}

test.each(['status-500', 'broken-json', 'status-596'] as const)(
  "T14 %s on one node costs only that node's rows",
  async (kind) => {
    const { structured } = await ask('list_certificates', { kind, match: '/nodes/pve2/' });
    expect(structured).toMatchObject({
      coverage: 'partial',
      certificates: expect.arrayContaining([expect.objectContaining({ nodes: ['pve1'] })]),
      problems: expect.arrayContaining([expect.objectContaining({ where: [{ node: 'pve2' }] })]),
    });
  },
);

test('null is not an empty list', async () => {
  const { errorKind } = await ask('list_backup_jobs', {
    kind: 'changed',
    match: '/cluster/backup',
    change: () => ({ body: '{"data":null}' }),
  });
  expect(errorKind).toBe('malformed-answer');
});

test('a field of the wrong type costs only that field', async () => {
  const change: Fault['change'] = ({ body }) => ({ body: body?.replaceAll(/"maxmem":\d+/g, '"maxmem":{"x":[]}') });
  const { text, structured } = await ask('list_guests', { kind: 'changed', match: '/cluster/resources', change });
  expect(structured?.['guests']).toHaveLength(demo.world.guests.size);
  expect(text).not.toMatch(/\bNaN\b|\[object/);
});

test.each<[number, Fault | undefined, HarnessOptions]>([
  [401, undefined, { cluster: { tokenSecret: new Secret('00000000-0000-4000-8000-000000000001') } }],
  [403, undefined, { role: 'noacl' }],
  [596, { kind: 'status-596', match: '/cluster/ha/' }, {}],
])('T30 a request that got a %i is not sent again', async (status, fault, options) => {
  const { sent } = await ask('get_ha_status', fault, options);
  const failed = sent.filter((request) => request.status === status).map(({ path }) => path);
  expect(failed).not.toEqual([]);
  expect(failed).toEqual([...new Set(failed)]);
});

test('an outage is the first finding', async () => {
  demo.faults.add('quorum-lost');
  const harness = await openHarness({ demo });
  onTestFinished(() => harness.close());
  const { text } = await harness.call('check_health', { area: ['cluster'] });
  expect(tableOf(text)[0]).toMatchObject({ id: 'PVE-Q01', severity: 'critical' });
});
