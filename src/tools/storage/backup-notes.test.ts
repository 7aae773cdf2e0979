import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseVolumes } from '../../pve/storage/read-storage-content.ts';
import { backupsByGuestNote, readRetentionNote } from './backup-notes.ts';

async function retentionWith(job: Record<string, unknown>, privilege = 'Sys.Audit') {
  const call = stubCall((path, _, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: { [privilege]: 1 } };
    if (path === '/cluster/resources') return [{ type: 'node', node: 'n1', status: 'online' }];
    if (path === '/storage') return [{ storage: 'nas', type: 'nfs', content: 'backup', 'prune-backups': 'keep-all=1' }];
    return path === '/cluster/backup' ? [{ id: 'nightly', all: 1, storage: 'nas', ...job }] : [];
  });
  return (await readRetentionNote(call, { storage: 'nas' })).data;
}

test("the retention is the job's own, or else the storage's", async () => {
  expect([...(await retentionWith({})), ...(await retentionWith({ 'prune-backups': 'keep-last=3' }))]).toMatchInlineSnapshot(`
    [
      "Retention: job nightly keeps every backup, unless /etc/vzdump.conf prunes the storage.",
      "Retention: job nightly has keep-last=3.",
    ]
  `);
});

test('no retention is named unless a job is known to write there', async () => {
  expect(await retentionWith({ enabled: 0 })).toEqual([]);
  expect(await retentionWith({ storage: 'other' })).toEqual([]);
  expect(await retentionWith({}, 'Datastore.Audit')).toEqual([]);
});

const backups = (vmid: number, length: number, size: number) =>
  parseVolumes(Array.from({ length }, (_, at) => ({ volid: `nas:${vmid}-${at}`, content: 'backup', vmid, size })));

test('many backups are summed by guest, largest first', () => {
  expect(backupsByGuestNote([...backups(100, 2, 1), ...backups(101, 2, 1)])).toEqual([]);
  expect(backupsByGuestNote([...backups(100, 30, 2 ** 20), ...backups(101, 2, 2 ** 30)])).toMatchInlineSnapshot(`
    [
      "Number of backups: guest 101 has 2 (2 GiB), guest 100 has 30 (30 MiB).",
    ]
  `);
});

test('guests with as many backups, of unknown size, are counted together', () => {
  const vmids = [100, 101, 102, 103, 103].flatMap((vmid) => Array.from({ length: 7 }, () => vmid));
  const volumes = parseVolumes(vmids.map((vmid, at) => ({ volid: `nas:${at}`, content: 'backup', vmid })));
  expect(backupsByGuestNote(volumes)).toEqual(['Number of backups: guest 103 has 14, 3 guests have 7 each.']);
});

test('counts the guests that are left out, and not their groups', () => {
  const volumes = [9, 8, 7, 6, 2, 2, 2, 1].flatMap((count, index) => backups(100 + index, count, 0));
  expect(backupsByGuestNote(volumes)[0]).toContain('4 more guests');
});
