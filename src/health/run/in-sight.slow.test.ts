/** What the next report may take for vanished, or for fixed. */
import type { ServerWorld } from 'fake-proxmox/pbs/types.ts';
import { describe, expect, test } from 'vitest';
import { backup, place } from '../../../test/support/backup-facts.ts';
import { factsOf, guest, node } from '../../../test/support/health-facts.ts';
import { readerOn, serverWithNas } from '../../../test/support/server-with-nas.ts';
import { readReports } from '../../models/backup-server/read-reports.ts';
import { NO_CREATION_TIMES } from '../../models/backups/copy.ts';
import { NO_SERVER_BACKUPS } from '../../models/backups/read-coverage.ts';
import { describeLostBackups, emptiedPlaces } from '../../report/compare/lost-backups.ts';
import type { CurrentRun } from '../../report/runs.ts';
import type { FactData } from '../all-facts.ts';
import { inSightOf } from './in-sight.ts';

describe("the cluster's storages", () => {
  function inSightOn(found: Partial<FactData['backups']>) {
    const backups = {
      backups: [],
      places: [],
      byGuest: [],
      server: NO_SERVER_BACKUPS,
      creationTimes: NO_CREATION_TIMES,
      ...found,
    };
    return inSightOf(factsOf({ backups }), [guest(100)]);
  }

  test.each([
    ['read', ['storage local']],
    ['unreachable', []],
    ['hidden', []],
  ] as const)('a local storage that is %s on one of two nodes counts %j', (state, counted) => {
    expect(inSightOn({ places: [place('local', 'read', 'n1'), place('local', state, 'n2')] }).counted).toEqual(counted);
  });

  test('one that is asked guest by guest counts only the guests that it answered for', () => {
    const server = { ...NO_SERVER_BACKUPS, asked: new Set([100, 101]), failed: new Map([[101, ['pbs']]]) };
    const { counted } = inSightOn({ places: [place('pbs', 'guests')], byGuest: [{ storage: 'pbs', nodes: ['n1'] }], server });
    expect(counted).toEqual(['storage pbs/guest 100']);
  });

  test("a deleted guest's backups are only left over", () => {
    expect(inSightOn({ backups: [backup(1), backup(2), backup(3, { vmid: 999 })] }).backups).toMatchObject([
      { owner: 'guest 100', count: 2, isUnused: false },
      { owner: 'guest 999', count: 1, isUnused: true },
    ]);
  });
});

test.each([
  { status: 'offline', reports: false },
  { status: 'unknown', reports: false, responds: true },
  { status: 'online', reports: false },
] as const)('a node with %j is named as not reporting', (state) => {
  expect(inSightOf(factsOf({ nodes: [node('n1'), node('n2', state)] }), []).notReporting).toEqual(['n2']);
});

describe('a backup server', () => {
  /** What a report sees of `nas1`, which has the same two groups in its root, and in the namespaces `site` and `other`. */
  async function runAfter(
    change: (world: ServerWorld, namespaces: Map<string, unknown>) => unknown,
    failing?: string,
  ): Promise<CurrentRun> {
    const { world, nas, hooks, newSession } = serverWithNas();
    const [{ namespaces }] = nas;
    for (const name of ['', 'other']) namespaces.set(name, namespaces.get('site') ?? []);
    change(world, namespaces);
    const error = { status: 400, reason: '', contentType: 'text/plain', body: 'Input/output error', date: 0 };
    hooks.after = (target, answer) => (target.includes(`/groups?ns=${failing}`) ? error : answer);
    const { reports } = await readReports([readerOn(newSession())]);
    const seen = {
      asOf: 0,
      release: '1',
      findings: [],
      carried: [],
      checksRun: [],
      mainDataGaps: [],
      unreadablePlaces: [],
      missingPrivileges: [],
    };
    return { ...seen, ...inSightOf(factsOf({ serverSnapshots: reports }), []) };
  }

  const grant = ({ acl, tokens }: ServerWorld, roleid: string, path = '/datastore/nas1/site', propagate = true) =>
    acl.push({ path, ugid: tokens.auditor.id, roleid, propagate });

  test.each<[string, Parameters<typeof runAfter>[0], readonly string[]]>([
    ['a namespace was removed', (_, namespaces) => namespaces.delete('site'), ['site']],
    ['the token has NoAccess there', (world) => grant(world, 'NoAccess'), []],
    ['the token sees only its own backups there', (world) => grant(world, 'DatastoreBackup'), []],
    [
      'its role no longer reaches below the root',
      (world) => [grant(world, 'NoAccess', '/datastore'), grant(world, 'DatastoreAudit', '/datastore/nas1', false)],
      [],
    ],
    [
      'one was removed beside a hidden one',
      (world, namespaces) => [grant(world, 'NoAccess'), namespaces.delete('other')],
      ['other'],
    ],
    [
      'one was removed beside a hidden one that has a visible one below it',
      (world, namespaces) => {
        grant(world, 'NoAccess');
        grant(world, 'Audit', '/datastore/nas1/site/own');
        namespaces.set('site/own', []).delete('other');
      },
      ['other'],
    ],
  ])('what has vanished if %s', async (_, change, emptied) => {
    const [before, now] = [await runAfter(() => undefined), await runAfter(change)];
    expect(emptiedPlaces(before, now)).toEqual(emptied.map((namespace) => `pbs nas1/${namespace}`));
    expect(describeLostBackups(before, now)).toHaveLength(2 * emptied.length);
  });

  test('nothing has vanished from a namespace whose list fails', async () => {
    const [before, now] = [await runAfter(() => undefined), await runAfter(() => undefined, 'site')];
    expect([now.uncounted, describeLostBackups(before, now)]).toEqual([expect.arrayContaining(['pbs nas1/site']), []]);
  });
});
