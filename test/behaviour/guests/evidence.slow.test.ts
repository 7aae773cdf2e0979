import { afterAll, expect, test } from 'vitest';
import { z } from 'zod';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { recordOf, sectionsOf } from '../../support/read-answer.ts';

const h = await openHarness();
afterAll(() => h.close());

const Findings = z.array(z.object({ id: z.string(), severity: z.string() })).default([]);

async function findingsOf(tool: string, vmid: number, by: Harness = h): Promise<string[]> {
  const { structured } = await by.call(tool, { vmid }, { form: 'structured', maxChars: 40_000 });
  return Findings.parse(structured?.['findings']).map(({ id, severity }) => `${id} ${severity}`);
}

test("get_guest begins with its findings, and doesn't show the accepted ones", async () => {
  expect(await findingsOf('get_guest', 112)).toContain('PVE-R01 critical');
  expect(sectionsOf((await h.call('get_guest', { vmid: 112 })).text)[0]).toBe('findings');
  const health = { ignore: [{ id: 'PVE-R01', on: '112-0', reason: 'known' }], thresholds: {} };
  const accepting = await openHarness({ demo: h.demo, settings: { health } });
  expect(await findingsOf('get_guest', 112, accepting)).not.toContain('PVE-R01 critical');
  await accepting.close();
});

test.each([
  ['get_guest', { vmid: 107 }],
  ['check_health', { vmid: 107 }],
  ['get_incident_timeline', { vmid: 107, since: '30d' }],
  ['list_recent_tasks', { vmid: 107, state: 'failed' }],
])('%s quotes the log of a failed start, unless the settings forbid it', async (tool, args) => {
  const quoted = await h.call(tool, args, { form: 'structured' });
  expect(quoted.structured?.['log_excerpt']).toMatch(/PVEAuthCookie=\[redacted\]\n3: kvm: .*\n4: TASK ERROR/);
  expect(sectionsOf((await h.call(tool, args, { logExcerpts: false })).text)).not.toContain('log_excerpt');
});

test('get_node_status names the container that thrashes, and the IO delay', async () => {
  const busy = await openHarness();
  const world = worldOf(busy.demo);
  const node = world.nodes.find(({ node: name }) => name === 'pve1');
  const container = [...world.guests.values()].find((g) => g.type === 'lxc' && g.node === 'pve1' && g.power === 'running');
  Object.assign(node ?? {}, { iowait: 0.45 });
  const Rows = z.object({ data: z.array(z.looseObject({ vmid: z.number().optional(), maxmem: z.number().optional() })) });
  const filled = (body: string) =>
    Rows.parse(JSON.parse(body)).data.map((row) => (row.vmid === container?.vmid ? { ...row, mem: row.maxmem } : row));
  busy.demo.faults.add({
    kind: 'changed',
    match: '/cluster/resources',
    change: ({ body }) => ({ body: JSON.stringify({ data: filled(String(body)) }) }),
  });
  const { text } = await busy.call('get_node_status', { node: 'pve1' });
  expect(recordOf(text, 'status')).toMatchObject({ io_delay: '45%' });
  const { structured } = await busy.call('get_node_status', { node: 'pve1' }, { form: 'structured' });
  const loads = structured.strain.map(({ what }) => what);
  expect(loads).toContainEqual(expect.stringMatching(`^container ${container?.vmid} .* memory limit`));
  expect(loads).toContainEqual(expect.stringContaining('IO delay 45%'));
  await busy.close();
});
