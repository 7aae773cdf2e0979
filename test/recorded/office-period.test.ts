/** Counts a month of the office's backups from its raw logs, without the program's code. */
import { expect, it } from 'vitest';
import { openRecording } from './open-recording.ts';
import { loadRecordings, OFFICE_AT, rowsOf } from './recording-set.ts';

const FROM = OFFICE_AT - 30 * 86_400;
/** Guest 564 was restored from another guest's backup. */
const CREATED = { 564: Date.parse('2026-12-21T14:44:03Z') / 1000 };

/** Each attempt's start, in the nodes' winter time, and its result. */
function readAttempts() {
  const logs = loadRecordings('office-admin').all.filter(({ path }) => /:vzdump:.*\/log$/.test(path));
  const texts = new Map(logs.map((log) => [log.path, (rowsOf(log) ?? []).map(({ t }) => t).join('\n')]));
  return [...texts.values()]
    .flatMap((text) => text.split('INFO: Starting Backup of VM ').slice(1))
    .map((part) => ({
      vmid: Number.parseInt(part, 10),
      time: Date.parse(`${/(?:Backup started|Failed) at (.+)/.exec(part)[1]}+01:00`) / 1000,
      ok: part.includes('INFO: Finished Backup of VM'),
    }));
}

it("a month's figures agree with the raw logs", async () => {
  const office = openRecording('office-audit');
  const { structured } = await office.call('check_backup_coverage', { since: '30d' }, { form: 'structured', maxChars: 100_000 });
  await office.close();
  const attempts = readAttempts().sort((a, b) => a.time - b.time);
  expect(structured.guests).toHaveLength(25);
  for (const row of structured.guests) {
    const from = CREATED[row.vmid] ?? FROM;
    const own = attempts.filter(({ vmid, time }) => vmid === row.vmid && time >= from);
    const marks = [from, ...own.filter(({ ok }) => ok).map(({ time }) => time), OFFICE_AT];
    const gap = Math.max(...marks.slice(1).map((time, at) => time - marks[at]));
    expect(row).toMatchObject({ runs: own.length, failed_runs: own.filter(({ ok }) => !ok).length, longest_gap_s: gap });
  }
});
