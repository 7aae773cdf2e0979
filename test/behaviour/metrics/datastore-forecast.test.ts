import { expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { datastoreChecks } from '../../../src/health/backup-server/datastores.ts';
import { readReports } from '../../../src/models/backup-server/read-reports.ts';
import { readerOn, SECONDS, serverWithNas } from '../../support/server-with-nas.ts';

test.each([
  [0.82, 'warning'],
  [0.88, 'critical'],
])('a datastore at %f that will be full within a week is a %s', async (share, severity) => {
  const { nas, newSession } = serverWithNas();
  Object.assign(nas[0], { used: share * nas[0].total, growthPerDay: 0.027 * nas[0].total });
  const [report] = (await readReports([readerOn(newSession())])).reports;
  const findings = datastoreChecks.find(({ id }) => id === 'PBS-D03').judge(report, checkContext(1000 * SECONDS, {}));
  expect(findings.find(({ on }) => on === 'nas1')).toMatchObject({ severity, evidence: expect.stringMatching(/last \d+ days/) });
  expect(report.datastores.find(({ datastore }) => datastore === 'nas1').space.isStillFilling).toBe(true);
});

test.each([
  [1, 'critical'],
  [0.88, 'warning'],
  [0.82, undefined],
])("an S3 datastore's cache at %f is %s, however fast it grows", async (share, severity) => {
  const { nas, newSession } = serverWithNas();
  Object.assign(nas[0], { used: share * nas[0].total, growthPerDay: 0.027 * nas[0].total });
  const [report] = (await readReports([readerOn(newSession())])).reports;
  const datastores = report.datastores.map((store) => ({ ...store, isS3: true }));
  const findings = datastoreChecks
    .find(({ id }) => id === 'PBS-D03')
    .judge({ ...report, datastores }, checkContext(1000 * SECONDS, {}));
  expect(findings.find(({ on }) => on === 'nas1')?.severity).toBe(severity);
});

test.each([
  [0.97, undefined],
  [1, 'all'],
])('a datastore at %f stops these writes: %s', async (share, stopsWrites) => {
  const { nas, newSession } = serverWithNas();
  nas[0].used = share * nas[0].total;
  const [report] = (await readReports([readerOn(newSession())])).reports;
  const findings = datastoreChecks.find(({ id }) => id === 'PBS-D03').judge(report, checkContext(1000 * SECONDS, {}));
  expect(findings.filter(({ on }) => on === 'nas1').map((finding) => finding.stopsWrites)).toEqual([stopsWrites]);
});
