/** Two clusters back up a VM 100 each into one group. shared-groups.test.ts has the rules for when they do. */
import { expect, test } from 'vitest';
import { findingLine } from '../../../src/cli/accept/finding-line.ts';
import { createAcceptContext } from '../../../src/cli/accept/open-context.ts';
import { NO_OBJECTS } from '../../../src/findings/accepting.ts';
import { suggestedCalls } from '../../support/follow-next.ts';
import { createProvider } from '../../support/provider.ts';

const JOB = {
  id: 'nightly',
  enabled: true,
  schedule: '02:00',
  all: true,
  vmids: [],
  exclude: [],
  storage: 'pbs-bulk',
  options: {},
};

async function createNeighbours(south = {}) {
  const provider = await createProvider({
    north: { place: 'main/a', guests: [100, 101] },
    south: { place: 'main/a', guests: [100, 102], ...south },
  });
  for (const { world } of Object.values(provider.clusters)) world.backupJobs.push({ ...JOB });
  provider.clusters.south.world.nodes[0].ip = '198.51.100.1';
  return provider;
}

const storageOf = (cluster) => cluster.world.storages.at(-1).section;

async function listUnconfirmed(provider, args = {}) {
  const { guests } = await provider.ask('check_backup_coverage', { ...args, state: 'hidden' });
  return guests.map(({ cluster, vmid }) => `${cluster} ${vmid}`).sort();
}

const faultsIn = ({ saved }) =>
  saved.findings.filter(({ check }) => check === 'PBS-J04').map(({ on, fault, severity }) => `${on}:${fault} ${severity}`);
const changesIn = ({ comparison }) =>
  comparison.changes.filter(({ finding }) => finding.check === 'PBS-J04').map(({ kind }) => kind);

test('neither guest is covered, and each cluster has the alarm', async () => {
  const provider = await createNeighbours();
  expect(await listUnconfirmed(provider)).toEqual(['north 100', 'south 100']);
  for (const name of ['north', 'south']) expect(faultsIn(await provider.report(name))).toEqual(['100:pbs-bulk shared critical']);
});

test('the suggested calls ask all clusters, since one alone would not show it', async () => {
  const provider = await createNeighbours();
  const steps = suggestedCalls(await provider.ask('check_health', { area: 'backups' }, { form: 'text' }));
  expect(steps.map(({ call }) => call)).toEqual([
    ['check_backup_coverage', { cluster: 'all', vmid: '100' }],
    ['check_health', { cluster: 'all', check: 'PBS-J04' }],
  ]);
  expect(steps.map(({ line }) => line.match(/cluster=/g).length)).toEqual([1, 1]);
});

test('accept shows the fault under its own title', async () => {
  const provider = await createNeighbours();
  const context = createAcceptContext(provider.runtimeFor('south'), { say: () => undefined });
  const { findings } = await provider.clusters.north.clock.run(context.readVerdict());
  const found = findings.find(({ check }) => check.id === 'PBS-J04');
  expect(findingLine(found, NO_OBJECTS)).toContain(found.finding.happened);
});

test('a question about one cluster asks no other, and keeps its verdict', async () => {
  const provider = await createNeighbours();
  const asked = [];
  provider.clusters.south.get = (path) => asked.push(path);
  expect([await listUnconfirmed(provider, { cluster: 'north' }), asked]).toEqual([[], []]);
});

test("a cluster in another namespace isn't asked for its jobs", async () => {
  const provider = await createNeighbours({ place: 'main/b' });
  const { south } = provider.clusters;
  const [{ get }, asked] = [south, []];
  south.get = (path, ...rest) => asked.push(path) && get(path, ...rest);
  expect(faultsIn(await provider.report('north'))).toEqual([]);
  expect(asked.filter((path) => path.includes('/cluster/backup'))).toEqual([]);
});

test('one cluster that is configured twice shares nothing', async () => {
  const provider = await createNeighbours();
  provider.clusters.south = provider.clusters.north;
  expect([await listUnconfirmed(provider), faultsIn(await provider.report('north'))]).toEqual([[], []]);
});

