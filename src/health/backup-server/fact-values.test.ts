import { expect, test } from 'vitest';
import { readerOn, serverWithNas } from '../../../test/support/server-with-nas.ts';
import { readReports } from '../../models/backup-server/read-reports.ts';
import { datastoreValues, groupValues } from './fact-values.ts';

test.each([
  ['stale', true, ['pbs nas1/site vm/100']],
  ['dormant', true, ['pbs nas1/site vm/100']],
  ['stale', false, []],
  ['fresh', true, []],
] as const)('of a %s copy whose source is connected (%s), %j has no age that could pass', async (state, isSeen, names) => {
  const { reports } = await readReports([readerOn(serverWithNas().newSession())]);
  const serverSnapshots = reports.map((report) => ({
    ...report,
    groups: report.groups
      .filter(({ group }) => group.datastore === 'nas1' && group.id === '100')
      .map((verdict) => ({ ...verdict, state, copies: { origin: { place: { server: isSeen ? 'pbs' : undefined } } } })),
  }));
  expect(serverSnapshots.flatMap(groupValues).flatMap(({ name, age }) => (age ? [] : name))).toEqual(names);
});

test.each([true, false])("a datastore's space can't pass while it is still filling: %s", (isStillFilling) => {
  const report = { survey: { server: 'pbs' }, datastores: [{ datastore: 'main', space: { isStillFilling } }] };
  expect(datastoreValues(report)).toMatchObject([{ space: !isStillFilling }]);
});
