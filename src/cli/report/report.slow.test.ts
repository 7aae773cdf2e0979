import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { DemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { failRestore, startBareNode } from '../../../test/support/mornings.ts';
import { runCliInProcess } from '../../../test/support/run-cli.ts';
import { skipPauses } from '../../../test/support/skip-pauses.ts';
import { runReport } from './report.ts';

liftTimeLimits();

let demo: DemoCluster;
let folder: string;
let page: string;
let firstPage: string;

function report(flags: readonly string[], secret = demo.token('auditor').secret) {
  return runCliInProcess(['report', ...flags], {
    HOME: folder,
    PROXMOX_URL: demo.entryNodes[0]?.url ?? '',
    PROXMOX_TOKEN_ID: demo.token('auditor').id,
    PROXMOX_TOKEN_SECRET: secret,
    PROXMOX_CA_FILE: join(folder, 'ca.pem'),
  });
}

const morning = (...more: string[]) => report(['--out', page, '--previous', page, '--if-changed', ...more]);
const SILENCE = { code: 0, stdout: '', stderr: '' };

function newFolder(): void {
  folder = mkdtempSync(join(tmpdir(), 'report-'));
  page = join(folder, 'report.html');
  writeFileSync(join(folder, 'ca.pem'), demo.ca);
}

beforeAll(async () => {
  demo = await startBareNode();
  newFolder();
  await morning();
  firstPage = readFileSync(page, 'utf8');
});
afterAll(() => demo.close());
beforeEach(() => {
  newFolder();
  writeFileSync(page, firstPage);
});

test('--if-changed is silent until a task fails, and then begins with that', async () => {
  expect(await morning()).toEqual(SILENCE);
  const ageOut = failRestore(demo);
  const { code, stdout } = await morning('--fail-on', 'new').finally(ageOut);
  expect([code, stdout.split('\n')[0]]).toEqual([4, 'demo: Restore failed (pve1)']);
});

test('--out and --previous take ~/ for the home folder', async () => {
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await report(['--out', '~/next.html', '--previous', '~/report.html', '--if-changed'])).toEqual(SILENCE);
  expect(existsSync(join(folder, 'next.html'))).toBe(true);
});

test.each([
  ['a page on a terminal', true, [], true],
  ['a page in a pipe', false, [], false],
  ['JSON on a terminal', true, ['--json'], false],
  ['a summary on a terminal', true, ['--out', '~/next.html'], false],
])('%s is followed by a hint about --out or not', async (_, isTerminal, flags, hasHint) => {
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, folder);
  const { isTTY } = process.stdout;
  onTestFinished(() => {
    vi.unstubAllEnvs();
    process.stdout.isTTY = isTTY;
  });
  process.stdout.isTTY = isTerminal;
  const { stdout, stderr } = await report(flags);
  expect([stdout.endsWith('</html>\n'), /--out.* view /.test(stderr)]).toEqual([flags.length === 0, hasHint]);
});

test("a cluster that can't be read is never silent, keeps its report, and is announced once when it is back", async () => {
  const failed = await report(['--out', page, '--previous', page, '--if-changed'], '00000000-0000-4000-8000-000000000000');
  expect(failed).toMatchObject({ code: 3, stdout: expect.stringContaining("can't be read") });
  expect(failed.stdout).not.toContain('switched on');
  expect(readFileSync(page, 'utf8')).toBe(firstPage);
  expect((await morning()).stdout.split('\n')[0]).toMatch(/^\w+: Can be read again$/);
  expect(await morning()).toEqual(SILENCE);
  expect(readdirSync(folder).sort()).toEqual(['ca.pem', 'report.html']);
});

test('a cluster that is back within minutes is no news', async () => {
  const revive = demo.faults.add('entry-node-dies');
  const pauses = skipPauses(async () => {
    // A real pause outlasts the failed look's last requests, which the next look would otherwise share.
    for (let turn = 0; turn < 200; turn += 1) await setTimeout(1);
    revive();
  });
  expect([await morning(), pauses.length]).toEqual([SILENCE, 1]);
});

