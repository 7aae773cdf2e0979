import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { createLocalCluster, type DemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { untimedClock } from '../../../test/support/clocks.ts';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { failRestore, startBareNode } from '../../../test/support/mornings.ts';
import { createSite, startNamesakes } from '../../../test/support/namesakes.ts';
import { skipPauses } from '../../../test/support/skip-pauses.ts';
import { parseSavedFindings } from '../../report/saved/saved-findings.ts';
import { systemClock } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { messageLabel } from './message.ts';
import { parseOutbox, withOutbox } from './outbox.ts';

liftTimeLimits();

/** Stands for curl, and refuses the titles that begin with its argument. */
const COURIER = `
const title = process.env.MCP_PROXMOX_TITLE;
if (title.startsWith(process.argv[2])) process.exit(22);
require('node:fs').appendFileSync(__dirname + '/inbox', title + '\\n');`;
const SLOW_COURIER = `
const note = (word) => require('node:fs').appendFileSync(__dirname + '/inbox', word + '\\n');
note('begin');
setTimeout(note, 300, 'end');`;
const SILENCE = { code: 0, stdout: '', stderr: '' };

let home: DemoCluster;
let lab: DemoCluster;
let site: ReturnType<typeof createSite>;
let page: string;
/** What `home` saved while variables defined it. */
let firstPage: string;

const morning = (...more: string[]) => site.run('report', '--out', page, '--previous', page, ...more);
const sending = (refused = 'nobody') => ['--send', `"${process.execPath}" "${site.inHome('courier.cjs')}" ${refused}`];
const pages = () => readdirSync(site.folder).filter((name) => name.startsWith('report'));
const titles = () => (existsSync(site.inHome('inbox')) ? readFileSync(site.inHome('inbox'), 'utf8').trim().split('\n') : []);

function objectsIn({ stdout }: { stdout: string }) {
  const lines = stdout.trim().split('\n');
  return lines.map((line) => JSON.parse(line));
}

function newSite(): void {
  site = createSite();
  page = site.inHome('report.html');
  writeFileSync(site.inHome('courier.cjs'), COURIER);
}

beforeAll(async () => {
  [home, lab] = await startNamesakes();
  newSite();
  site.useVariables(home);
  await morning();
  firstPage = readFileSync(page, 'utf8');
});
afterAll(() => Promise.all([home.close(), lab.close()]));
beforeEach(() => {
  skipPauses();
  newSite();
  site.useClusters({ home, lab });
  writeFileSync(page, firstPage);
});

test('a daily job goes on when a cluster is added, and only that one has news', async () => {
  expect([(await morning(...sending())).code, titles(), pages()]).toEqual([
    0,
    ['lab: Critical alarm'],
    ['report.html', 'report.lab.html'],
  ]);
  expect(await morning('--if-changed')).toEqual(SILENCE);
});

test('--json prints a line for each cluster, and --previous gets the names too', async () => {
  await morning();
  const result = await site.run('report', '--previous', page, '--out', site.inHome('report-2'), '--json');
  expect([result.code, objectsIn(result), pages()]).toMatchObject([
    4,
    [
      { cluster: 'home', changed: false },
      { cluster: 'lab', changed: false },
    ],
    ['report-2', 'report-2.lab', 'report.html', 'report.lab.html'],
  ]);
});

test.each([[[]], [['--out', '/dev/stdout']], [['--json', '--previous', '/dev/fd/63']]])('%j needs --cluster', async (flags) => {
  expect(await site.run('report', ...flags)).toMatchObject({ code: 2, stdout: '', stderr: expect.stringContaining('--cluster') });
});

test('--cluster keeps the path, and asks no other cluster', async () => {
  const before = home.requests.length;
  await site.run('report', '--cluster', 'lab', '--out', page);
  const { cluster } = parseSavedFindings(readFileSync(page, 'utf8'));
  expect([cluster, pages(), home.requests.length]).toEqual(['lab', ['report.html'], before]);
});

test("two messages that are ready together aren't sent at once, as the command may append to a file", async () => {
  // Only the first turn ends by itself, so both reports run together.
  let turns = 0;
  vi.mocked(systemClock.after).mockImplementation((ms, ...rest) =>
    untimedClock.after(ms === LIMIT_MS.stalledTurn && turns++ === 0 ? 1 : ms, ...rest),
  );
  onTestFinished(() => void vi.mocked(systemClock.after).mockImplementation(untimedClock.after));
  writeFileSync(site.inHome('courier.cjs'), SLOW_COURIER);
  await site.run('report', '--out', page, ...sending());
  expect(titles()).toEqual(['begin', 'end', 'begin', 'end']);
});

test("a page's removed guests are remembered while another cluster can't be read", async () => {
  const server = await startBackupServer(await createLocalCluster({ nodes: 1, guests: 3, coarseHistory: true }));
  onTestFinished(server.close);
  site.useClusters({ home, lab }, ['lab'], server);
  writeFileSync(page, firstPage.replace('&quot;asOf&quot;:', '&quot;goneGroups&quot;:[&quot;gone&quot;],$&'));
  await morning('--cluster', 'home');
  expect(parseSavedFindings(readFileSync(page, 'utf8')).goneGroups).toEqual(['gone']);
});

test('a test message and an error in the settings are each sent once', async () => {
  await morning(...sending(), '--test');
  writeFileSync(site.inHome('clusters.json'), '{');
  expect([(await morning(...sending())).code, titles()]).toEqual([2, ['Proxmox: Test message', 'Proxmox: Report failed']]);
});

describe("one cluster's failure costs no other its report", () => {
  test("if it can't be read, which outranks a critical finding", async () => {
    site.useClusters({ default: home, lab }, ['default']);
    const { code, stdout } = await morning('--if-changed');
    expect([code, stdout.match(/^(?:default|lab)\b/gm), pages()]).toEqual([
      3,
      ['default', 'lab'],
      ['report.html', 'report.html.failed', 'report.lab.html'],
    ]);
  });

  test("if its message isn't delivered, which outranks a cluster that can't be read", async () => {
    site.useClusters({ home, lab, attic: lab }, ['attic']);
    const { code, stderr } = await morning(...sending('lab'));
    const { unsent } = parseOutbox(readFileSync(site.inHome('report.lab.html'), 'utf8'));
    expect([code, titles(), unsent.length]).toEqual([1, ['attic: Cannot be read'], 1]);
    expect(stderr).toMatch(/^mcp-proxmox report: lab: not delivered/m);
  });

  test("if its page can't be used, which outranks all", async () => {
    site.useClusters({ home, lab, attic: lab }, ['attic']);
    mkdirSync(site.inHome('report.lab.html'));
    const { code, stderr } = await morning(...sending('attic'));
    expect([code, titles()]).toEqual([2, ['lab: Critical alarm', 'lab: Report failed']]);
    expect(stderr).toMatch(/^mcp-proxmox report: lab: [\s\S]*--previous/m);
  });

  test('if it hangs, and the output keeps its order', async () => {
    // Only the turns end by themselves, so the first cluster hangs until the second has its page.
    vi.mocked(systemClock.after).mockImplementation((ms, ...rest) =>
      untimedClock.after(ms === LIMIT_MS.stalledTurn ? 400 : ms, ...rest),
    );
    onTestFinished(() => void vi.mocked(systemClock.after).mockImplementation(untimedClock.after));
    const stuck = await startBareNode();
    stuck.faults.add({ kind: 'hang', match: '/' });
    site.useClusters({ stuck, lab });
    const running = site.run('report', '--out', page, '--json');
    await expect.poll(pages, { timeout: 60_000 }).toContain('report.lab.html');
    await stuck.close();
    expect(objectsIn(await running)).toMatchObject([{ cluster: 'stuck', error: expect.any(String) }, { cluster: 'lab' }]);
  });
});

describe('after another cluster has become the first', () => {
  test("it isn't compared with the page, whose waiting messages are still delivered", async () => {
    writeFileSync(page, withOutbox(firstPage, { unsent: [{ ...messageLabel('home', 'warning'), text: 'late' }] }));
    site.useClusters({ lab, home });
    await morning(...sending());
    expect(titles()).toEqual(['home: Warning', 'lab: Critical alarm', 'home: Critical alarm']);
  });

  test.each([
    ['its own', ['lab'], true],
    ["the other's", [], false],
  ])('it announces the end of %s failure or not', async (_, refusing, isAnnounced) => {
    site.useClusters({ home, lab }, ['home', 'lab']);
    await morning();
    site.useClusters({ lab, home }, ['home', ...refusing]);
    if (refusing.length > 0) await morning();
    site.useClusters({ lab, home }, ['home']);
    const [first] = objectsIn(await morning('--json'));
    expect(first.unreadable_since !== undefined).toBe(isAnnounced);
    expect(pages()).not.toContain('report.html.failed');
  });
});

describe("an earlier release's page, which has no identity,", () => {
  const withoutIdentity = (html: string) => html.replace(/&quot;(ca|configuredAs)&quot;:/g, '&quot;no-$1&quot;:');

  test('goes on without news beside a namesake', async () => {
    writeFileSync(page, withoutIdentity(firstPage));
    expect(parseSavedFindings(withoutIdentity(firstPage))).toMatchObject({ ca: undefined, configuredAs: undefined });
    expect(objectsIn(await morning('--json'))[0]).toMatchObject({ cluster: 'home', changed: false });
  });

  test.each([
    ['the same name', 'demo', null],
    ['another name', 'attic', true],
  ])('shows what has changed or not if the other cluster has %s', async (_, name, changed) => {
    writeFileSync(page, withoutIdentity(firstPage));
    const change = ({ body }) => ({ body: body.replace('"name":"demo"', `"name":"${name}"`) });
    onTestFinished(lab.faults.add({ kind: 'changed', match: '/cluster/status', change }));
    onTestFinished(failRestore(home));
    expect(objectsIn(await morning('--json'))[0]).toMatchObject({ cluster: 'home', changed });
  });
});

test('a cluster with a new certificate authority goes on at its address', async () => {
  const { ca } = parseSavedFindings(firstPage);
  writeFileSync(page, firstPage.replace(ca, '0000'));
  expect(objectsIn(await morning('--json'))[0]).toMatchObject({ cluster: 'home', changed: false, changes: { new: [] } });
});
