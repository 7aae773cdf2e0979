import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { openWorkers } from '../../../test/support/node-workers.ts';
import { headlineOf, linesOf, tableOf } from '../../../test/support/read-answer.ts';

describe('list_storage_content', () => {
  let h: Harness;
  beforeAll(async () => {
    // Later releases refuse an auditor the prune preview.
    h = await openHarness({ release: '9.2.11' });
  });
  afterAll(() => h.close());

  const backupsIn = (storage: string, node: string) => h.demo.world.backups(storage, node);

  test('without storage=, lists ISO images on all storages and reports unreadable storages', async () => {
    const { text } = await h.call('list_storage_content', { content: 'iso' });
    expect(tableOf(text).map((r) => [r['volid'], r['node']])).toEqual([
      ['ceph-fs:iso/ubuntu-24.04.3-live-server-amd64.iso', ''],
      ['local:iso/debian-13.2.0-amd64-netinst.iso', 'pve1'],
      ['local:iso/virtio-win-0.1.271.iso', 'pve1'],
      ['local:iso/Übung Ä.iso', 'pve1'],
      ['nas-backup:iso/proxmox-ve_9.1-1.iso', ''],
    ]);
    expect(text).toContain('Problem: storage nas-media (unreachable)');
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(text).toContain('Note: No matching volumes on local (pve2).');
    const templates = await h.call('list_storage_content', { storage: 'local', content: 'vztmpl' });
    expect(tableOf(templates.text).map((r) => r['node'])).toEqual(['pve2', 'pve1']);
  });

  test('backups of all storages are grouped by guest, flawed ones first', async () => {
    const { text } = await callAs(h.demo, 'logs', 'list_storage_content', { content: 'backup' });
    expect(text).toMatch(
      /^Found at least (\d+) backups on 5 storages\. Of the \1 that could be checked, 2 are empty or damaged\./,
    );
    const rows = tableOf(text);
    expect(rows.slice(0, 2).map((r) => [r['vmid'], r['issues']])).toEqual([
      ['200', expect.stringMatching(/^failed verification \(pbs-main, /)],
      ['220', expect.stringMatching(/^only 161 bytes \(backup-dir, /)],
    ]);
    expect(rows.find((r) => r['vmid'] === '9001')).toMatchObject({ guest: '(no such guest)', backups: '1' });
    expect(text.length).toBeLessThan(3_000);
    // The default token can't see backup sizes, so the answer must not claim that any backup is intact.
    expect((await h.call('list_storage_content', { content: 'backup' })).text).toMatch(
      /^.* Can't tell whether any is empty or damaged\..*can't see .*backup sizes and verification\./,
    );
    const one = await callAs(h.demo, 'logs', 'list_storage_content', { content: 'backup', vmid: 220 });
    expect(tableOf(one.text).map((r) => r['size'])).toContain('161 B');
  });

  test('without any filter, volumes are counted, not listed', async () => {
    const { text } = await h.call('list_storage_content');
    expect(tableOf(text).find((r) => r['storage'] === 'nas-backup')).toMatchObject({
      content: 'backup',
      volumes: String(backupsIn('nas-backup', 'pve1').length),
    });
    expect(text.length).toBeLessThan(2_500);
  });

  test('T5 the auditor sees every backup on a file storage through the prune dry run', async () => {
    const { text } = await h.call('list_storage_content', { storage: 'nas-backup', content: 'backup' }, { maxChars: 40_000 });
    expect(
      tableOf(text)
        .map((r) => r['volid'])
        .sort(),
    ).toEqual(
      backupsIn('nas-backup', 'pve1')
        .map((b) => b.volid)
        .sort(),
    );
    expect(text).toMatch(/^Not checked\b.*backup size/m);
    expect(headlineOf(text)).toMatchInlineSnapshot(`"Found 44 backups on nas-backup."`);
  });

  test('T5 backups on PBS are reported as hidden, and can be found by guest', async () => {
    const { text } = await h.call('list_storage_content', { storage: 'pbs-main', content: 'backup' });
    expect(text).toContain('Hidden: backups on pbs-main: needs Datastore.AllocateSpace on /storage/pbs-main');
    expect(text).toContain('VM.Backup on /vms');
    expect(text).toMatch(/^Next: check_backup_coverage /m);
    const vmid = backupsIn('pbs-main', 'pve1')[0]?.vmid;
    const narrowed = await h.call('list_storage_content', { storage: 'pbs-main', content: 'backup', vmid });
    expect(tableOf(narrowed.text)).toHaveLength(backupsIn('pbs-main', 'pve1').filter((b) => b.vmid === vmid).length);
  });

  test.each([{ storage: 'local-lvm' }, { storage: 'pbs-main', content: 'backup' }, { storage: 'local' }])(
    '%j as auditor: the first lines count visible volumes, as others are hidden',
    async (args) => {
      const { text } = await h.call('list_storage_content', args);
      expect(text).toMatch(/^(?:.*, according to their configurations\.|Can't tell|Found at least) /);
      expect(text).toContain('Hidden: ');
    },
  );

  test('a storage with hidden content is not reported as empty', async () => {
    const { text } = await h.call('list_storage_content', { storage: 'local-lvm', content: 'images' });
    expect(text).toContain('Hidden: ');
    expect([headlineOf(text), ...linesOf(text, 'Note')]).toMatchInlineSnapshot(`
      [
        "11 guests have 17 VM disks on local-lvm (848 GiB in all), according to their configurations. Guests with snapshots: 101, 117. Couldn't check pve3 (offline), and this token can't see guest disks on local-lvm.",
        "Sizes don't include snapshots, replicas, unused or orphaned disks.",
      ]
    `);
  });

  test('a failed read is not reported as zero backups', async () => {
    const off = h.demo.faults.add({ kind: 'status-500', match: /\/storage\/nas-backup\// });
    const { text } = await callAs(h.demo, 'full', 'list_storage_content', { storage: 'nas-backup', content: 'backup' });
    off();
    expect(text).toMatch(/^Can't tell whether there are backups on nas-backup/);
    expect(text).toContain('Problem: pve1/nas-backup');
  });

  test('an unreachable storage is reported as such, not as missing', async () => {
    const { errorKind } = await h.call('list_storage_content', { storage: 'nas-media' });
    expect(errorKind).toBe('unreachable');
  });

  test('T6 with backup privileges, shows size, verification, encryption and protection', async () => {
    const { text } = await callAs(
      h.demo,
      'full',
      'list_storage_content',
      { storage: 'pbs-main', content: 'backup' },
      { maxChars: 40_000 },
    );
    const rows = tableOf(text);
    for (const backup of backupsIn('pbs-main', 'pve1')) {
      const row = rows.find((r) => r['volid'] === backup.volid);
      expect(row, backup.volid).toBeDefined();
      expect(row?.['vmid']).toBe(String(backup.vmid));
      expect(row?.['verified']).toBe(backup.verification?.state ?? 'none');
      expect(row?.['encrypted']).toBe(backup.encrypted === undefined ? 'no' : 'yes');
      expect((row?.['flags'] ?? '').includes('protected')).toBe(backup.protected !== undefined);
    }
    expect(text).not.toContain('Hidden: backups');
  });

  test('with privileges on one guest, the other backups still come from the dry run', async () => {
    const { text } = await callAs(
      h.demo,
      'backup-one',
      'list_storage_content',
      { storage: 'nas-backup', content: 'backup' },
      { maxChars: 40_000 },
    );
    const rows = tableOf(text);
    expect(rows).toHaveLength(backupsIn('nas-backup', 'pve1').length);
    expect(rows.some((r) => r['size'] !== '')).toBe(true);
    expect(rows.some((r) => r['size'] === '')).toBe(true);
  });

  test('disks and snippets that the API leaves out are reported as hidden', async () => {
    const { text } = await h.call('list_storage_content', { storage: 'local' });
    expect(text).toContain('Hidden: guest disks on local: needs VM.Config.Disk on /vms');
    expect(text).toContain('Hidden: snippets on local');
    expect(text).toContain('iso');
  });

  test('names with umlauts are shown correctly', async () => {
    const { text } = await h.call('list_storage_content', { storage: 'local', content: 'iso' });
    expect(text).toContain('Übung');
  });

  test.each([
    [{ storage: 'nope' }, 'There is no storage "nope"'],
    [{ storage: 'loca' }, 'Did you mean local or local-lvm?'],
    [{ storage: 'nas-media' }, 'not reachable from'],
    [{ storage: 'old-smb' }, 'is disabled'],
    [{ storage: 'local', node: 'pve3' }, 'is offline'],
    [{ storage: 'local', node: 'pvee1' }, 'Did you mean pve1?'],
    [{ storage: '../x' }, 'storage:'],
  ])('%j is rejected with a hint', async (args, said) => {
    const { isError, text } = await h.call('list_storage_content', args);
    expect(isError).toBe(true);
    expect(text).toContain(said);
    expect(text.length).toBeLessThanOrEqual(1_000);
  });

  test('without privileges, the error states the required privilege', async () => {
    const { isError, text } = await callAs(h.demo, 'noacl', 'list_storage_content', { storage: 'local' });
    expect(isError).toBe(true);
    expect(text).toContain('Needs: Datastore.Audit on /storage/local');
  });

  test('a storage that hangs times out, is not asked again, and leaves small listings readable', async () => {
    const lab = await openWorkers();
    lab.hang(/nas-backup\/(?:content|prune)/);
    const { call } = lab.start();
    const list = async (storage, content = 'backup') =>
      (await lab.run(call('list_storage_content', { storage, node: 'pve1', content }))).structured;
    expect((await list('nas-backup')).problems).toMatchObject([{ kind: 'timeout' }]);
    await lab.pass(30);
    expect((await list('nas-backup')).problems).toMatchObject([{ kind: 'timeout' }]);
    expect((await list('local', 'iso')).problems).toEqual([]);
    // Another list of backups could be too slow as well, and the disks would then have no slot.
    expect((await list('local')).problems).toMatchObject([{ kind: 'timeout' }]);
    expect(lab.count(/nas-backup\/(?:content|prune)/)).toBe(1);
  });
});
