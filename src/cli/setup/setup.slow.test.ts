/** Setup on a second visit. */

import { chmodSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { liftTimeLimits } from '../../../test/support/lift-time-limits.ts';
import { hasLoopbackRange, startReachableNodes } from '../../../test/support/reachable-nodes.ts';
import { runCliInProcess } from '../../../test/support/run-cli.ts';
import { BACKUP_SERVER } from '../../config/products.ts';
import { ownLaunch } from '../installation.ts';
import { Cancelled } from './dialog.ts';
import { runWizard } from './setup.ts';
import { writeSettings } from './write-settings.ts';

liftTimeLimits();

const demo = await startDemoCluster({ authDelayMs: 0 });
const server = await startBackupServer(demo);
afterAll(() => Promise.all([demo.close(), server.close()]));

const FILE = '.config/mcp-proxmox.env';
/** Where desktop programs keep their settings. On Linux and Windows, the variables below put that in the home folder itself. */
const APPS = process.platform === 'darwin' ? 'Library/Application Support' : '.';
const [OLD_PIN, OTHER_PIN] = ['AA', 'BB'].map((byte) => Array(32).fill(byte).join(':'));
const OLD_SECRET = '11111111-1111-4111-8111-111111111111';
const CLOSED_URL = 'https://127.0.0.1:1';
const token = demo.token('auditor');
const cluster = ({ url = demo.url, secret = token.secret, pin = demo.fingerprint } = {}) =>
  `# mine\nPROXMOX_URL=${url}\nexport PROXMOX_TOKEN_ID="${token.id}"\nPROXMOX_TOKEN_SECRET=${secret}\nPROXMOX_TLS_FINGERPRINT=${pin}\nPROXMOX_CONFIG=limits.json\n`;
const backupServer = (pin = server.fingerprint) =>
  `PBS_URL=${server.url}\nPBS_TOKEN_ID=${server.token('auditor').id}\nPBS_TOKEN_SECRET_FILE=secret\nPBS_TLS_FINGERPRINT=${pin}\n`;

const NEW_CLUSTER = {
  'Where is the cluster': demo.url,
  'The cluster uses a Proxmox Backup Server': 'none',
  'Is it the same?': true,
  'API token ID': token.id,
  "The token's secret": token.secret,
};

let home: string;
const read = (name: string) => readFileSync(join(home, name), 'utf8');
function save(name: string, text: string) {
  mkdirSync(dirname(join(home, name)), { recursive: true });
  writeFileSync(join(home, name), text, { mode: 0o600 });
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'setup-'));
  for (const name of ['HOME', 'USERPROFILE', 'APPDATA', 'LOCALAPPDATA', 'XDG_CONFIG_HOME', 'PATH']) vi.stubEnv(name, home);
  for (const name of ['CLAUDE_CONFIG_DIR', 'CODEX_HOME', 'COPILOT_HOME', 'GEMINI_CLI_HOME', 'LMSTUDIO_HOME'])
    vi.stubEnv(name, undefined);
  for (const name of ['STATE_DIRECTORY', 'DISPLAY', 'WAYLAND_DISPLAY', 'BROWSER', 'SSH_CONNECTION']) vi.stubEnv(name, undefined);
  vi.spyOn(process, 'cwd').mockReturnValue(home);
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  save('.config/secret', server.token('auditor').secret);
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** Runs setup on these settings. Presses Enter, except at the questions that begin with a key of `answers`. */
async function visit(settings: string, answers = {}) {
  save(FILE, settings);
  const requestsBefore = demo.requests.length;
  const questions: [string, unknown][] = [];
  const answer = async (message: string, preselected: unknown) => {
    if (questions.push([message, preselected]) > 30) expect.unreachable(`setup keeps asking: ${message}`);
    const given = Object.entries(answers).find(([start]) => message.startsWith(start))?.[1] ?? preselected;
    return typeof given === 'function' ? given(print.mock.calls.join()) : given;
  };
  const [print, show] = [vi.fn(), vi.fn()];
  const ui = {
    ...{ intro: print, outro: print, info: print, success: print, warn: print, error: print, show },
    text: ({ message, initial }) => answer(message, initial),
    secret: (message) => answer(message, ''),
    confirm: (message, yes = true) => answer(message, yes),
    choose: (message, choices, first) => answer(message, first ?? choices[0].value),
  };
  await runWizard(ui, `~/${FILE}`).catch((thrown) => expect(thrown).toBeInstanceOf(Cancelled));
  const steps = show.mock.calls.find(([title]) => title === 'Left to do:')?.[1] ?? [];
  return {
    settings: read(FILE),
    requests: demo.requests.length - requestsBefore,
    shown: show.mock.calls.join(),
    blocks: show.mock.calls.map(([, lines]) => lines),
    printed: print.mock.calls.join(),
    steps,
    firstLook: show.mock.calls.find(([title]) => title === 'How the cluster is doing:')?.[1],
    /** What Enter means at the question that begins so. Undefined if it wasn't asked. */
    preselected: (start: string) => questions.find(([message]) => message.startsWith(start))?.[1],
  };
}

