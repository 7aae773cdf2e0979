import { existsSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { DemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { messageLabel } from '../../../src/cli/report/message.ts';
import { parseOutbox, withOutbox } from '../../../src/cli/report/outbox.ts';
import { liftTimeLimits } from '../../support/lift-time-limits.ts';
import { failRestore, homeFor, startBareNode } from '../../support/mornings.ts';
import { runCliInProcess } from '../../support/run-cli.ts';
import { skipPauses } from '../../support/skip-pauses.ts';

liftTimeLimits();

const KEY = 'tk_s3cr3t';
const ALARM = 'demo: Restore failed (pve1)';
const SILENCE = { code: 0, stdout: '', stderr: '' };
const WRONG_TOKEN = { PROXMOX_TOKEN_SECRET: '00000000-0000-4000-8000-000000000000' };

/** Stands for curl. It repeats its key, as real commands do in their errors, and fails while the file `down` exists. */
const COURIER = `
const fs = require('node:fs');
console.log(process.argv[2]);
console.error(process.argv[2]);
if (fs.existsSync(__dirname + '/down')) process.exit(22);
fs.appendFileSync(__dirname + '/inbox', JSON.stringify({ text: fs.readFileSync(0, 'utf8'), env: process.env }) + '\\n');`;

let demo: DemoCluster;
let home: ReturnType<typeof homeFor>;
let firstPage: string;
let pauses: readonly number[];
let inPause: () => void;

const saved = (text: string) => ({ ...messageLabel('demo', 'critical'), text });
const inHome = (name: string) => join(home.folder, name);
const sending = () => ['--send', `"${process.execPath}" "${inHome('courier.cjs')}" ${KEY}`];
const series = () => ['--out', home.page, '--previous', home.page];
const report = (flags: readonly string[], env = {}) => runCliInProcess(['report', ...flags], { ...home.env, ...env });
const morning = (more: readonly string[] = [], env = {}) => report([...series(), ...sending(), ...more], env);

async function failedMorning(env = {}) {
  writeFileSync(inHome('down'), '');
  return morning([], env).finally(() => rmSync(inHome('down')));
}

/** What has arrived since the last call. */
function arrived() {
  const lines = existsSync(inHome('inbox')) ? readFileSync(inHome('inbox'), 'utf8').trim().split('\n') : [];
  rmSync(inHome('inbox'), { force: true });
  return lines.map((line) => JSON.parse(line));
}
const subjects = () => arrived().map(({ text }) => text.split('\n')[0]);

beforeAll(async () => {
  demo = await startBareNode();
  home = homeFor(demo);
  await report(series());
  firstPage = readFileSync(home.page, 'utf8');
});
afterAll(() => demo.close());
beforeEach(() => {
  inPause = () => undefined;
  pauses = skipPauses(() => inPause());
  home = homeFor(demo);
  writeFileSync(home.page, firstPage);
  writeFileSync(inHome('courier.cjs'), COURIER);
});

test('an alarm that the command refuses for a whole run arrives on the second, and not on the third', async () => {
  onTestFinished(failRestore(demo));
  const failed = await failedMorning();
  expect(failed).toMatchObject({ code: 1, stdout: expect.stringContaining(ALARM), stderr: expect.stringContaining('code 22') });
  const page = readFileSync(home.page, 'utf8');
  expect(page.split('<body')[1]).toContain('qmrestore');
  expect(`${failed.stdout}${failed.stderr}${page}`).not.toContain(KEY);
  expect([await morning(), subjects()]).toEqual([SILENCE, [ALARM]]);
  expect([await morning(), subjects()]).toEqual([SILENCE, []]);
});

test('an event that has aged out meanwhile still arrives, marked as delayed, and survives a run without --send', async () => {
  const ageOut = failRestore(demo);
  await failedMorning().finally(ageOut);
  await report(series());
  await morning();
  expect(arrived().map(({ text }) => text.split('\n').slice(0, 3))).toEqual([
    [ALARM, '', expect.stringMatching(/^Delayed: .* 20\d\d, \d\d:\d\d /)],
  ]);
});

test("an outage is sent, after what was waiting, and one that couldn't be sent is named when it is over", async () => {
  const ageOut = failRestore(demo);
  await failedMorning().finally(ageOut);
  expect((await failedMorning(WRONG_TOKEN)).code).toBe(1);
  expect([await morning([], WRONG_TOKEN), subjects()]).toEqual([
    { ...SILENCE, code: 3 },
    [ALARM, "demo can't be read, so there is no report."],
  ]);
  await morning();
  expect(subjects()).toEqual(['demo: Can be read again']);
});

test('a first report is kept until it is delivered', async () => {
  rmSync(home.page);
  const [subject] = (await failedMorning()).stdout.split('\n');
  expect([await morning(), subjects()]).toEqual([SILENCE, [subject]]);
});

test.each([
  ['an alarm', {}, 0, ALARM, 'demo: Warning', '3'],
  ['an outage', WRONG_TOKEN, 3, "can't be read", 'demo: Cannot be read', '5'],
  ['a mistake in the settings', { PROXMOX_TOKEN_ID: 'nobody' }, 2, 'PROXMOX_TOKEN_ID', 'Proxmox: Report failed', '4'],
])(
  '%s that is refused once arrives in the same run, with a title and a priority',
  async (_, env, code, words, title, priority) => {
    onTestFinished(failRestore(demo));
    writeFileSync(inHome('down'), '');
    inPause = () => rmSync(inHome('down'));
    expect((await morning([], env)).code).toBe(code);
    expect(arrived()).toMatchObject([
      { text: expect.stringContaining(words), env: { MCP_PROXMOX_TITLE: title, MCP_PROXMOX_PRIORITY: priority } },
    ]);
  },
);

test("a page that can't be written holds back no alarm, sent or printed, and isn't named in it", async () => {
  onTestFinished(failRestore(demo));
  const flags = ['--brief', '--out', inHome('gone/report.html'), '--previous', home.page];
  expect((await report([...flags, ...sending()])).code).toBe(2);
  const texts = arrived().map(({ text }) => text);
  expect(texts).toEqual([expect.stringContaining(ALARM), expect.stringMatching(/--out .*folder doesn't exist/)]);
  expect(texts[0]).not.toContain('report.html');
  expect(await report([...flags, '--if-changed'])).toMatchObject({ code: 2, stdout: expect.stringContaining(ALARM) });
});

test("an earlier report that can't be read holds back no alarm, and isn't overwritten", async () => {
  const size = 33 * 2 ** 20;
  truncateSync(home.page, size);
  const cause = expect.stringContaining('--previous: the file is too large');
  const alarm = expect.stringContaining('Disk failing');
  expect([(await morning()).code, arrived()]).toMatchObject([2, [{ text: alarm }, { text: cause }]]);
  expect(await report([...series(), '--if-changed'])).toEqual({ code: 2, stdout: alarm, stderr: cause });
  expect(await report(['--previous', home.page])).toEqual({ code: 2, stdout: '', stderr: cause });
  expect(statSync(home.page).size).toBe(size);
});

test('JSON that is refused is never shortened', async () => {
  writeFileSync(inHome('courier.cjs'), `process.exit(require('node:fs').readFileSync(0).length < 1000 ? 0 : 22)`);
  expect((await report([...sending(), '--json', '--brief'])).code).toBe(1);
  expect((await report(sending())).code).toBe(0);
});

test.each([{}, WRONG_TOKEN])(
  '--brief shortens a message that was saved without it, and says where the page is (%#)',
  async (env) => {
    writeFileSync(home.page, withOutbox(firstPage, { unsent: [saved('- Disk failing: büro\n'.repeat(500))] }));
    await morning(['--brief'], env);
    const [{ text, env: given }] = arrived();
    expect(Buffer.byteLength(text)).toBeLessThan(4000);
    expect([text, given.MCP_PROXMOX_PRIORITY]).toEqual([expect.stringMatching(`Full report: .*html on ${hostname()}\n$`), '5']);
  },
);

test('--test sends one message, asks the cluster nothing and changes no file', async () => {
  const [files, requests] = [readdirSync(home.folder), demo.requests.length];
  expect([(await morning(['--test'])).code, subjects().length]).toEqual([0, 1]);
  expect([readdirSync(home.folder), demo.requests.length, readFileSync(home.page, 'utf8')]).toEqual([files, requests, firstPage]);
  writeFileSync(inHome('down'), '');
  expect((await morning(['--test'])).code).toBe(1);
  expect(pauses).toEqual([]);
});

test('--heartbeat breaks a silent week once, and names the worst that is open', async () => {
  const silentFor = (days: number) =>
    writeFileSync(home.page, withOutbox(firstPage, { unsent: [], silentSince: Date.now() / 1000 - days * 86_400 }));
  silentFor(6);
  const before = parseOutbox(readFileSync(home.page, 'utf8'));
  await morning(['--heartbeat', '7d']);
  expect([subjects(), parseOutbox(readFileSync(home.page, 'utf8'))]).toEqual([[], before]);
  silentFor(6.999);
  expect([await morning(['--heartbeat', '7d']), await morning(['--heartbeat', '7d'])]).toEqual([SILENCE, SILENCE]);
  expect(arrived()).toMatchObject([{ text: expect.stringMatching(/^demo: Heartbeat.*\n\nThe worst that is still open: /) }]);
});

test('no heartbeat says that nothing is new while an alarm waits', async () => {
  writeFileSync(home.page, withOutbox(firstPage, { unsent: [saved('alarm\n')], silentSince: 1 }));
  await morning(['--heartbeat', '7d']);
  expect(subjects()).toEqual(['alarm']);
});

test('of too many waiting messages, the page keeps the newest 20', async () => {
  const unsent = Array.from({ length: 25 }, (_, index) => saved(`${index}\n`));
  writeFileSync(home.page, withOutbox(firstPage, { unsent }));
  await report([...series(), '--send', 'exit 1']);
  expect(parseOutbox(readFileSync(home.page, 'utf8')).unsent).toEqual([
    expect.objectContaining({ text: expect.stringContaining('dropped') }),
    ...unsent.slice(6),
  ]);
});

test("the command inherits no cluster's token, under whatever name, but keeps the owner's own variables", async () => {
  const { PROXMOX_URL, PROXMOX_TOKEN_ID: tokenId, PROXMOX_TOKEN_SECRET: secret } = home.env;
  const cluster = { urls: [PROXMOX_URL], tokenId, caFile: 'ca.pem' };
  const clusters = { a: { ...cluster, tokenSecretEnv: 'A' }, b: { ...cluster, tokenSecretEnv: 'B', headersEnv: 'GATE' } };
  const ours = { A: secret, B: WRONG_TOKEN.PROXMOX_TOKEN_SECRET, GATE: 'X-Gate: open-sesame', PBS_PASSWORD: 'x' };
  const env = { ...ours, PROXMOX_CONFIG: inHome('two.json'), HOME: home.folder, NTFY_TOKEN: KEY };
  // With a broken file, the names of its variables are unknown.
  for (const text of [JSON.stringify({ clusters }), '{']) {
    writeFileSync(inHome('two.json'), text);
    await runCliInProcess(['report', '--cluster', 'a', ...sending()], env);
    const [{ env: inherited }] = arrived();
    expect(Object.keys(env).filter((name) => name in inherited)).toEqual(['HOME', 'NTFY_TOKEN']);
  }
});

test.each([
  [['--send', ' ']],
  [['--test']],
  [['--brief']],
  [['--send', KEY, '--heartbeat', '7d']],
  [['--send', 'curl', `-HKey:${KEY}`]],
  [['--send', 'curl', `--header=${KEY}`]],
  [['--send', 'curl', KEY]],
  [[`--sned=curl ${KEY}`]],
  [['--fail-on', `--send=curl ${KEY}`]],
])('%j is refused, without repeating the command', async (flags) => {
  const { code, stdout, stderr } = await report(flags);
  expect([code, stdout, stderr.includes(KEY)]).toEqual([2, '', false]);
});
