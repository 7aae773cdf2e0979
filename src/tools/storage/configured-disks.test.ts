import { expect, it } from 'vitest';
import { askLabs, labWith } from '../../../test/support/several-labs.ts';

const STRUCTURED = { form: 'structured' };
const lab = () => labWith(100, 101, 102, 103, 104);
const ask = async (args, own = lab()) =>
  (await own.ask('list_storage_content', { storage: 'tank', ...args }, STRUCTURED)).structured;

it('limit=, fields= and the cursor apply to the configured disks if the storage lists nothing', async () => {
  const server = lab().serve();
  const args = { storage: 'tank', limit: 3, fields: ['vmid', 'key'] };
  const { structured: first } = await server.ask('list_storage_content', args, STRUCTURED);
  const { structured: second } = await server.ask('list_storage_content', { ...args, cursor: first.cursor }, STRUCTURED);
  await server.close();
  expect([first.volumes, first.configured_disks.length, second.cursor]).toEqual([[], 3, undefined]);
  expect([...first.configured_disks, ...second.configured_disks]).toEqual(
    [100, 101, 102, 103, 104].map((vmid) => ({ vmid, key: 'scsi0' })),
  );
});

it('a field of the volumes is still accepted, and the limit still applies', async () => {
  expect((await ask({ fields: ['volid'], limit: 2 })).configured_disks).toHaveLength(2);
});

it('each of several clusters keeps to the limit', async () => {
  const { structured } = await askLabs({ a: lab(), b: lab() }, 'list_storage_content', { storage: 'tank', limit: 2 }, STRUCTURED);
  expect(structured.configured_disks.map(({ cluster }) => cluster)).toEqual(['a', 'a', 'b', 'b']);
});

it('without limit= or fields=, the volumes stay the table that an export writes', async () => {
  const { tables } = await lab().ask('list_storage_content', { storage: 'tank' }, { tables: true });
  expect(tables.tables.find(({ paged }) => paged).name).toBe('volumes');
});