test.each([
  ['works', cluster().replaceAll('\n', '\r\n'), false],
  ['has a backup server', cluster() + backupServer(), false],
  ['is a backup server alone', backupServer(), false],
  ['is down', cluster({ url: CLOSED_URL }), true],
  ['refuses the token', cluster({ secret: OLD_SECRET }), true],
  ["has changed its backup server's certificate", cluster() + backupServer(OLD_PIN), true],
  ['has lost its CA file', `${cluster()}PROXMOX_CA_FILE=gone.pem\n`, true],
  ['is in a configuration file', 'PROXMOX_CONFIG=clusters.json\n', true],
])('Enter keeps a connection that %s, and adds no client or report', async (_, saved, needsTest) => {
  save('.cursor/mcp.json', '{}');
  const { settings, steps, shown } = await visit(saved);
  expect([settings, read('.cursor/mcp.json'), steps.some((step) => step.endsWith(' check'))]).toEqual([saved, '{}', needsTest]);
  expect(shown).not.toMatch(/--remind|ntfy/);
});

test.each([OLD_PIN, ''])('a changed certificate gets no request without a yes (pinned: %j)', async (pin) => {
  const result = await visit(cluster({ pin }));
  expect(result).toMatchObject({ settings: cluster({ pin }), requests: 0 });
  expect(result.shown).toMatch(new RegExp(`${demo.fingerprint}.*${pin}`));
});

test.each([
  [cluster({ pin: OLD_PIN }) + backupServer(OLD_PIN), cluster() + backupServer()],
  [cluster({ pin: '' }), cluster()],
  [cluster({ pin: `${OLD_PIN},${OTHER_PIN}` }), cluster({ pin: `${OLD_PIN},${OTHER_PIN},${demo.fingerprint}` })],
  [OLD_PIN, `${OLD_PIN},${demo.fingerprint}`].map((pin) => cluster({ url: `${demo.url},${CLOSED_URL}`, pin })),
])('a yes changes only the pin, and keeps those of nodes that were not seen (%#)', async (saved, settings) => {
  expect(await visit(saved, { 'Trust it': true, 'Is it the same?': true })).toMatchObject({ settings });
});

test('a replaced token needs only its secret', async () => {
  expect(await visit(cluster({ secret: OLD_SECRET }), { "The token's secret": token.secret })).toMatchObject({
    settings: cluster(),
  });
});

test('the saved secret goes to a new address only after a yes', async () => {
  const saved = cluster({ url: CLOSED_URL });
  const move = { 'Use the saved': 'address', 'Where is': demo.url, 'Is it the same?': true };
  expect(await visit(saved, { ...move, 'API token ID': () => Promise.reject(new Cancelled()) })).toMatchObject({
    settings: saved,
    requests: 0,
  });
  expect(await visit(saved, { ...move, 'Send the saved': true })).toMatchObject({ settings: cluster() });
});

