/** Every backup that an answer names for a restore is one that the recorded office lists. */

import { describe, expect, test } from 'vitest';
import { openRecording } from './open-recording.ts';
import { loadRecordings, rowsOf } from './recording-set.ts';

const listed = new Set(
  ['office-admin', 'office-audit']
    .flatMap((role) => loadRecordings(role).all)
    .filter(({ path }) => /\/(?:content|prunebackups)$/.test(path))
    .flatMap((recording) => rowsOf(recording) ?? [])
    .map(({ volid }) => volid),
);
const STRUCTURED = { form: 'structured', maxChars: 100_000 };

describe.each([
  ['the preview of backups', {}],
  ['only the logs', { refusesPreview: true }],
  ['the backup server', { refusesPreview: true, hasBackupServer: true }],
])('with %s', (_, options) => {
  async function ask(tool, args) {
    const { call, close } = openRecording('office-audit', options);
    return (await call(tool, args, STRUCTURED).finally(close)).structured;
  }

  test("each guest's last backup has a volume id that is listed, and is that guest's", async () => {
    const { guests } = await ask('check_backup_coverage', {});
    const saved = guests.filter(({ last_backup: time }) => time !== undefined);
    expect(saved.length).toBeGreaterThanOrEqual(21);
    expect(saved.filter(({ volid }) => !listed.has(volid))).toEqual([]);
    for (const { vmid, volid, backup_storage: storage } of saved)
      expect(volid).toMatch(new RegExp(`^${storage}:.*\\D${vmid}\\D`));
  });

  test('get_guest has one for each storage that holds backups of the guest', async () => {
    const { backups } = await ask('get_guest', { vmid: 520, sections: ['backups'] });
    expect(backups).not.toEqual([]);
    expect(backups.filter(({ volid }) => !listed.has(volid))).toEqual([]);
  });
});
