import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { readStorageContent } from './read-storage-content.ts';

const rights = {
  '/access': { 'Sys.Audit': 1 },
  '/vms': { 'VM.Config.Disk': 1 },
  '/storage/san': { 'Datastore.Audit': 1 },
};
const RESPONSES = { '/access/permissions': rights, '/cluster/resources': [{ type: 'node', node: 'n1', status: 'online' }] };
const read = (plugin: string) =>
  readStorageContent(
    stubCall((path) => RESPONSES[path] ?? []),
    { node: 'n1', storage: 'san', plugin, kinds: ['images'], content: undefined },
  );

test.each(['iscsi', 'iscsidirect'])('%s: LUNs have no owner, so guest privileges do not reveal them', async (plugin) => {
  expect(summed(await read(plugin))).toMatchObject({
    coverage: 'partial',
    hidden: [{ what: 'LUNs on san', privilege: 'Datastore.Allocate', path: '/storage/san' }],
  });
});

test('on other storages, the guest privilege is enough to see disks', async () => {
  expect(summed(await read('lvmthin'))).toMatchObject({ coverage: 'complete', hidden: [] });
});

test('a response without a list is an error, not an empty storage', async () => {
  const call = stubCall((path) => RESPONSES[path] ?? null);
  const query = { node: 'n1', storage: 'san', plugin: 'lvmthin', kinds: ['images'], content: undefined };
  await expect(readStorageContent(call, query)).rejects.toMatchObject({ kind: 'malformed-answer' });
});