const OLD = { node: '"/old/bin/node"', script: '"/old/dist/mcp-proxmox.mjs"' };
const CURRENT = { node: JSON.stringify(ownLaunch().command), script: JSON.stringify(ownLaunch().args[0]) };
const clientFiles = ({ node, script }) => ({
  '.cursor/mcp.json': `\uFEFF{ // ${OLD.node}\r\n"mcpServers": {
    "files": { "command": ${OLD.node}, "args": ["files.js"] },
    "work": { "command": ${OLD.node}, "args": [${OLD.script}, "--settings", "~/work.env"] },
    "demo": { "command": ${OLD.node}, "args": [${OLD.script}, "--demo"] },
    "team": { "command": ${OLD.node}, "args": [${OLD.script}, "--config", "team.json"] },
    "home": { "command": ${node}, "args": [${script}, "--settings", "\${userHome}/${FILE}"] },
    "own": { "command": ${OLD.node}, "args": [${OLD.script}], "env": { "PROXMOX_URL": "x" } },
    "remote": { "command": "/usr/bin/ssh", "args": ["host", "node", ${OLD.script}] },
    "lab": { "command": ${node}, "args": ["--no-warnings", ${script}, "--settings=~/${FILE}", "--toolsets", "all"], "disabled": true, },
  } }`,
  '.codex/config.toml': `[mcp_servers.proxmox]\ncommand = ${node} # mine\nargs = [${script}, '--env-file', '${join(home, FILE)}']\n`,
  '.claude.json': `{"projects":{"/a":{"mcpServers":{"pve":{"command":"node","args":[${script}]}}}}}`,
  '.gemini/settings.json': `{ broken ${OLD.script}`,
});

test.each([
  [undefined, CURRENT],
  [false, OLD],
])('only the paths in entries that use this file are renewed (answer: %s)', async (answer, paths) => {
  for (const [name, text] of Object.entries(clientFiles(OLD))) save(name, text);
  const { steps } = await visit('PROXMOX_CONFIG=clusters.json\n', { 'Update them?': answer });
  for (const [name, text] of Object.entries(clientFiles(paths))) expect(read(name)).toBe(text);
  expect(steps.slice(1, 5).map((step) => step.split(':')[0])).toEqual(['Claude Code', 'Cursor', 'Codex', 'Gemini CLI']);
  expect(steps.join()).not.toContain('client-config');
});

const UNTESTED = 'PROXMOX_CONFIG=clusters.json\n';
/** On macOS, Devin Desktop has no folder among the other programs'. */
const DEVIN_FILES = ['.config/devin/mcp_config.json', ...(process.platform === 'darwin' ? [] : ['devin/mcp_config.json'])];

const serverList = ({ node, script }, flags = [], env = {}) => ({
  lab: { command: JSON.parse(node), args: [JSON.parse(script), ...flags], env },
});

test.each([
  [['.copilot/mcp-config.json', 'copilot/mcp-config.json', join('.github', 'mcp.json')], ['mcpServers']],
  [[`${APPS}/Code/User/mcp.json`, `${APPS}/Code/User/profiles/1a/mcp.json`, '.vscode/mcp.json'], ['servers']],
  [[`${APPS}/Code/User/settings.json`], ['mcp', 'servers']],
  [[...DEVIN_FILES, '.codeium/windsurf/mcp_config.json'], ['mcpServers']],
  [['.claude/.config.json', '.claude.json', '.mcp.json'], ['mcpServers']],
  [['.cache/lm-studio/mcp.json', '.lmstudio/mcp.json'], ['mcpServers']],
  [['.gemini/config/mcp_config.json', '.gemini/antigravity/mcp_config.json'], ['mcpServers']],
])('the entries in all of %j are renewed', async (files, keys) => {
  vi.stubEnv('COPILOT_HOME', join(home, 'copilot'));
  const text = (paths) => JSON.stringify(keys.reduceRight((value, key) => ({ [key]: value }), serverList(paths)));
  for (const file of files) save(file, text(OLD));
  const decline = vi.fn(() => false);
  await visit(UNTESTED, { 'Update them?': decline });
  expect(decline).toHaveBeenCalledTimes(files.length);
  await visit(UNTESTED);
  expect(files.map(read)).toEqual(files.map(() => text(CURRENT)));
});

