/** The backups of the recorded cluster "office". */
import { describe, expect, it } from 'vitest';
import { backupHeading } from '../../src/view/restore-verdict.ts';
import { openOffice } from './office.ts';

async function ask(token: Parameters<typeof openOffice>[0], tool: string, args: Record<string, unknown> = {}) {
  const office = await openOffice(token);
  const { structured = {} } = await office.call(tool, args, { form: 'structured', maxChars: 100_000 });
  await office.close();
  return structured;
}

const having = (...rows: readonly object[]) => expect.arrayContaining(rows.map((row) => expect.objectContaining(row)));

describe.each(['audit', 'admin'] as const)('with the token %s', (token) => {
  it('coverage tells missing data, a reused VMID and a stale backup from a covered guest', async () => {
    const answer = await ask(token, 'check_backup_coverage');
    expect(answer['guests']).toEqual(
      having(
        { vmid: 500, state: 'covered' },
        { vmid: 502, state: 'incomplete', excluded: ['scsi1'] },
        { vmid: 510, state: 'incomplete', excluded: ['mp1', 'mp0'] },
        { vmid: 512, state: 'no-job', backups: 0 },
        { vmid: 552, state: 'stale' },
        { vmid: 564, state: 'covered' },
      ),
    );
    expect(answer['orphans']).toEqual(having({ vmid: 512, guest: 'VMID now belongs to another guest' }));
    // A guest without a backup on the backup server is no error.
    expect(answer['problems']).toEqual([]);
  });

  it("no tool gives 512 its predecessor's backup", async () => {
    expect((await ask(token, 'get_guest', { vmid: 512 }))['backups'] ?? []).toEqual([]);
    const { volumes } = await ask(token, 'list_storage_content', { vmid: 512, content: 'backup' });
    expect(volumes).toMatchObject([{ guest: 'VMID now belongs to another guest' }]);
  });

  it('health rates missing data as critical', async () => {
    const { findings } = await ask(token, 'check_health', { check: 'B13' });
    expect(findings).toMatchObject([
      { severity: 'critical', on: [expect.stringMatching(/^502/)], evidence: expect.stringMatching(/^scsi1/) },
      { severity: 'critical', on: [expect.stringMatching(/^510/)], evidence: expect.stringMatching(/^mp1.*mp0/) },
    ]);
  });
});

it("the view doesn't count backups that a token can't see as missing", async () => {
  const office = await openOffice('two');
  const { viewData: whole = {} } = await office.call(
    'check_backup_coverage',
    { fields: ['vmid', 'can_restore'] },
    { withViewData: true },
  );
  await office.close();
  expect(backupHeading(whole)).toBe("Can't tell whether 2 guests can be restored.");
});
