import { describe, expect, test } from 'vitest';
import { onServer } from '../../../src/pbs/api/call.ts';
import { placesOf, readDatastores } from '../../../src/pbs/datastores/read-datastores.ts';
import { readSyncJobs } from '../../../src/pbs/jobs/read-jobs.ts';
import { groupText, readAllGroups } from '../../../src/pbs/snapshots/read-groups.ts';
import { readSnapshots, readSnapshotsOf } from '../../../src/pbs/snapshots/read-snapshots.ts';
import { summed } from '../../support/summed.ts';
import { openRecordedServer, type PbsToken } from './replay.ts';

const OFFICE = { datastore: 'main', namespace: 'office' };

describe('what a token is told that it lacks', () => {
  test.each<[PbsToken, string, string[]]>([
    ['auditplus', 'complete', []],
    ['audit', 'partial', ['Remote.Audit /remote']],
    ['masked', 'partial', ['Datastore.Audit /datastore/main/lab', 'Remote.Audit /remote']],
    ['nsaudit', 'partial', ['Datastore.Audit /datastore', 'Remote.Audit /remote']],
    ['nouser', 'partial', ['Datastore.Audit /datastore', 'Remote.Audit /remote']],
  ])('%s', async (token, coverage, lacking) => {
    const jobs = await readSyncJobs(openRecordedServer(token).reader());
    expect([summed(jobs).coverage, jobs.hidden.map(({ privilege, path }) => `${privilege} ${path}`)]).toEqual([
      coverage,
      lacking,
    ]);
  });

  test('a refused token is a problem of that server, not of the call', async () => {
    const { data, problems } = await onServer(openRecordedServer('expired').reader(), readDatastores);
    expect([data, problems]).toMatchObject([undefined, [{ kind: 'unauthenticated', where: { server: 'pbs' } }]]);
  });
});

test('a push has its source here, and a release before 3.3 is not asked for pushes', async () => {
  const { data } = await readSyncJobs(openRecordedServer().reader());
  expect(data.find(({ id }) => id === 'push-lab')).toMatchObject({
    source: { datastore: 'main', namespace: 'lab', remote: undefined },
    target: { datastore: 'partner', namespace: 'from-main', remote: 'branch-pbs' },
  });
  const old = openRecordedServer('auditplus', {
    change: (path) => (path === '/version' ? { data: { version: '3.2' } } : undefined),
  });
  expect((await readSyncJobs(old.reader())).data).toHaveLength(5);
});

test("a copy's verification names the datastore on which it ran", async () => {
  const [newest] = await readSnapshots(
    openRecordedServer().reader(),
    { ...OFFICE, datastore: 'second' },
    { type: 'vm', id: '100' },
  );
  expect(newest).toMatchObject({
    archives: ['drive-scsi0.img.fidx'],
    verification: { state: 'ok', datastore: 'main', node: 'pbs1', time: 1_798_171_200 },
  });
});

test('one group is asked for by itself, many with their whole namespace', async () => {
  const server = openRecordedServer();
  const call = server.reader();
  const { groups } = (await readAllGroups(call, placesOf((await readDatastores(call)).data))).data;
  const wanted = groups.filter((group) => groupText(group) === 'main/office vm/100' || group.datastore === 'second');
  const { data } = await readSnapshotsOf(call, wanted, groups);
  expect([...data].filter(([group, snapshots]) => group.count !== snapshots.length)).toEqual([]);
  expect(server.requests.filter((path) => /snapshots.*ns=office/.test(path)).sort()).toEqual([
    '/admin/datastore/main/snapshots?backup-id=100&backup-type=vm&ns=office',
    // The guard lists each namespace before its groups, and a reader that wants it whole gets that list.
    '/admin/datastore/main/snapshots?ns=office',
    '/admin/datastore/second/snapshots?ns=office',
  ]);
});
