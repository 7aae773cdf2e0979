import { expect, onTestFinished, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { openStory } from '../../../test/support/ha-story.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { nodeRule, responsesOf } from '../../../test/support/small-cluster.ts';

test('a disarmed HA goes ahead of its other problems', async () => {
  const h = await openHarness({ frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  h.demo.faults.add({
    kind: 'changed',
    match: /\/ha\/status\/current/,
    change: ({ body }) => ({ status: 200, body: String(body).replace('"armed"', '"disarmed"') }),
  });
  expect((await h.call('get_ha_status')).text).toMatch(/^HA manages [^.]*\. HA is disarmed and recovers nothing\./);
});

test("a note names the resources whose guest the token can't see", async () => {
  const cluster = { guests: { 100: { ha: 'started' }, 101: { ha: 'started' } } };
  const visible = responsesOf(cluster, Math.floor(Date.now() / 1000))['/cluster/resources'].filter(({ vmid }) => vmid !== 101);
  const { structured } = await askSmall(cluster, 'get_ha_status', {}, { '/cluster/resources': visible });
  expect(String(structured.notes).match(/vm:\d+/g)).toEqual(['vm:101']);
});

test.each([
  ['no rule holds it', [], false],
  ['a rule holds it', [nodeRule('vm:100', 'n1', { strict: 1 })], true],
])('whether a failing guest on a node in maintenance is also named as unmoved if %s', async (_, rules, isNamed) => {
  const cluster = { nodes: { n1: { lrm: 'maintenance mode' }, n2: {}, n3: {} }, guests: { 100: { ha: 'started' } }, rules };
  const rows = responsesOf(cluster, Math.floor(Date.now() / 1000))['/cluster/resources'];
  const paused = rows.map((row) => (row.vmid === 100 ? { ...row, status: 'paused' } : row));
  const { structured } = await askSmall(cluster, 'get_ha_status', {}, { '/cluster/resources': paused });
  expect(structured.resources).toMatchObject([{ problem: expect.any(String) }]);
  expect(structured.summary.includes("hasn't moved 100")).toBe(isNamed);
});

test('the latest fencing follows what is wrong now, and comes before an earlier one', async () => {
  const recovered = (sid: string, from: string) =>
    `pve-ha-crm[153]: recover service '${sid}' from fenced node '${from}' to node 'pve1'`;
  const story = await openStory({
    lostAgo: 20_130,
    uptimes: { pve2: 1_000 },
    tasks: [
      { type: 'qmstart', id: 100, node: 'pve1', ago: 19_995, who: 'HA' },
      { type: 'qmstart', id: 116, node: 'pve2', ago: 100_000, who: 'HA' },
      { type: 'qmstart', id: 116, node: 'pve1', ago: 1_195, who: 'HA' },
    ],
    journals: {
      pve1: [
        [20_000, recovered('vm:100', 'pve3')],
        [1_200, recovered('vm:116', 'pve2')],
      ],
    },
  });
  const { notes } = await story.ask('get_ha_status');
  expect(notes.filter((note) => note.includes('was fenced'))).toEqual([
    expect.stringMatching(/^Node pve2 was fenced/),
    expect.stringMatching(/^Earlier, .*pve3 was fenced/),
  ]);
});