test.each([
  [['--config', '~/limits.json'], {}, CURRENT],
  [[], { PROXMOX_CONFIG: `\${userHome}/limits.json` }, CURRENT],
  [[], { PROXMOX_URL: '' }, CURRENT],
  [['--config', '~/clusters.json'], {}, OLD],
  [['--settings', '~/work.env'], {}, OLD],
  [[], { PBS_TOKEN_SECRET: OLD_SECRET }, OLD],
])('an entry with %j and %j is renewed if it reads this file, and otherwise named', async (flags, env, paths) => {
  save('limits.json', '{}');
  save('clusters.json', '{"clusters":{}}');
  save('.cursor/mcp.json', JSON.stringify({ mcpServers: serverList(OLD, flags, env) }));
  const { steps, shown, printed } = await visit(UNTESTED);
  expect(JSON.parse(read('.cursor/mcp.json')).mcpServers).toEqual(serverList(paths, flags, env));
  const parts = ['"lab"', join(home, '.cursor/mcp.json'), JSON.parse(OLD.script), JSON.parse(CURRENT.script)];
  expect(steps.some((step) => parts.every((part) => step.includes(part)))).toBe(paths === OLD);
  expect(shown + printed).not.toContain(OLD_SECRET);
});

test('an entry with other settings and working paths is named, but needs no repair', async () => {
  save('other/mcp-proxmox.mjs', '');
  const script = JSON.stringify(join(home, 'other/mcp-proxmox.mjs'));
  save('.cursor/mcp.json', JSON.stringify({ mcpServers: serverList({ ...CURRENT, script }, ['--demo']) }));
  const { steps, printed } = await visit(UNTESTED);
  expect([printed, steps.join()].map((text) => text.includes('"lab"'))).toEqual([true, false]);
});

test.skipIf(process.platform === 'win32')('a file that two clients share through a link is renewed once', async () => {
  save('.cursor/mcp.json', JSON.stringify({ mcpServers: serverList(OLD) }));
  symlinkSync('.cursor/mcp.json', join(home, '.mcp.json'));
  const confirm = vi.fn(() => true);
  await visit(UNTESTED, { 'Update them?': confirm });
  expect(confirm).toHaveBeenCalledOnce();
});

test('an entry that forwards its own connection and has lost its command is left to do', async () => {
  const command = join(home, 'gone', 'mcp-proxmox');
  save('.codex/config.toml', `[mcp_servers.lab]\ncommand = '${command}'\nenv_vars = ["PROXMOX_URL"]\n`);
  expect((await visit(UNTESTED)).steps.join()).toContain(command);
});

test("a folder of profiles that can't be listed doesn't stop setup", async () => {
  save('Code/User/profiles', '');
  expect((await visit(UNTESTED)).steps.join()).toContain('client-config');
});

test('advice gives the two paths apart, never as the start of a command', async () => {
  save('.cursor/mcp.json', JSON.stringify({ mcpServers: serverList(OLD) }));
  const { steps, printed } = await visit(UNTESTED, { 'Update them?': false });
  const paths = [ownLaunch().command, ...ownLaunch().args];
  for (const advice of [steps[1], printed])
    expect([...paths, paths.join(' ')].map((part) => advice.includes(part))).toEqual([true, true, false]);
});

test.each([
  ['Update them?', serverList(OLD), 'none'],
  ['Write it?', {}, 'claude-desktop'],
])('the user is told to quit Claude Desktop before "%s"', async (question, mcpServers, client) => {
  save(`${APPS}/Claude/claude_desktop_config.json`, JSON.stringify({ mcpServers }));
  const confirm = vi.fn(() => true);
  await visit(UNTESTED, { 'Configure a client?': client, [question]: confirm });
  expect(confirm).toHaveBeenCalledWith(expect.stringContaining('Quit Claude Desktop'));
});

