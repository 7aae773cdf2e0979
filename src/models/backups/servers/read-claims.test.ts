import { expect, test } from 'vitest';
import { dataOf, groupIn, WHOLE } from '../../../../test/recorded/pbs/answers.ts';
import { type Harness, type HarnessOptions, openHarness } from '../../../../test/support/harness.ts';

async function listWith(options: HarnessOptions, change: (harness: Harness) => unknown = () => undefined, args = {}) {
  const harness = await openHarness({ backupServer: {}, ...options });
  change(harness);
  const list = dataOf(await harness.call('list_backup_snapshots', args, WHOLE));
  await harness.close();
  return list;
}

test("a group in the cluster's namespace is its guest's, and so is a copy; a namesake or another owner's is not", async () => {
  const list = await listWith({}, (harness) => {
    const { namespaces } = harness.backupServer().world.datastores[0] ?? {};
    const [first, second] = namespaces?.get('prod/pve') ?? [];
    if (first !== undefined) namespaces?.set('lab', [first]);
    Object.assign(second ?? {}, { owner: 'former@pbs' });
  });
  const names = [
    'main/prod/pve vm/100',
    'second/prod/pve vm/100',
    'main/prod/pve vm/777',
    'main/lab vm/100',
    'main/prod/pve vm/101',
  ];
  expect(names.map((name) => groupIn(list, name).guest)).toEqual([
    ['demo: web-01'],
    ['demo: web-01'],
    ['demo: no such guest'],
    undefined,
    undefined,
  ]);
});

test('a guest is found by its name although its backups have no notes', async () => {
  const { groups } = await listWith({}, undefined, { name: 'pihole' });
  expect(groups.map(({ group }) => group)).toEqual(['ct/203']);
});

test("a guest that the cluster's token may not be shown is never called gone", async () => {
  expect(groupIn(await listWith({ role: 'blind-one' }), 'main/prod/pve vm/777').guest).toEqual(['demo: not visible']);
});

test('a cluster that refuses its token costs only the match', async () => {
  const list = await listWith({}, (harness) => harness.demo.faults.add('token-revoked'));
  expect([list.coverage, groupIn(list, 'main/prod/pve vm/100').state, groupIn(list, 'main/prod/pve vm/100').guest]).toEqual([
    'partial',
    'ok',
    undefined,
  ]);
});
