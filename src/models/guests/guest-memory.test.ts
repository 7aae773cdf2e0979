import { expect, test } from 'vitest';
import { askLive, MISSED } from '../../../test/support/live-cluster.ts';
import { GIB } from '../../../test/support/small-cluster.ts';
import { samplesOf } from '../metrics/watched.ts';
import { memoryShare } from './guest-memory.ts';

test.each([
  [4_146, 1],
  [1_024, 0.25],
  [0, 0],
  [undefined, undefined],
])('a guest of 4,096 MiB that is reported with %s MiB uses %s of its memory', (mem, share) => {
  expect(memoryShare({ mem, maxMem: 4_096 })).toBe(share);
});

test.each(['mem', 'cpu'])("QEMU's overhead doesn't take a VM's history of %s beyond 100%%", (series) => {
  const values = new Map(Object.entries({ mem: 4_146, memhost: 4_146, maxmem: 4_096, cpu: 1.02 }));
  expect(samplesOf([{ time: 60, values }], 'guest', series)).toMatchObject([{ average: 1, highest: 1 }]);
});

const STARVED = { vms: [{ live: { ballooninfo: { actual: GIB / 4, total_mem: GIB / 4, free_mem: GIB / 20 } } }] };

test.each(['get_guest', 'get_guest_status', 'get_metrics'])('%s gives the share of what the balloon leaves', async (tool) => {
  expect((await askLive({ ...STARVED, form: 'text' }, tool, { vmid: 100 })).text).toContain('80% of that is in use');
});

test.each([
  ['whose QEMU is silent', { vms: [{ cached: MISSED }] }, {}],
  ['that is stopped', { vms: [{ cached: { status: 'stopped' } }] }, {}],
  ['about the past', STARVED, { since: '3h', until: '2h' }],
  ['about its CPU', STARVED, { series: ['cpu'] }],
])("get_metrics doesn't ask a VM %s", async (_, cluster, args) => {
  expect((await askLive(cluster, 'get_metrics', { vmid: 100, ...args })).asked).not.toContain('current 100');
});

test.each([
  ['the host', { actual: GIB }],
  ['the guest', { actual: GIB, total_mem: GIB, free_mem: GIB / 2 }],
])('before release 9, the live status shows that %s reports the figure', async (reporter, ballooninfo) => {
  const vms = [{ cached: { memhost: undefined }, live: { mem: 0.99 * GIB, memhost: undefined, ballooninfo } }];
  const { answer } = await askLive({ vms }, 'get_guest_status', { vmid: 100 });
  expect(answer['status']).toMatchObject({ mem_reported_by: expect.stringContaining(reporter) });
  const { text } = await askLive({ vms, form: 'text' }, 'get_guest', { vmid: 100 });
  expect(text.includes("the host's view")).toBe(reporter === 'the host');
});

test('a list of containers has no note on ballooning', async () => {
  expect((await askLive({ vms: [{ cached: { type: 'lxc' } }] }, 'list_guests')).answer['notes']).toBeUndefined();
});

test('a plain list asks no VM, and says which share it gives if their node is full', async () => {
  const { answer, asked } = await askLive({ ...STARVED, node: { mem: 460 * GIB } }, 'list_guests');
  expect(answer).toMatchObject({ guests: [{ mem_pct: 20 }], notes: [expect.stringContaining('configured memory')] });
  expect(asked).not.toContain('current 100');
});
