/** What a cluster mails while another cluster, or a part of the backup server, can't be read. */
import { expect, test } from 'vitest';
import { createProvider } from '../../support/provider.ts';

const SHARED = { north: { place: 'main/a', guests: [100] }, south: { place: 'main/a', guests: [101, 102] } };
const APART = { north: { place: 'main/a', guests: [100] }, south: { place: 'second/a', guests: [100] } };

test.each([
  ['in a shared namespace', SHARED, 'main/a'],
  ["in the other's namespace", APART, 'second/a'],
])("the backups of a removed guest %s aren't news while the other cluster is off", async (_, layout, place) => {
  const provider = await createProvider(layout);
  provider.stopBackups(provider.group(place, 'vm/150'));
  provider.setDamage(provider.group(place, 'ct/150'));
  await provider.report('north');
  const gradesIn = ({ saved }) =>
    saved.findings.filter(({ on }) => on.endsWith('/150')).map((each) => `${each.check} ${each.severity}`);

  provider.clusters.south.isOff = true;
  const reports = [await provider.report('north'), await provider.report('north')];
  // A warning in the other's namespace waits for that cluster.
  const expected = layout === APART ? ['PBS-B03 info'] : ['PBS-B03 info', 'PBS-V01 warning'];
  expect(reports.map(gradesIn).map((grades) => grades.sort())).toEqual([expected, expected]);
  expect(reports[1].html).not.toContain('guest is gone');
  expect(reports.map(({ changed }) => changed)).toEqual([false, false]);
});

test('an unreadable datastore is announced by the cluster that writes to it, and by no other', async () => {
  const provider = await createProvider(APART);
  for (const name of ['north', 'south']) await provider.report(name);
  provider.failRequests('/datastore/second/groups');
  const [north, south] = [await provider.report('north'), await provider.report('south')];
  expect([north.changed, north.saved.unreadSince]).toEqual([false, []]);
  expect(south.changed).toBe(true);
});
