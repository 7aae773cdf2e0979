/** Which clusters a finding about a job, a namespace or a whole server concerns, and which storages count as claims. */
import { expect, test } from 'vitest';
import { performAcceptRequest } from '../../../src/cli/accept/accept.ts';
import { parseAcceptRequest } from '../../../src/cli/accept/arguments.ts';
import { createAcceptContext } from '../../../src/cli/accept/open-context.ts';
import { readClaimsAround } from '../../../src/models/backups/servers/read-claims.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { readForReport } from '../../../src/report/read-for-report.ts';
import { callOnOtherClusters } from '../../../src/server/runtime.ts';
import { callForViewData } from '../../../src/server/serve-view.ts';
import { LIMIT_MS } from '../../../src/util/time/limits.ts';
import { healthRows } from '../../../src/view/answers.ts';
import { createProvider } from '../../support/provider.ts';

const NAMESPACES = { north: { place: 'main/a', guests: [100] }, south: { place: 'main/b', guests: [101] } };
const APART = { north: { place: 'main/a', guests: [100] }, south: { place: 'second/a', guests: [100] } };

const sectionOf = ({ world }) => world.storages.at(-1).section;

/** Returns the clusters that count a finding of this check. */
async function concernedBy(provider, id) {
  const { counts } = await provider.ask('check_health', { check: [id] });
  return counts
    .filter((row) => row.critical_findings + row.warning_findings + row.info_findings > 0)
    .map(({ cluster }) => cluster);
}

test('a job that fails concerns the clusters in its datastore', async () => {
  const provider = await createProvider(APART);
  provider.setLastRun('verify', 'second', 'job aborted', 'aborted');
  expect(await concernedBy(provider, 'PBS-S01')).toEqual(['south']);
});

test.each([
  [
    'PBS-S01',
    'verification failed - please check the log for details',
    'verify main:vm/101/2026-11-30T02:00:00Z/drive-scsi0.img.fidx failed: chunks could not be verified',
  ],
  ['PBS-V02', 'OK', ''],
])("%s for one guest's damage concerns only its cluster", async (id, status, line) => {
  const provider = await createProvider(NAMESPACES);
  provider.setDamage(provider.group('main/b', 'vm/101'));
  provider.setLastRun('verify', 'main', status, line);
  expect(await concernedBy(provider, id)).toEqual(['south']);
});

test('a namespace that no verify job covers concerns only its cluster', async () => {
  const provider = await createProvider(NAMESPACES);
  provider.setLastRun('verify', 'main', 'OK', '');
  provider.server.world.jobs.at(-1).config.ns = 'a';
  for (const snapshot of provider.group('main/b', 'vm/101').snapshots) snapshot.verification = undefined;
  expect(await concernedBy(provider, 'PBS-V03')).toEqual(['south']);
});

test.each([
  ['no backup server', undefined],
  ['another one', 'main/a'],
])("a server that is off is no news for a cluster that uses %s, and nor is what can't be read there", async (_, place) => {
  const provider = await createProvider({ north: { place, guests: [100] }, south: APART.south });
  if (place !== undefined) Object.assign(sectionOf(provider.clusters.north), { server: 'far.example', fingerprint: 'aa:bb' });
  await provider.report('north');
  provider.server.setPower('off');
  expect((await provider.report('north')).changed).toBe(false);
});

test("a shared finding has a row in each cluster's report", async () => {
  const provider = await createProvider(NAMESPACES);
  provider.setFull('main');
  const { replies } = await provider.clusters.north.clock.run(readForReport(provider.runtimeFor('south'), false));
  expect(healthRows(replies.Health.answer, 'findings').map(({ id }) => id)).toContain('PBS-D03');
});

test('the view of one cluster asks no other', async () => {
  const provider = await createProvider(APART);
  await provider.clusters.north.clock.run(callForViewData(provider.runtimeFor('north'), { tool: 'check_health', args: {} }, {}));
  expect(provider.clusters.south.requests).toEqual([]);
});

test("another cluster's finding can be accepted by its name, since a report may have kept it", async () => {
  const provider = await createProvider(APART);
  provider.setFull('second');
  const questions = [];
  const context = {
    ...createAcceptContext(provider.runtimeFor('north'), { file: 'none.accepted.json', say: () => undefined }),
    show: () => undefined,
    confirm: async (question) => questions.push(question) < 0,
  };
  const request = parseAcceptRequest(['PBS-D03', 'pbs second'], { reason: 'theirs' }, 0);
  await provider.clusters.north.clock.run(performAcceptRequest(request, context));
  expect(questions).toHaveLength(1);
});

/** Returns the ownership as north's report sees it, with a server that has this certificate. */
function readOwnership(provider, fingerprints) {
  const runtime = provider.runtimeFor('north');
  const options = { budgetMs: LIMIT_MS.report };
  const call = createCall(runtime.session(), { ...options, allClusters: callOnOtherClusters(runtime, options) });
  const servers = { identities: [{ server: 'pbs', addresses: [], fingerprints }], routes: [], groups: [] };
  return provider.clusters.north.clock.run(readClaimsAround(call, servers));
}

const SECOND = { server: 'pbs', scope: { datastore: 'second', namespace: '' } };

test.each([
  ['north', {}, true],
  ['north', { datastore: 'second', fingerprint: undefined }, false],
  ['south', { fingerprint: undefined }, false],
])("a storage without a certificate may be on any server: %s's has %j", async (name, changes, isAnothers) => {
  const provider = await createProvider(APART);
  Object.assign(sectionOf(provider.clusters[name]), changes);
  const ownership = await readOwnership(provider, [provider.server.world.fingerprint.toUpperCase()]);
  expect(ownership.isAnothers(SECOND, 'north')).toBe(isAnothers);
});

test("a cluster whose token can't see all storages leaves nothing to the others", async () => {
  const provider = await createProvider(APART);
  const change = ({ body }) => ({ body: body.replace(/"Datastore\.Audit":\d,?/g, '').replaceAll(',}', '}') });
  provider.clusters.north.faults.add({ kind: 'changed', match: '/access/permissions', change });
  const ownership = await readOwnership(provider, [provider.server.world.fingerprint.toUpperCase()]);
  expect(ownership.isAnothers(SECOND, 'north')).toBe(false);
});

test('a cluster that is slow to say what it claims is left out', async () => {
  const provider = await createProvider(APART);
  const { north, south } = provider.clusters;
  const { get } = south;
  south.get = (...request) => north.clock.sleep(LIMIT_MS.otherCluster * 0.8).then(() => get(...request));
  expect((await readOwnership(provider, [])).clusters).toEqual(['north']);
});

test("a server whose token has lost its privileges is no news for a cluster that doesn't use it", async () => {
  const provider = await createProvider({ north: { guests: [100] }, south: APART.south });
  await provider.report('north');
  const { get } = provider.server;
  provider.server.get = async (path, ...rest) => {
    const response = await get(path, ...rest);
    return path.includes('/access/permissions') ? { ...response, body: '{"data":{}}' } : response;
  };
  const { changed, saved } = await provider.report('north');
  expect([changed, saved.unreadSince]).toEqual([false, []]);
});
