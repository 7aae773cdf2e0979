/** With each recorded token, no answer contradicts the full view, calls hidden things none, or shows a planted secret. */
import { describe, expect, test } from 'vitest';
import { ask, type Data, dataOf, findingsIn, groupIn, nameOf, WHOLE } from './answers.ts';
import { openRecordedServer, type PbsToken, recorded } from './replay.ts';

const CALLS: readonly [string, Record<string, unknown>][] = [
  ['get_backup_server', {}],
  ['list_backup_snapshots', {}],
  ['list_backup_snapshots', { state: 'any' }],
  ['list_backup_server_tasks', { state: 'failed' }],
];
const full = { briefing: await ask('admin', 'get_backup_server'), list: await ask('admin', 'list_backup_snapshots') };
/** Consequences have no row of their own, and which findings have a cause depends on the token. */
const allFindings = (data: Data): string[] => [...findingsIn(data).keys(), ...data.findings.flatMap((row) => row.leads_to ?? [])];

describe.each<[PbsToken, number, string[]]>([
  ['admin', 45, []],
  ['auditplus', 45, []],
  ['audit', 45, ['Remote.Audit', 'Tape.Audit']],
  ['masked', 42, ['Datastore.Audit', 'Remote.Audit', 'Tape.Audit']],
  ['dsaudit', 45, ['Remote.Audit', 'Sys.Audit', 'Tape.Audit']],
  ['nsaudit', 19, ['Datastore.Audit', 'Remote.Audit', 'Sys.Audit', 'Tape.Audit']],
  ['backup', 12, ['Datastore.Audit', 'Remote.Audit', 'Sys.Audit', 'Tape.Audit']],
  ['live', 6, ['Datastore.Audit', 'Remote.Audit', 'Sys.Audit', 'Tape.Audit']],
  ['noacl', 0, ['Datastore.Audit', 'Remote.Audit', 'Sys.Audit', 'Tape.Audit']],
  ['nouser', 0, ['Datastore.Audit', 'Remote.Audit', 'Sys.Audit', 'Tape.Audit']],
])('%s', (token, groups, lacking) => {
  test('is told which privileges it lacks, and finds nothing that is not so', async () => {
    const briefing = await ask(token, 'get_backup_server');
    expect([...new Set(briefing.hidden.map((row) => row.privilege))].sort()).toEqual(lacking);
    if (groups === 0) expect(allFindings(briefing)).toEqual(['PBS-H05 host']);
    else expect(allFindings(full.briefing)).toEqual(expect.arrayContaining(allFindings(briefing)));
    for (const { job, state } of briefing.jobs) expect(state, job).toBe(full.briefing.jobs.find((row) => row.job === job).state);
    for (const { datastore, state, total_bytes } of briefing.datastores) {
      const truth = full.briefing.datastores.find((row) => row.datastore === datastore);
      expect([state, total_bytes ?? truth.total_bytes], datastore).toEqual([truth.state, truth.total_bytes]);
    }
  });

  test('sees its groups as they are, and never that there is no second copy unless it can know', async () => {
    const list = await ask(token, 'list_backup_snapshots');
    expect(list.groups).toHaveLength(groups);
    for (const row of list.groups) {
      const { last_usable, snapshots, encryption, second_copy, state } = groupIn(full.list, nameOf(row));
      expect([row.last_usable, row.snapshots, row.encryption], nameOf(row)).toEqual([last_usable, snapshots, encryption]);
      expect(
        lacking.length === 0 ? [second_copy] : [second_copy === 'none' ? undefined : second_copy, 'unseen'],
        nameOf(row),
      ).toContain(row.second_copy);
      // Without the tasks, a running backup can't be told from one that broke off.
      const lacksManifest = state === 'unfinished' || nameOf(row) === 'main/lab vm/101';
      const mayBeEither = ['dsaudit', 'nsaudit'].includes(token) && lacksManifest;
      expect(row.state, nameOf(row)).toBe(mayBeEither ? 'unknown' : state);
    }
  });

  test('gets no secret, and causes neither a refusal nor an internal error', async () => {
    const statuses: number[] = [];
    const server = openRecordedServer(token, { change: (_, { status = 200 }) => void statuses.push(status) });
    for (const [tool, args] of CALLS) {
      const outcome = await server.call(tool, args, { ...WHOLE, withViewData: true });
      expect(JSON.stringify([outcome.text, outcome.viewData])).not.toMatch(/FAKE-|0000-4000-8000/);
      expect(dataOf(outcome).problems.filter(({ kind }) => kind !== 'upstream')).toEqual([]);
    }
    expect(statuses).not.toContain(403);
  });
});

test('the secrets did arrive', () => {
  expect(
    JSON.stringify(['/admin/datastore/main/groups?ns=office', '/config/remote'].map((path) => recorded('admin', path))).match(
      /FAKE-/g,
    ),
  ).toHaveLength(2);
});

test('a search by name does not see the secrets either', async () => {
  expect((await ask('admin', 'list_backup_snapshots', { name: 'FAKE-' })).snapshots).toEqual([]);
});

test.each(['expired', 'disabled'] as const)('a token that is %s is reported after one request', async (token) => {
  const server = openRecordedServer(token);
  const { findings } = dataOf(await server.call('get_backup_server', {}, WHOLE));
  expect(findings).toMatchObject([{ id: 'PBS-H05', severity: 'critical' }]);
  for (const [tool, args] of CALLS.slice(1)) expect((await server.call(tool, args)).errorKind).toBe('unauthenticated');
  expect(server.requests).toHaveLength(1);
});

test.each<[PbsToken, Record<string, unknown>, string]>([
  ['masked', { namespace: 'lab' }, 'forbidden'],
  ['nsaudit', { datastore: 'second' }, 'forbidden'],
  ['auditplus', { datastore: 'mian' }, 'not-found'],
  ['auditplus', { datastore: 'main', namespace: 'ofice' }, 'not-found'],
  ['auditplus', { server: 'other' }, 'not-found'],
])('%s asking for %j gets the error %s, not an empty list', async (token, args, kind) => {
  expect((await openRecordedServer(token).call('list_backup_snapshots', args)).errorKind).toBe(kind);
});

test('a token without privileges is told how to grant them to it and to its user', async () => {
  const { text } = await openRecordedServer('nouser').call('get_backup_server');
  expect(text.match(/acl update \/ Audit --auth-id [^;.]+/g)).toEqual([
    'acl update / Audit --auth-id nobody@pbs',
    "acl update / Audit --auth-id 'nobody@pbs!mcp'",
  ]);
});