test('a cluster that stays away is looked at again only on the first morning', async () => {
  onTestFinished(demo.faults.add('entry-node-dies'));
  const pauses = skipPauses();
  const told = { stdout: expect.stringMatching(/^.* can't be read.*\n {2}To do: .*switched on/) };
  expect([await morning(), await morning(), pauses.length]).toMatchObject([told, told, 3]);
});

test('a first report is private, and --fail-on warning fails it', async () => {
  const out = join(folder, 'new.html');
  const { code } = await report(['--out', out, '--fail-on', 'warning']);
  expect(code).toBe(4);
  if (process.platform !== 'win32') expect(statSync(out).mode & 0o777).toBe(0o600);
});

/** Settings with two names for the demo cluster. */
function twins(): string {
  const { id: tokenId, secret } = demo.token('auditor');
  const cluster = { urls: [demo.entryNodes[0]?.url], tokenId, tokenSecretFile: 'secret', caFile: 'ca.pem' };
  writeFileSync(join(folder, 'secret'), secret, { mode: 0o600 });
  writeFileSync(join(folder, 'twins.json'), JSON.stringify({ clusters: { prod: cluster, lab: cluster } }));
  return join(folder, 'twins.json');
}

test("the report of another cluster in the settings isn't compared", async () => {
  const reportOn = (...flags: string[]) =>
    runCliInProcess(['report', '--config', twins(), '--cluster', ...flags], { HOME: folder });
  await reportOn('prod', '--out', page);
  const { stdout } = await reportOn('lab', '--previous', page, '--json');
  expect(JSON.parse(stdout)).toMatchObject({ other_cluster: 'prod', changes: null });
});

test('the summary comes before any notice, because a push may show only the first line', async () => {
  const order: string[] = [];
  for (const stream of ['stdout', 'stderr'] as const) {
    const spy = vi.spyOn(process[stream], 'write').mockImplementation(() => order.push(stream) > 0);
    onTestFinished(() => spy.mockRestore());
  }
  await runReport({ config: twins(), cluster: 'lab', previous: join(folder, 'missing.html'), ifChanged: true });
  expect([...new Set(order)]).toEqual(['stdout', 'stderr']);
});

test('--remind repeats an open critical finding, and needs an earlier report and a length of time', async () => {
  const { code, stdout } = await morning('--remind', '0s', '--fail-on', 'new', '--json');
  expect([code, JSON.parse(stdout)]).toMatchObject([
    4,
    { changed: true, reminders: expect.arrayContaining([expect.objectContaining({ id: 'PVE-D01' })]) },
  ]);
  expect(await morning('--remind', 'weekly')).toMatchObject({ code: 2, stderr: expect.stringContaining('--remind') });
  expect(await report(['--remind', '7d'])).toMatchObject({ code: 2, stderr: expect.stringContaining('--previous') });
});

test.skipIf(process.platform === 'win32')('--out follows a link, and leaves a read-only report whole', async () => {
  const link = join(folder, 'latest.html');
  symlinkSync(page, link);
  chmodSync(page, 0o444);
  expect(await report(['--out', link])).toMatchObject({ code: 1, stderr: expect.stringContaining('read-only') });
  expect(readFileSync(page, 'utf8')).toBe(firstPage);
  writeFileSync(join(folder, 'other.html'), '');
  symlinkSync(join(folder, 'other.html'), join(folder, 'link.html'));
  await report(['--out', join(folder, 'link.html')]);
  expect(lstatSync(join(folder, 'link.html')).isSymbolicLink()).toBe(true);
  expect(readFileSync(join(folder, 'other.html'), 'utf8')).toContain('<!doctype html>');
});

test.skipIf(!existsSync('/dev/full'))('a full disk is a failure, and not a mistake in the settings', async () => {
  expect(await report(['--out', '/dev/full'])).toMatchObject({ code: 1, stderr: expect.stringContaining('ENOSPC') });
});
