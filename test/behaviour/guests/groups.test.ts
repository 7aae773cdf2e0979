import { expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { listGuests } from '../../../src/tools/guest-list/list-guests.ts';
import { askSmall, openSmall } from '../../support/ask-small-cluster.ts';
import { tableOf } from '../../support/read-answer.ts';
import { checkRandomGroups, openFleet } from './random-fleet.ts';

const CLUSTER = {
  guests: {
    100: { memory: 1_200, config: { ostype: 'l26' } },
    101: { memory: 35, node: 'n2', config: { ostype: 'l26', net1: 'virtio=BC:24:11:00:00:02,bridge=vmbr1' } },
    102: { memory: 2, node: 'n2', config: { ostype: 'l26', scsi1: '/dev/sdb' } },
    103: { memory: 1, node: 'n2', status: 'stopped', template: true, config: { ostype: 'win11' } },
  },
};

const ask = async (args) => (await askSmall(CLUSTER, 'list_guests', args)).structured;
const askText = async (args) =>
  (await runTool(listGuests, args, openSmall(CLUSTER).session, { form: 'text', maxChars: 10_000 })).text;

test('random groups agree with the plans of a cluster with an offline node and silent agents', async () => {
  const fleet = await openFleet('fast', { guests: 16, hasTrouble: true });
  for (let asked = 0; asked < 6; asked += 1) await checkRandomGroups(fleet);
});

test('totals are exact to the GiB in the text, and sorted by their amount', async () => {
  const text = await askText({ by: 'node', sort: 'memory' });
  expect(tableOf(text).map(({ value, memory }) => [value, memory])).toEqual([
    ['n1', '1200 GiB'],
    ['n2', '38 GiB'],
  ]);
  expect(text).toContain('1238 GiB');
});

test.each([
  [undefined, ['n2', 'n1']],
  ['name', ['n1', 'n2']],
  ['disk', ['n2', 'n1']],
])('sort=%s orders the groups', async (sort, values) => {
  expect((await ask({ by: 'node', sort })).groups.map(({ value }) => value)).toEqual(values);
});

test('sort=name orders numbers by their amount', async () => {
  const { groups } = await ask({ by: 'memory', sort: 'name' });
  expect(groups.map(({ value }) => value)).toEqual(['1 GiB', '2 GiB', '35 GiB', '1200 GiB']);
});

test('sort=memory orders guests by their size, not by the share in use', async () => {
  const { structured } = await askSmall({ guests: { 100: { memory: 1 }, 101: { memory: 8, uses: 1 } } }, 'list_guests', {
    sort: 'memory',
  });
  expect(structured.guests.map(({ vmid }) => vmid)).toEqual([101, 100]);
});

test('fields= adds to the usual totals, and a disk without a size is counted apart', async () => {
  const { groups, unknown, summary } = await ask({ by: 'node', fields: ['host', 'disk_size'] });
  expect(groups[0]).toMatchObject({ value: 'n2', guests: 3, running: 2, disk_size_bytes: 16 * 2 ** 30, incomplete: 1 });
  expect(unknown).toMatchObject([{ field: 'disk_size', vmids: ['102'] }]);
  expect(summary).toContain('at least');
});

test('the answer says that groups overlap, that they count templates, and what disk_size holds', async () => {
  expect(await ask({ by: 'bridge' })).toMatchObject({
    summary: expect.stringContaining('1 template'),
    notes: [expect.stringContaining('overlap'), expect.stringContaining('pending')],
  });
  expect((await ask({ by: 'node', template: false })).notes ?? []).toEqual([]);
  expect((await ask({ by: 'storage', fields: ['disk_size'] })).notes).toContainEqual(expect.stringContaining('list=disks'));
});

test('storage= narrows the groups', async () => {
  expect((await ask({ by: 'node', storage: 'tank' })).groups).toEqual([]);
});

test('guests that report no OS are grouped by their OS type, and the first line says so', async () => {
  const { groups, summary } = await ask({ by: 'os' });
  expect(groups[0]).toMatchObject({ value: 'Linux (configured)', guests: 3 });
  expect(summary).toContain('only the configured value is known for 4 guests');
});

test('if time runs out, the counts are lower bounds, and the answer says how to narrow it', async () => {
  const { lab, ask: askFleet } = await openFleet('slow', { guests: 40 });
  lab.takes = ({ path }) => (path.endsWith('config') ? 5_000 : 0);
  const answer = await askFleet({ by: 'bios' });
  const counted = answer.groups.reduce((sum, { guests }) => sum + guests, 0);
  expect(answer.summary).toMatch(new RegExp(`^Counted ${counted} of 40 guests.*time ran out with ${40 - counted} guests`));
  expect(answer).toMatchObject({ coverage: 'partial', coverage_why: expect.stringMatching(/lower bounds; node=/) });
});
