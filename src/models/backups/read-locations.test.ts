import { expect, test } from 'vitest';
import { NOW } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { readLocations } from './read-locations.ts';

const BACKUP = { volid: 'nas:backup/vzdump-qemu-100-2027_01_14-02_00_00.vma.zst', vmid: 100, ctime: NOW, content: 'backup' };
const RESPONSES = {
  '/access/permissions': { '/storage/nas': { 'Datastore.Audit': 1, 'Datastore.Allocate': 1 } },
  '/access/acl': [],
  '/access/roles': [],
  '/cluster/resources': [{ type: 'node', node: 'n2', status: 'online' }],
  '/nodes/{node}/storage/{storage}/content': [BACKUP],
};

test.each([
  [true, 'n2'],
  [false, undefined],
])('with isUnmounted: %s, the listed backups are stranded on %s', async (isUnmounted, strandedOn) => {
  const call = stubCall((path) => RESPONSES[path]);
  const { data } = await readLocations(call, [{ node: 'n2', storage: 'nas', plugin: 'dir', shared: true, isUnmounted }], []);
  const [{ reading }] = data.readings;
  expect(reading.data.map((backup) => [backup.volid, backup.strandedOn])).toEqual([[BACKUP.volid, strandedOn]]);
});