test.skipIf(process.platform === 'win32').each([
  [0o640, true],
  [0o600, false],
])('with mode %d, setup warns that others will lose access: %s', async (mode, warns) => {
  save(FILE, '');
  chmodSync(join(home, FILE), mode);
  const { printed } = await visit(cluster({ pin: OLD_PIN }), { 'Is it the same?': true, 'Write it?': false });
  expect(printed.includes('lose access')).toBe(warns);
});

test.skipIf(process.platform === 'win32')('that warning is also given if only the mode changes', async () => {
  save(FILE, `PBS_URL=${CLOSED_URL}\n`);
  chmodSync(join(home, FILE), 0o640);
  const warn = vi.fn();
  await writeSettings({ warn, success: vi.fn() }, `~/${FILE}`, BACKUP_SERVER, { PBS_URL: CLOSED_URL });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('lose access'));
});

test('what a client saves during the question is kept', async () => {
  const withState = (paths) => `model = "new"\n${clientFiles(paths)['.codex/config.toml']}`;
  save('.codex/config.toml', clientFiles(OLD)['.codex/config.toml']);
  await visit('PROXMOX_CONFIG=clusters.json\n', { 'Update them?': () => save('.codex/config.toml', withState(OLD)) ?? true });
  expect(read('.codex/config.toml')).toBe(withState(CURRENT));
});

test('a file in UTF-16 is left alone, and a command that has gone is reported', async () => {
  const bytes = Buffer.from(`\uFEFF${clientFiles(OLD)['.cursor/mcp.json']}`, 'utf16le');
  save('.cursor/mcp.json', bytes);
  save('.claude.json', '{"mcpServers":{"a":{"command":"/gone/bin/mcp-proxmox"}}}');
  const { steps, printed } = await visit('PROXMOX_CONFIG=clusters.json\n');
  expect(readFileSync(join(home, '.cursor/mcp.json'))).toEqual(bytes);
  expect(printed).toContain('UTF-8');
  expect(steps.join()).toMatch(/\.claude\.json.*mcp\.json/);
});

test('a setting that keeps the server from starting is left to do, though the connection works', async () => {
  expect((await visit(cluster())).steps.join()).toContain('PROXMOX_CONFIG');
  save('.config/limits.json', '{}');
  expect((await visit(cluster())).steps.join()).not.toContain('PROXMOX_CONFIG');
});

test("a line that can't be parsed is named before any question", async () => {
  const { printed } = await visit(`${cluster()}PROXMOX_TOOLSETS all\n`, { 'Where is': () => Promise.reject(new Cancelled()) });
  expect(printed).toContain('line 7');
});

test("a repair that isn't written still needs a test", async () => {
  const { steps } = await visit(cluster({ pin: OLD_PIN }), { 'Is it the same?': true, 'Write it?': false });
  expect(steps[0]).toMatch(/ check$/);
});

test('a new secret replaces its file', async () => {
  const saved = cluster().replace(/TOKEN_SECRET=.*/, 'TOKEN_SECRET_FILE=secret');
  const { settings } = await visit(saved, { "The token's secret": token.secret });
  expect(settings.match(/TOKEN_SECRET.*/g)).toEqual([`TOKEN_SECRET=${token.secret}`]);
});

test("a new address doesn't inherit VERIFY_TLS=false", async () => {
  const move = { 'Use the saved': 'address', 'Where is': demo.url, 'Is it the same?': true, 'Send the saved': true };
  expect(await visit(`${cluster({ url: CLOSED_URL, pin: '' })}PROXMOX_VERIFY_TLS=false\n`, move)).toMatchObject({
    settings: cluster(),
  });
});

test('a pin replaces a CA that no longer fits, even while a node is off', async () => {
  save('.config/ca.pem', rootCertificates[0]);
  const url = `${demo.url},${CLOSED_URL}`;
  const saved = `${cluster({ url, pin: OLD_PIN })}PROXMOX_CA_FILE=ca.pem\n`;
  expect(await visit(saved, { 'Trust it': true, 'Is it the same?': true })).toMatchObject({ settings: cluster({ url }) });
});

