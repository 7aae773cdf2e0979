import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';

test('"all" is no filter on a backup server, unless something has that name', async () => {
  const h = await openHarness({ backupServer: {} });
  onTestFinished(() => h.close());
  const readValues = async (key: string, column = key) => {
    const args = { server: 'all', state: 'any', [key]: 'all', fields: [column] };
    const { tables } = await h.as('auditor').call('list_backup_snapshots', args, { tables: true });
    return [...new Set(tables.tables.find(({ paged }) => paged).rows.flat())];
  };
  expect((await readValues('datastore')).length).toBeGreaterThan(1);

  const [store] = h.backupServer().world.datastores;
  const [group] = store.namespaces.get('');
  store.name = 'all';
  store.namespaces.set('all', [{ ...group, type: 'host', id: 'all' }]);
  expect(await readValues('datastore')).toEqual(['all']);
  expect(await readValues('namespace')).toEqual(['all']);
  expect(await readValues('name', 'group')).toEqual(['host/all']);
});
