/** What answers about backups claim while a backup server, or what leads to it, can't be read. */
import { describe, expect, test } from 'vitest';
import { createProvider } from '../../support/provider.ts';
import { company, recorded, simulated } from '../illness/scenes.ts';
import { ask } from '../illness/sweeps.ts';
import { RestoreWorld } from './restore-world.ts';

const demo = await company();
const answerOf = async (...question) => (await ask(...question)).result.structured;

describe('a backup that failed verification', () => {
  const DAMAGED = 102;
  const verdictWhile = async (illness) =>
    (await answerOf(demo, 'check_backup_coverage', { vmid: DAMAGED }, illness)).guests.map((row) => [row.state, row.can_restore]);

  test.each([
    '/storage',
    'pbs:/access/permissions',
    'pbs:/admin/datastore',
    'pbs:/admin/datastore/{store}/namespace',
    'pbs:/admin/datastore/{store}/groups',
  ])('gets no yes from the logs while %s is refused', async (endpoint) => {
    expect(await verdictWhile({ kind: 'is refused', endpoint })).toEqual([['hidden', 'unknown']]);
  });
});

test("verify jobs that hang don't cost the server's name, which shows that this very copy was verified", async () => {
  const args = { vmid: 208, sections: ['backups'] };
  const answer = await answerOf(demo, 'get_guest', args, { kind: 'hangs', endpoint: 'pbs:/admin/verify' });
  expect(answer.backup_safety.copy_verified).toBe('yes');
});

test.each([
  ['/admin/sync', 'yes'],
  ['/tape/backup', 'yes'],
  ['/admin/datastore', 'unknown'],
])("while a server's %s fails, a storage at another address gets the verdict %s", async (endpoint, can_restore) => {
  const world = new RestoreWorld('server');
  world.pbs.server = 'other.example';
  world.addJob('nightly', world.pbs);
  world.nights(2);
  world.fails = ({ path }) => path === `server ${endpoint}`;
  expect((await world.tryToAsk('check_backup_coverage', { vmid: 100 })).guests).toMatchObject([{ can_restore }]);
});

test("a datastore that the token can't audit costs no verdict by refusing to open", async () => {
  const scene = await simulated({ backupServer: { role: 'owner' } });
  const refusal = { kind: 'is refused', endpoint: 'pbs:/admin/datastore/{store}/namespace' };
  const verdictWhile = async (illness) =>
    (await answerOf(scene, 'check_backup_coverage', { vmid: 100 }, illness)).guests[0].can_restore;
  expect([await verdictWhile(undefined), await verdictWhile(refusal)]).toEqual(['partly', 'partly']);
});

describe("a group's state", () => {
  /** Returns each change of a state that the illness causes, such as `ok > unknown`. */
  async function changesOf(scene, endpoint: string) {
    const usual = await answerOf(scene, 'list_backup_snapshots', {});
    const { groups } = await answerOf(scene, 'list_backup_snapshots', {}, { kind: 'fails', endpoint });
    const changes = groups.map(({ state }, at) => [usual.groups[at].state, state]).filter(([was, is]) => was !== is);
    return [...new Set(changes.map((change) => change.join(' > ')))].sort();
  }

  test('is unknown if an unread sync job may explain its age', async () => {
    expect(await changesOf(await simulated(), 'pbs:/admin/sync')).toEqual(['ok > unknown', 'stale > unknown']);
  });

  test('stays stale without the sync jobs if no other place has the group', async () => {
    const world = new RestoreWorld('server');
    const job = world.addJob('nightly', world.pbs, { keep: 20 });
    world.nights(6);
    job.enabled = false;
    world.nights(5);
    world.fails = ({ path }) => path === 'server /admin/sync';
    const { groups } = await world.tryToAsk('list_backup_snapshots', {});
    expect(new Set(groups.map(({ state }) => state))).toEqual(new Set(['stale']));
  });

  test('is unknown if an unread task may still be writing its backup', async () => {
    const office = recorded('office-audit', { hasBackupServer: true });
    expect(await changesOf(office, 'pbs:/nodes/localhost/tasks')).toEqual(['ok > unknown', 'unfinished > unknown']);
  });
});

describe("while the storages' settings can't be read", () => {
  function failSettings(cluster) {
    const { get } = cluster;
    const failure = { status: 500, reason: 'it broke', contentType: 'application/json', body: '{"data":null}' };
    cluster.get = async (path, ...rest) => (/json\/storage$|^\/storage$/.test(path) ? failure : get(path, ...rest));
  }

  test('each of several clusters keeps its rows', async () => {
    const provider = await createProvider({
      north: { place: 'main/a', guests: [100] },
      south: { place: 'main/b', guests: [101] },
    });
    failSettings(provider.clusters.north);
    const { guests } = await provider.ask('check_backup_coverage');
    expect(guests.map(({ cluster, vmid }) => `${cluster} ${vmid}`).sort()).toEqual(['north 100', 'south 101']);
  });

  test('two storages of one datastore are no second copy', async () => {
    const world = new RestoreWorld('server');
    const twin = { ...world.pbs, name: 'twin', namespace: 'second' };
    world.storages.push(twin);
    for (const storage of [world.pbs, twin]) world.addJob(`to-${storage.name}`, storage);
    world.nights(3);
    world.fails = ({ path }) => path === '/storage';
    const { guests } = await world.tryToAsk('check_backup_coverage', { vmid: 100 });
    expect(guests).toMatchObject([{ second_copy: 'unseen' }]);
  });

  test('the health check names no server that it never asked', async () => {
    const answer = await answerOf(demo, 'check_health', { area: 'backups' }, { kind: 'fails', endpoint: '/storage' });
    expect(answer.problems).toMatchObject([{ kind: 'upstream' }]);
    expect(JSON.stringify(answer)).not.toContain('undefined');
  });
});

test("a sync job's info becomes no certain warning because a refusal hides the guests' other copies", async () => {
  const scene = await simulated({ role: 'full' });
  const illness = { kind: 'is refused', endpoint: '/access/permissions' };
  const { findings } = await answerOf(scene, 'check_health', { check: ['PBS-J02'], severity: 'info' }, illness);
  const warnings = findings.filter(({ id, severity }) => id === 'PBS-J02' && severity === 'warning');
  expect(warnings.map(({ evidence }) => evidence.includes("couldn't read"))).toEqual([true]);
});