test.each([true, false])('a repaired backup server needs a test unless it is saved (saved: %j)', async (isSaved) => {
  const answers = { 'Trust it': true, 'Is it the same?': true, 'Write it': isSaved };
  const { settings, steps } = await visit(cluster() + backupServer(OLD_PIN), answers);
  expect([settings.includes(server.fingerprint), steps.some((step) => step.endsWith(' check'))]).toEqual([isSaved, !isSaved]);
});

test('a backup server that is off keeps its pin', async () => {
  const settings = cluster() + backupServer().replace(server.url, CLOSED_URL);
  const answers = {
    [`Use the saved connection to ${CLOSED_URL} `]: 'address',
    'No connection': 'untested',
    'Send the saved': true,
  };
  expect(await visit(settings, answers)).toMatchObject({ settings });
});

test.each([
  ['a cluster', cluster(), { 'Use the saved': 'new' }, 'docs/clusters.md'],
  ['a backup server', backupServer(), { 'Use the saved': 'new' }, 'docs/backup-server.md'],
  ['a configuration file', 'PROXMOX_CONFIG=clusters.json\n', { 'Keep the connections': false }, 'docs/clusters.md'],
])('before it asks for what replaces %s, it says so, and where to read about using both', async (_, settings, answers, page) => {
  const cancel = () => Promise.reject(new Cancelled());
  const { printed } = await visit(settings, { ...answers, 'Where is': cancel });
  expect(printed).toMatch(new RegExp(`replaces .*${page}`));
});

test.runIf(hasLoopbackRange)('a new setup adds the other nodes on Enter, and a saved one only on a yes', async () => {
  const { nodes, url, fingerprint, close, ...company } = await startReachableNodes();
  onTestFinished(close);
  const { secret } = company.token('auditor');
  const allUrls = `PROXMOX_URL=${nodes.map((node) => node.url).join()}\n`;
  const first = await visit('', { ...NEW_CLUSTER, 'Where is the cluster': url, "The token's secret": secret });
  expect(first.settings).toContain(allUrls);
  expect(first.firstLook.join(' ')).toMatch(/2 critical problems and 3 warnings.*degraded: pve1 tank/);

  const saved = cluster({ url, secret, pin: fingerprint });
  expect((await visit(saved)).settings).toBe(saved);
  expect((await visit(saved, { 'Add them?': true })).settings).toContain(allUrls);
});

test('what is left to do comes last, after the entry for the scheduler', async () => {
  const answers = { 'Do you want a daily': true, 'Where should messages': () => Promise.reject(new Cancelled()) };
  const { blocks, shown, steps } = await visit(UNTESTED, answers);
  expect(shown).toContain('--remind');
  expect(blocks.at(-1)).toBe(steps);
});

test("a connection that wasn't seen to work gets no first look", async () => {
  expect((await visit(UNTESTED)).firstLook).toBeUndefined();
});

test('it ends with the command for a report today, even without a daily one', async () => {
  const { blocks } = await visit(UNTESTED);
  expect(blocks.at(-2)).toEqual(['mcp-proxmox report --out report.html']);
});

test('the daily report is left to schedule only if the user wants one', async () => {
  const answers = { 'Do you want a daily': true, 'Where should messages': () => Promise.reject(new Cancelled()) };
  const [without, withReport] = [await visit(UNTESTED), await visit(UNTESTED, answers)];
  expect(withReport.steps).toEqual([...without.steps, expect.stringContaining('daily report')]);
});

describe.each([
  ['a new connection', '', NEW_CLUSTER],
  ['a saved connection', cluster(), { 'Use the saved connection': 'token' }],
])('%s', (_, settings, answers) => {
  test.each([
    ['auditor', true, { isGrantLeft: true, isWarned: false }],
    ['auditor', false, { isGrantLeft: false, isWarned: false }],
    ['logs', true, { isGrantLeft: false, isWarned: false }],
    ['logs', false, { isGrantLeft: false, isWarned: true }],
  ])('with the token %s and the system log wanted: %s', async (role, isWanted, expected) => {
    const { id, secret } = demo.token(role);
    const newToken = { 'API token ID': id, "The token's secret": secret, 'May the token read': isWanted };
    const { steps, printed } = await visit(settings, { ...answers, ...newToken });
    const isGrantLeft = steps.some((step) => step.startsWith('pveum'));
    expect({ isGrantLeft, isWarned: printed.includes('Take Sys.Syslog') }).toEqual(expected);
  });
});