test('storages with the same address are on the same server, although only its backups show which', async () => {
  const provider = await createNeighbours();
  for (const cluster of Object.values(provider.clusters))
    Object.assign(storageOf(cluster), { server: 'pbs2.demo.example', port: 443, fingerprint: undefined });
  expect(await listUnconfirmed(provider)).toEqual(['north 100', 'south 100']);
});

test.each([
  ['is off', '/'],
  ["can't list its jobs", '/cluster/backup'],
])("it isn't resolved while the other cluster %s, and is no news afterwards", async (_, failingPath) => {
  const provider = await createNeighbours();
  await provider.report('north');
  const { south } = provider.clusters;
  const { get } = south;
  south.get = async (path, ...rest) => (path.includes(failingPath) ? 'refused' : get(path, ...rest));
  expect(changesIn(await provider.report('north'))).not.toContain('resolved');
  south.get = get;
  expect(changesIn(await provider.report('north'))).toEqual([]);
});

test('a namespace for each resolves it', async () => {
  const provider = await createNeighbours();
  await provider.report('north');
  provider.group('main/b', 'vm/100');
  storageOf(provider.clusters.south).namespace = 'b';
  expect(changesIn(await provider.report('north'))).toEqual(['resolved']);
});

test.each([
  ['a synced copy', 'hidden', 'critical', 'yes', (provider) => provider.addSync('main/a')],
  ['a backup of its own elsewhere', 'covered', 'warning', 'unseen', addSecondStorage],
])('with %s, the guest is %s, and the alarm is %s', async (_, state, severity, secondCopy, addBackup) => {
  const provider = await createNeighbours();
  addBackup(provider);
  const { guests } = await provider.ask('check_backup_coverage', { vmid: 100 });
  const row = guests.find(({ cluster }) => cluster === 'north');
  expect([row.state === 'hidden', row.second_copy]).toEqual([state === 'hidden', secondCopy]);
  expect(faultsIn(await provider.report('north'))).toEqual([`100:pbs-bulk shared ${severity}`]);
});

function addSecondStorage(provider, place = 'second/a') {
  const { storages } = provider.clusters.north.world;
  const [datastore] = place.split('/');
  const original = storages.at(-1);
  storages.push({ ...original, storage: 'extra', section: { ...original.section, storage: 'extra', datastore } });
  provider.group(place, 'vm/100');
}

test("a storage on the sync's target doesn't cover the guest either", async () => {
  const provider = await createNeighbours();
  provider.addSync('main/a');
  addSecondStorage(provider, 'offsite/a');
  expect(await listUnconfirmed(provider)).toEqual(['north 100', 'south 100']);
});

test('accepting it accepts neither overdue backups nor a group that has stopped', async () => {
  const provider = await createNeighbours();
  provider.stopBackups(provider.group('main/a', 'vm/100'));
  provider.health.ignore.push({ id: 'PBS-J04', on: '100', cluster: 'north', reason: 'known' });
  const context = createAcceptContext(provider.runtimeFor('north'), { say: () => undefined });
  const { findings } = await provider.clusters.north.clock.run(context.readVerdict());
  const stopped = findings.filter(({ finding }) => ['100', 'pbs main/a vm/100'].includes(finding.on.name));
  expect(stopped.map(({ check }) => check.id)).toContain('PBS-B02');
  expect(stopped.flatMap(({ causes }) => causes.map(({ check }) => check.id))).not.toContain('PBS-J04');
});

test("get_guest's first line doubts a backup whose note names another guest", async () => {
  const provider = await createNeighbours();
  for (const snapshot of provider.group('main/a', 'vm/100').snapshots) snapshot.comment = 'stranger';
  const firstLineOf = async (vmid) =>
    (await provider.ask('get_guest', { cluster: 'north', vmid, sections: ['backups'] }, { form: 'text' })).split('\n')[0];
  expect(await firstLineOf(100)).toContain('another guest');
  expect(await firstLineOf(101)).not.toContain('another guest');
});
