import { describe, expect, test } from 'vitest';
import { rowsOf } from '../../src/api/lenient.ts';
import { openRecording } from './open-recording.ts';
import type { RecordedRole } from './recording-set.ts';

async function ask(role: RecordedRole, refusesPreview: boolean, tool: string, section: string) {
  const { call, close } = openRecording(role, { refusesPreview });
  const { structured } = await call(tool, {}, { form: 'structured', maxChars: 100_000 }).finally(close);
  return rowsOf(structured?.[section]);
}

async function guestsInJobs(role: RecordedRole, refusesPreview: boolean) {
  const guests = await ask(role, refusesPreview, 'check_backup_coverage', 'guests');
  return guests.filter(({ state }) => state !== 'no-job').sort((a, b) => Number(a['vmid']) - Number(b['vmid']));
}

test("the barn's job has never run, so its guests are unknown, and not without a backup", async () => {
  expect((await guestsInJobs('barn', true)).map(({ state }) => state)).toEqual(Array(13).fill('hidden'));
});

describe.each<[RecordedRole, number]>([
  ['shed', 14],
  ['office-audit', 21],
  ['mill', 38],
])('%s, with the prune preview refused', (role, count) => {
  test('every guest in a job keeps its state and its last backup', async () => {
    const listed = await guestsInJobs(role, false);
    const logged = await guestsInJobs(role, true);
    expect(logged).toHaveLength(count);
    for (const [at, { vmid, state, backup_storage, last_backup, source }] of listed.entries()) {
      expect(source).toBe('storage-list');
      expect(logged[at]).toMatchObject({ vmid, state, backup_storage, source: 'task-logs' });
      const apartMs = Date.parse(String(logged[at]?.['last_backup'])) - Date.parse(String(last_backup));
      expect(Math.abs(apartMs)).toBeLessThan(5_000);
    }
  });

  test('check_token_access notices', async () => {
    const areas = await ask(role, true, 'check_token_access', 'areas');
    expect(areas.find(({ area }) => area === 'backups')).toMatchObject({ sees: 'some' });
  });
});