const inTurn =
  (...answers) =>
  () =>
    answers.shift();
const limited = demo.token('blind-one');

test.each([
  ['after a wrong secret', { "The token's secret": inTurn(OLD_SECRET, token.secret) }, true],
  ['that has problems', { 'API token ID': limited.id, "The token's secret": limited.secret }, true],
  [
    'at a new address',
    { 'Use the saved connection': 'address', 'Where is the cluster': demo.url.replace('127.0.0.1', 'localhost') },
    true,
  ],
  ["that isn't saved", { 'API token ID': limited.id, "The token's secret": limited.secret, 'Write it': false }, false],
])('whether the grant is left to do for another token %s', async (_, answers, isGrantLeft) => {
  const usual = { ...NEW_CLUSTER, 'Use the saved connection': 'token', 'May the token read': true };
  const { steps } = await visit(cluster(), { ...usual, ...answers });
  expect(steps.some((step) => step.startsWith('pveum'))).toBe(isGrantLeft);
});

test('the command for a report names a settings file that is not the usual one', async () => {
  const { blocks } = await visit('', { ...NEW_CLUSTER, 'Where should the settings': '~/other.env' });
  expect(blocks).toContainEqual([expect.stringMatching(/ report .* --settings \S*other\.env/)]);
});

const cancel = () => Promise.reject(new Cancelled());
const countIn = (text: string, part: string) => text.split(part).length - 1;
/** What setup has printed past the dialogue. */
const written = () => process.stdout.write.mock.calls.join();

describe.each([
  ['a new connection', '', NEW_CLUSTER, 'The check failed'],
  ['a saved connection', cluster({ secret: OLD_SECRET }), {}, 'The check found'],
])('%s', (_, settings, answers, nextQuestion) => {
  test('is told once that its secret was refused, with no certificate or variable', async () => {
    const { printed } = await visit(settings, { ...answers, "The token's secret": OLD_SECRET, [nextQuestion]: cancel });
    expect([countIn(printed, 'refused the token'), written(), printed.includes('PROXMOX_')]).toEqual([1, '', false]);
  });
});

test("a saved value that can't be used is named before setup asks what to do", async () => {
  const { printed } = await visit(cluster({ secret: 'a-password' }), { 'The check found': cancel });
  expect(printed).toContain('PROXMOX_TOKEN_SECRET');
});

test("a token's problem is named once", async () => {
  const { printed } = await visit(cluster({ secret: limited.secret }).replace(token.id, limited.id));
  expect(countIn(printed + written(), "can't see all of")).toBe(1);
});

test.each([
  ['a cluster', `${cluster({ pin: '' })}PROXMOX_VERIFY_TLS=false\n`, 1],
  ['a backup server', `${backupServer('')}PBS_VERIFY_TLS=false\n`, 1],
  ['neither', cluster() + backupServer(), 0],
])("with verification off for %s, setup gives check's warning", async (_, settings, count) => {
  expect(countIn((await visit(settings)).printed, 'TLS is NOT verified')).toBe(count);
});

test('only a new connection is told that its backups are judged by logs', async () => {
  const runs = [await visit('', NEW_CLUSTER), await visit(cluster())];
  expect(runs.map(({ printed }) => printed.includes('judged by'))).toEqual([true, false]);
});

test.each(['The cluster uses a Proxmox Backup Server', 'Configure a client?'])(
  'after Ctrl+C at "%s", the next run goes on as a first one, and the one after it does not',
  async (question) => {
    save('.cursor/mcp.json', '{}');
    const { settings } = await visit('', { ...NEW_CLUSTER, [question]: cancel });
    const decline = { 'The cluster uses a Proxmox Backup Server': 'none', 'Configure a client?': 'none' };
    const runs = [await visit(settings, decline), await visit(settings, decline)];
    expect(
      runs.map(({ preselected, printed }) => [...Object.keys(decline).map(preselected), printed.includes('HEALTH_SKIP')]),
    ).toEqual([
      ['0', 'cursor', true],
      ['none', 'none', false],
    ]);
  },
);

