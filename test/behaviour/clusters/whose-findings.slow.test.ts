import { expect, test } from 'vitest';
import { entriesAccepting } from '../../../src/cli/accept/entries.ts';
import { createAcceptContext } from '../../../src/cli/accept/open-context.ts';
import { readForReport } from '../../../src/report/read-for-report.ts';
import { scopeRuntime } from '../../../src/server/caller.ts';
import { createProvider } from '../../support/provider.ts';

const SHARED = { north: { place: 'main/a', guests: [100, 101] }, south: { place: 'main/a', guests: [102] } };
const APART = { north: { place: 'main/a', guests: [100] }, south: { place: 'second/a', guests: [100] } };

const rowsOf = ({ findings = [] }) =>
  findings.flatMap(({ cluster, severity, id, on }) => on.map((name) => [cluster, severity, id, name].filter(Boolean).join(' ')));
const check = async (provider, id, args = {}) => rowsOf(await provider.ask('check_health', { check: [id], ...args }));
const serverFindingsIn = ({ saved }) =>
  saved.findings.filter(({ on, accepted }) => on.startsWith('pbs ') && !accepted).map(({ check, on }) => `${check} ${on}`);

test("an answer about all clusters lists a guest's backups under its cluster, and what is shared once", async () => {
  const provider = await createProvider(SHARED);
  provider.setDamage(provider.group('main/a', 'vm/102'));
  provider.setFull('main');
  expect(await check(provider, 'PBS-V01')).toEqual(['south critical PBS-V01 pbs main/a vm/102']);

  const answer = await provider.ask('check_health', { check: ['PBS-D03'] });
  expect(rowsOf(answer)).toEqual(['north critical PBS-D03 pbs main']);
  expect(answer.counts.map((row) => `${row.cluster} ${row.critical_findings}`)).toEqual(['north 1', 'south 1']);
  const overviewRows = rowsOf(await provider.ask('get_cluster_overview')).filter((row) => row.endsWith('pbs main'));
  expect(overviewRows).toHaveLength(1);
});

test('a shared finding that one cluster has accepted is listed under the other', async () => {
  const provider = await createProvider(SHARED);
  provider.setFull('main');
  provider.health.ignore.push({ id: 'PBS-D03', on: 'pbs main', cluster: 'north', reason: 'meant' });
  expect(await check(provider, 'PBS-D03')).toEqual(['south critical PBS-D03 pbs main']);
});

test('a question about one cluster asks no other, and says that it left out an alarm', async () => {
  const provider = await createProvider(SHARED);
  for (const name of ['vm/100', 'vm/102', 'host/laptop']) provider.setDamage(provider.group('main/a', name));
  const answer = await provider.ask('check_health', { check: ['PBS-V01'], cluster: 'north' });
  expect(rowsOf(answer).sort()).toEqual(['critical PBS-V01 pbs main/a host/laptop', 'critical PBS-V01 pbs main/a vm/100']);
  expect(answer.notes.join()).toContain('1 alarm');
  expect(provider.clusters.south.requests).toEqual([]);
});

test('a caller that may use one cluster neither asks the other nor hears of it', async () => {
  const provider = await createProvider(SHARED);
  provider.setDamage(provider.group('main/a', 'vm/102'));
  const limit = (runtime) => scopeRuntime(runtime, { name: 'ann', clusters: new Set(['north']) });
  const answer = await provider.ask('check_health', {}, { limit });
  expect(answer.findings.length).toBeGreaterThan(0);
  expect(JSON.stringify(answer)).not.toContain('south');
  expect(provider.clusters.south.requests).toEqual([]);
});

test("the backups of another cluster's guest aren't called backups without a guest", async () => {
  const provider = await createProvider({ ...SHARED, north: { place: 'main/a', guests: [100] } });
  provider.group('main/a', 'vm/101');
  const { findings } = await provider.ask('check_health', { check: ['B12'] });
  expect(findings.map(({ cluster, evidence }) => [cluster, evidence.match(/VM \d+/g)])).toEqual([
    ['north', ['VM 101']],
    ['south', ['VM 101']],
  ]);
});

test('backups that have stopped are an alarm for the cluster that has the guest', async () => {
  const provider = await createProvider(SHARED);
  provider.stopBackups(provider.group('main/a', 'vm/102'));
  expect(await check(provider, 'PBS-B02')).toEqual(['south warning PBS-B02 pbs main/a vm/102']);
  expect(await check(provider, 'PBS-B03')).toEqual([]);
});

test.each([
  [false, 'PBS-B03'],
  [true, 'PBS-B02'],
])('a guest is gone only if every cluster was read (one is off: %s)', async (isOff, id) => {
  const provider = await createProvider(APART);
  provider.stopBackups(provider.group('main/a', 'vm/101'));
  provider.clusters.south.isOff = isOff;
  const { saved } = await provider.report('north');
  const findings = saved.findings.filter(({ on }) => on === 'pbs main/a vm/101');
  expect(findings.map(({ check, severity }) => [check, severity])).toEqual([[id, 'info']]);
  const server = await provider.ask('get_backup_server');
  expect(server.findings.map((row) => row.id).filter((each) => /^PBS-B0[23]$/.test(each))).toEqual([id]);
});

