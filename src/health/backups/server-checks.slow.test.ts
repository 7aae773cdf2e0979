import { expect, test } from 'vitest';
import { dataOf, WHOLE } from '../../../test/recorded/pbs/answers.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';

const BACKUPS = { area: ['backups'] };

test("a finding about one of the cluster's guests points to the cluster's own, and both tools find the same", async () => {
  const harness = await openHarness({ backupServer: {} });
  const { findings } = dataOf(await harness.call('check_health', BACKUPS, WHOLE));
  const briefing = dataOf(await harness.call('get_backup_server', {}, WHOLE));
  await harness.close();
  const own = findings.filter(({ id }) => /^PBS-[^J]/.test(id));
  const inBriefing = briefing.findings.flatMap(({ id, leads_to = [], related = [] }) => [
    id,
    ...[...leads_to, ...related].map((name: string) => name.split(' ')[0]),
  ]);
  expect(new Set(own.map(({ id }) => id))).toEqual(new Set(inBriefing));
  expect(own.find(({ id, severity }) => id === 'PBS-V01' && severity === 'critical').related).toContain('PBS-J01');
});

test('a server that is off is a finding, and changes nothing that the cluster alone shows', async () => {
  const [alone, withServer] = await Promise.all([openHarness(), openHarness({ backupServer: {} })]);
  withServer.backupServer().setPower('off');
  const [before, after] = [
    dataOf(await alone.call('check_health', BACKUPS, WHOLE)),
    dataOf(await withServer.call('check_health', BACKUPS, WHOLE)),
  ];
  await Promise.all([alone.close(), withServer.close()]);
  expect(after.findings.filter(({ id }) => id === 'PBS-H05')).toHaveLength(1);
  expect(after.findings.filter(({ id }) => id !== 'PBS-H05').map(({ id, names }) => [id, names])).toEqual(
    before.findings.map(({ id, names }) => [id, names]),
  );
  expect(JSON.stringify(after.problems)).toContain('backup server pbs');
  expect(before.findings.filter(({ id }) => id.startsWith('PBS-'))).toEqual([]);
});

test.each<[string, (harness: Harness) => void, string]>([
  ['is off', (harness) => harness.backupServer().setPower('off'), 'warning'],
  ['refuses the token', (harness) => Object.assign(harness.backupServer().token('auditor'), { secret: 'renewed' }), 'critical'],
  ['gives the token no privileges', (harness) => harness.backupServer().world.acl.splice(0), 'warning'],
])('a server that %s is a finding in both tools', async (_, change, severity) => {
  const harness = await openHarness({ guests: 2, backupServer: {} });
  change(harness);
  const health = dataOf(await harness.call('check_health', { check: ['PBS-H05'] }, WHOLE));
  const briefing = dataOf(await harness.call('get_backup_server', {}, WHOLE));
  await harness.close();
  for (const { findings } of [health, briefing]) expect(findings).toMatchObject([{ id: 'PBS-H05', severity }]);
  expect(briefing.summary).toMatch(/^Backup server pbs could not be read/);
});

test('a server that is off is critical while backups to it are overdue', async () => {
  const harness = await openHarness({ backupServer: {} });
  harness.backupServer().setPower('off');
  const { findings } = dataOf(await harness.call('check_health', { check: ['PBS-H05'] }, WHOLE));
  await harness.close();
  expect(findings).toMatchObject([{ severity: 'critical', evidence: expect.stringContaining('122') }]);
});