test("a marker that can't be written or deleted costs a warning, and setup goes on", async () => {
  // Unlike a read-only folder, a folder in the marker's place stops root too.
  mkdirSync(join(home, `${FILE}.unfinished`), { recursive: true });
  const { printed, firstLook } = await visit('', NEW_CLUSTER);
  expect([countIn(printed, '.unfinished'), firstLook]).toEqual([2, expect.any(Array)]);
});

test('a marker left long ago hides no advice for a report and a client that were added by hand', async () => {
  save(`${FILE}.unfinished`, '');
  const { printed } = await visit(cluster({ secret: OLD_SECRET }), NEW_CLUSTER);
  expect([printed.includes('check the paths'), printed.includes('after a restart')]).toEqual([true, true]);
});

test("a daily report whose address was saved earlier isn't left to do", async () => {
  const { steps } = await visit(UNTESTED);
  save('.config/mcp-proxmox.curl', 'url = http://127.0.0.1:1/lab\n');
  expect(await visit(UNTESTED)).toMatchObject({ steps, shown: expect.stringContaining('--remind') });
});

test.each([
  ['none', false],
  ['cursor', true],
])('with the client %s, it ends with a question for the assistant: %s', async (client, hasQuestion) => {
  expect((await visit(UNTESTED, { 'Configure a client?': client })).printed.includes('ask your assistant')).toBe(hasQuestion);
});

describe('at the end', () => {
  beforeEach(() => save('.config/limits.json', '{}'));

  test('the first look leaves out a finding that the owner has accepted', async () => {
    const namesPool = async () => /degraded/.test((await visit(cluster())).firstLook.join());
    expect(await namesPool()).toBe(true);
    await runCliInProcess(['accept', 'D03', '--reason', 'a disk is ordered', '--yes', '--settings', join(home, FILE)], {
      HOME: home,
    });
    vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    expect(await namesPool()).toBe(false);
  });

  test("a bad line in the settings file isn't blamed on the shell", async () => {
    const { printed, steps } = await visit(`${cluster()}PROXMOX_OUTPUT=xml\n`);
    expect([printed, steps.join()].map((text) => text.includes('PROXMOX_OUTPUT'))).toEqual([false, true]);
  });

  test("a bad variable in the shell is named, and doesn't make a finished setup fail", async () => {
    vi.stubEnv('PROXMOX_TIMEOUT', '30000');
    vi.stubEnv('DISPLAY', ':0');
    save('xdg-open', '');
    const { printed, preselected } = await visit(cluster());
    expect([printed, preselected('Open the dashboard')]).toEqual([expect.stringContaining('PROXMOX_TIMEOUT'), undefined]);
  });

  test("a backup server that is off doesn't cost the cluster its first look", async () => {
    expect((await visit(cluster() + backupServer().replace(server.url, CLOSED_URL))).firstLook).toBeDefined();
  });

  test.runIf(process.platform === 'linux').each([
    ['a desktop', 'DISPLAY', 'xdg-open', cluster(), true],
    ['a desktop, and a backup server alone', 'WAYLAND_DISPLAY', 'xdg-open', backupServer(), true],
    ['a remote editor', 'BROWSER', 'xdg-open', cluster(), true],
    ['no desktop', 'SSH_CONNECTION', 'xdg-open', cluster(), false],
    ['no opener', 'DISPLAY', 'other', cluster(), false],
    ['a cluster that is down', 'DISPLAY', 'xdg-open', cluster({ url: CLOSED_URL }), false],
  ])('with %s, the dashboard is offered or not', async (_, variable, program, settings, isOffered) => {
    vi.stubEnv(variable, 'set');
    save(program, '');
    const { preselected } = await visit(settings, { 'Open the dashboard': cancel });
    // After a finished setup, Enter wakes no disk.
    expect(preselected('Open the dashboard')).toBe(isOffered ? false : undefined);
  });
});