test('the stopped backups of a cluster that is off stay a warning', async () => {
  const provider = await createProvider({
    ...SHARED,
    north: { place: 'main/a', guests: [100] },
    south: { place: 'main/a', guests: [101, 102] },
  });
  for (const name of ['vm/101', 'vm/102']) provider.stopBackups(provider.group('main/a', name));
  provider.clusters.south.isOff = true;
  const { saved } = await provider.report('north');
  expect(saved.findings.filter(({ check }) => check === 'PBS-B02').map(({ severity }) => severity)).toEqual([
    'warning',
    'warning',
  ]);
});

test("an alarm that was announced while its cluster was off is kept, can be accepted, and isn't announced again", async () => {
  const provider = await createProvider(APART);
  await provider.report('north');
  provider.setFull('second');
  provider.clusters.south.isOff = true;
  expect((await provider.report('north')).changes).toContain('new PBS-D03 pbs second');

  provider.clusters.south.isOff = false;
  const report = await provider.report('north');
  expect([report.changed, serverFindingsIn(report)]).toEqual([false, expect.arrayContaining(['PBS-D03 pbs second'])]);

  provider.health.ignore.push({ id: 'PBS-D03', on: 'pbs second', cluster: 'north', reason: 'theirs' });
  expect(serverFindingsIn(await provider.report('north'))).not.toContain('PBS-D03 pbs second');
});

test("accepting a server's finding under one cluster leaves it open in the other", async () => {
  const provider = await createProvider(SHARED);
  provider.setFull('main');
  provider.setDamage(provider.group('main/a', 'vm/102'));
  const context = createAcceptContext(provider.runtimeFor('north'), { file: '', say: () => undefined });
  const verdict = await provider.clusters.north.clock.run(context.readVerdict());
  const findings = verdict.findings.filter(({ finding }) => finding.on.server !== undefined);
  expect(findings.map(({ check }) => check.id)).not.toContain('PBS-V01');

  const terms = { reason: 'meant', ...(await context.readCluster()) };
  provider.health.ignore.push(...entriesAccepting(findings, verdict.clusterObjects, terms));
  expect(serverFindingsIn(await provider.report('north'))).toEqual([]);
  expect(serverFindingsIn(await provider.report('south'))).toContain('PBS-D03 pbs main');
});

test('backups that vanish are announced by the cluster that has the guest, and by no other', async () => {
  const provider = await createProvider(SHARED);
  for (const name of ['north', 'south']) await provider.report(name);
  provider.group('main/a', 'vm/102').snapshots.splice(1);
  expect((await provider.report('north')).changed).toBe(false);
  expect((await provider.report('south')).changed).toBe(true);
});

test('the command that accepts unreadable data names the cluster', async () => {
  const provider = await createProvider(APART);
  provider.clusters.north.faults.add({ kind: 'status-500', match: '/nodes/pve1/disks/list' });
  const { blindSpots } = await provider.clusters.north.clock
    .run(readForReport(provider.runtimeFor('north'), false))
    .then(({ checked }) => checked);
  expect(blindSpots.length).toBeGreaterThan(0);
  for (const { finding } of blindSpots) expect(JSON.stringify(finding)).toContain('--reason WHY --cluster north');
});

test("a garbage collection that fails on one cluster's backup concerns all that write to its datastore", async () => {
  const provider = await createProvider(SHARED);
  provider.setDamage(provider.group('main/a', 'vm/102'));
  provider.setLastRun(
    'gc',
    'main',
    'marking used chunks failed',
    "error: can't open index 'vm/102/2026-11-30T02:00:00Z/drive-scsi0.img.fidx'",
  );
  expect(serverFindingsIn(await provider.report('north'))).toContain('PBS-S01 pbs garbage collection of main');
});

test("the coverage of all clusters doesn't list one's guests as the other's orphans", async () => {
  const provider = await createProvider(SHARED);
  provider.group('main/a', 'vm/150');
  const { orphans } = await provider.ask('check_backup_coverage');
  expect(orphans.map(({ cluster, vmid }) => `${cluster} ${vmid}`).sort()).toEqual(['north 150', 'south 150']);
});

test("backups without a guest may be another cluster's, unless all were read", async () => {
  const provider = await createProvider(SHARED);
  provider.group('main/a', 'vm/150');
  const remarksOf = async (args) =>
    (await provider.ask('check_health', { check: ['B12'], ...args })).findings.map(({ remark }) => Boolean(remark));
  expect([await remarksOf({ cluster: 'north' }), await remarksOf({})]).toEqual([[true], [false, false]]);
});

test("a cluster that is called default accepts a server's finding only for itself", async () => {
  const provider = await createProvider({ default: SHARED.north, south: SHARED.south });
  const context = createAcceptContext(provider.runtimeFor('default'), { file: '', say: () => undefined });
  expect(await provider.clusters.default.clock.run(context.readCluster())).toEqual({
    cluster: 'default',
    hasOtherClusters: true,
  });
});
