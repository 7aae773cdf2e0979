import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { readStorageContent } from './read-storage-content.ts';

const rights = {
  '/access': { 'Sys.Audit': 1 },
  '/vms': { 'VM.Config.Disk': 1 },
  '/storage/san': { 'Datastore.Audit': 1 },
};
const read = (plugin: string) =>
  readStorageContent(
    stubCall((path) => (path === '/access/permissions' ? rights : [])),
    { node: 'n1', storage: 'san', plugin, kinds: ['images'], content: undefined },
  );

test.each(['iscsi', 'iscsidirect'])('%s: LUNs have no owner, so guest privileges do not reveal them', async (plugin) => {
  expect(await read(plugin)).toMatchObject({
    coverage: 'partial',
    hidden: [{ what: 'LUNs on san', privilege: 'Datastore.Allocate', path: '/storage/san' }],
  });
});

test('on other storages, the guest privilege is enough to see disks', async () => {
  expect(await read('lvmthin')).toMatchObject({ coverage: 'complete', hidden: [] });
});

test('a response without a list is an error, not an empty storage', async () => {
  const call = stubCall((path) => (path === '/access/permissions' ? rights : null));
  const query = { node: 'n1', storage: 'san', plugin: 'lvmthin', kinds: ['images'], content: undefined };
  await expect(readStorageContent(call, query)).rejects.toMatchObject({ kind: 'malformed-answer' });
});
