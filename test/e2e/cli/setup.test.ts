import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DemoBackupServer, startBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { parseJsonc } from '../../../src/cli/clients/jsonc-edit.ts';
import { findOnPath } from '../../../src/cli/installation.ts';
import { DIST, runCli } from '../../support/run-cli.ts';
import { CTRL_C, DOWN, ENTER, hasTerminal, openTerminal, type TerminalSession } from '../../support/terminal-session.ts';
import { talkTo } from '../packaging/talk.ts';

let demo: DemoCluster;
let server: DemoBackupServer;
let home: string;
let session: TerminalSession | undefined;

beforeAll(async () => {
  demo = await startDemoCluster({ authDelayMs: 20 });
  server = await startBackupServer(demo);
  const address = { server: '127.0.0.1', port: Number(new URL(server.url).port), fingerprint: server.fingerprint.toLowerCase() };
  for (const { type, section } of demo.world.storages) if (type === 'pbs') Object.assign(section, address);
});
afterAll(() => Promise.all([demo?.close(), server?.close()]));
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'mcp-proxmox-setup-'));
  demo.faults.clear();
  server.setPower('on');
});
afterEach(async () => {
  session?.kill();
  session = undefined;
  await rm(home, { recursive: true, force: true });
});

/** A client on the developer's own PATH would change what is preselected. */
const PATH = await mkdtemp(join(tmpdir(), 'mcp-proxmox-path-'));
for (const name of ['script', 'stty', 'curl']) {
  const [program] = findOnPath(name, process.env['PATH'] ?? '');
  if (program !== undefined) symlinkSync(program, join(PATH, name));
}

function start(...flags: readonly string[]): TerminalSession {
  session = openTerminal([process.execPath, `${DIST}mcp-proxmox.mjs`, 'setup', ...flags], { HOME: home, PATH }, home);
  return session;
}

/** Answers the first prompt with the cluster's address. */
async function giveUrl(t: TerminalSession, url = demo.url): Promise<void> {
  await t.expect('Where is the cluster?');
  t.type(url + ENTER);
}

async function pinIt(t: TerminalSession): Promise<void> {
  await t.expect('How do you want to trust it?');
  t.type(ENTER);
  await t.expect('Is it the same?');
  t.type('y');
}

async function giveToken(t: TerminalSession, role: DemoRole): Promise<void> {
  const { id, secret } = demo.token(role);
  await t.expect('API token ID');
  // Ctrl+U clears the prefilled text.
  t.type(`\u0015${id}${ENTER}`);
  await t.expect('May the token read the system log?');
  t.type(ENTER);
  await t.expect("The token's secret");
  t.type(secret + ENTER);
}

async function takeToolsets(t: TerminalSession): Promise<void> {
  for (const use of ['Ceph', 'SDN']) {
    await t.expect(`${use}. Add`);
    t.type(ENTER);
  }
}

/** The shortest way to the question about messages. */
async function setUpBackupServer(t: TerminalSession): Promise<void> {
  await giveUrl(t, new URL(server.url).host);
  await t.expect('This is a Proxmox Backup Server');
  await pinIt(t);
  await t.expect('API token ID');
  t.type(ENTER);
  await t.expect('proxmox-backup-manager');
  await t.expect("The token's secret");
  t.type(server.token('auditor').secret + ENTER);
  for (const question of ['Where should the settings be saved?', 'Write it?', 'Configure a client?']) {
    await t.expect(question);
    t.type(ENTER);
  }
  await t.expect('on your phone');
}

/** Asks for the daily report, but saves no address for it. */
async function takeDailyReport(t: TerminalSession): Promise<void> {
  t.type('y');
  await t.expect('Where should messages go?');
  t.type(CTRL_C);
}

const Launched = z.object({ mcpServers: z.object({ proxmox: z.object({ command: z.string(), args: z.array(z.string()) }) }) });

const END_OF_INPUT = '\u0004';
const hasCurl = spawnSync('curl', ['--version']).status === 0;
const ENV_FILE = '.config/mcp-proxmox.env';

describe.runIf(hasTerminal)('setup in a terminal', () => {
  it('guides the user from a URL to a configured client', async () => {
    const gemini = join(home, '.gemini/settings.json');
    mkdirSync(join(home, '.gemini'));
    const before = '{\n  // mine\n  "theme": "dark",\n  "mcpServers": { "files": { "command": "x" } }\n}\n';
    writeFileSync(gemini, before);
    const t = start();
    await giveUrl(t);
    await t.expect('subject      CN=');
    await t.expect(`SHA-256      ${demo.fingerprint}`);
    await pinIt(t);
    await giveToken(t, 'auditor');
    await t.expect('pveum role add MCPLogView');
    await t.expect('token is set up correctly');
    await t.expect("judged by their tasks' logs");
    await t.expect('Where should the settings be saved?');
    expect(existsSync(join(home, '.config'))).toBe(false);
    t.type(ENTER);
    await takeToolsets(t);
    await t.expect('PROXMOX_TOKEN_SECRET=***');
    await t.expect('Write it?');
    expect(existsSync(join(home, '.config'))).toBe(false);
    t.type(ENTER);
    await t.expect('only you can read it');
    await t.expect('Connect it?');
    t.type(ENTER);
    await t.expect('Where is the backup server');
    t.type(ENTER);
    await t.expect(`SHA-256      ${server.fingerprint}`);
    await t.expect('Pin it here too?');
    t.type(ENTER);
    await t.expect('API token ID');
    t.type(ENTER);
    await t.expect("The token's secret");
    t.type(server.token('auditor').secret + ENTER);
    await t.expect('PBS_TOKEN_SECRET=***');
    await t.expect('Write it?');
    t.type(ENTER);
    await t.expect('Configure a client?');
    t.type(ENTER);
    await t.expect('Gemini CLI:');
    t.type(ENTER);
    await t.expect('"proxmox": {');
    await t.expect('Write it?');
    expect(readFileSync(gemini, 'utf8')).toBe(before);
    t.type(ENTER);
    await t.expect('Written. Backup:');
    await t.expect('Another one?');
    t.type(ENTER);
    await t.expect('PROXMOX_HEALTH_SKIP=smart,storage-content');
    await t.expect('on your phone');
    await takeDailyReport(t);
    await t.expect(`report --settings ${join(home, ENV_FILE)} --out ${join(home, 'mcp-proxmox.html')}`);
    await t.expect('report --out report.html');
    await t.expect('Left to do:');
    await t.expect('Restart Gemini CLI');
    expect(await t.ended).toBe(0);

    const { id, secret } = demo.token('auditor');
    const file = join(home, ENV_FILE);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readFileSync(file, 'utf8')).toContain(
      `PROXMOX_URL=${demo.url}\nPROXMOX_TOKEN_ID=${id}\nPROXMOX_TOKEN_SECRET=${secret}\nPROXMOX_TLS_FINGERPRINT=${demo.fingerprint}\n`,
    );
    expect(readFileSync(file, 'utf8')).toContain('PROXMOX_TOOLSETS=default,ceph,sdn\n');
    expect(readFileSync(gemini, 'utf8')).toContain('// mine');
    expect(readFileSync(gemini, 'utf8')).toContain('"~/.config/mcp-proxmox.env"');
    const backup = readdirSync(join(home, '.gemini')).find((name) => name.endsWith('.bak'));
    expect(readFileSync(join(home, '.gemini', backup ?? ''), 'utf8')).toBe(before);
    // A client can start the server from the generated entry.
    const written: unknown = parseJsonc(readFileSync(gemini, 'utf8'));
    const entry = Launched.parse(written).mcpServers.proxmox;
    expect(await talkTo(entry.command, entry.args, { HOME: home })).toEqual(['pve1', 'pve2']);
    const check = await runCli(['check'], { HOME: home });
    expect(check.code).toBe(0);
    expect(check.stdout).toContain('backup server pbs: mcp@pbs!assistant');
    expect(t.raw()).not.toContain(server.token('auditor').secret);
    // The typed secret was never shown.
    expect(t.raw()).not.toContain(secret);
    expect(t.raw()).not.toContain(secret.slice(0, 8));
    // The commands are printed in full so that they can be copied.
    expect(t.text()).toContain(`pveum acl modify / --tokens '${id}' --roles PVEAuditor`);
    expect(t.text()).toContain('Datacenter > Permissions > API Tokens > Add');
    expect(new Set(demo.requests.map((r) => r.method))).toEqual(new Set(['GET']));
  });

  it('recognises a backup server, also without https://, and the commands then work with it alone', async () => {
    const t = start();
    await setUpBackupServer(t);
    t.type(ENTER);
    expect(await t.ended).toBe(0);
    const variables = readFileSync(join(home, ENV_FILE), 'utf8').match(/^\w+(?==)/gm);
    expect(variables).toEqual(['PBS_URL', 'PBS_TOKEN_ID', 'PBS_TOKEN_SECRET', 'PBS_TLS_FINGERPRINT']);
    const health = await runCli(['call', 'check_health', '--output', 'json'], { HOME: home });
    expect(JSON.parse(health.stdout).findings).toContainEqual(expect.objectContaining({ id: 'PBS-V01' }));
  });

  it('ends with the worst alarms, and opens the dashboard', async () => {
    const bin = join(home, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'xdg-open'), '#!/bin/sh\necho "$1" > "$HOME/opened"\n', { mode: 0o755 });
    const t = openTerminal(
      [process.execPath, `${DIST}mcp-proxmox.mjs`, 'setup'],
      { HOME: home, PATH: `${bin}:${PATH}`, DISPLAY: ':0' },
      home,
    );
    session = t;
    await giveUrl(t);
    await pinIt(t);
    await giveToken(t, 'auditor');
    for (const question of ['be saved?', 'Ceph. Add', 'SDN. Add', 'Write it?', 'Connect it?', 'a client?', 'on your phone']) {
      await t.expect(question);
      t.type(question === 'Connect it?' ? DOWN + ENTER : ENTER);
    }
    await t.expect(/critical +ZFS pool degraded: pve1 tank/);
    await t.expect(/Open the dashboard.*wakes/);
    t.type(ENTER);
    await t.expect('Ctrl+C stops');
    await expect.poll(() => readFileSync(join(home, 'opened'), 'utf8')).toMatch(/^http:.*\n/);
    const page = await fetch(readFileSync(join(home, 'opened'), 'utf8').trim());
    const reply = await fetch(`${page.url}call`, { method: 'POST', body: JSON.stringify({ tool: 'check_health' }) });
    expect((await reply.json()).answer.details.what).toContain('Disk failing');
    t.type(CTRL_C);
    expect(await t.ended).toBe(0);
  });

  it('finishes the pending requests of its first look after Ctrl+C', async () => {
    const t = start();
    await giveUrl(t);
    await pinIt(t);
    await giveToken(t, 'auditor');
    onTestFinished(demo.faults.add({ kind: 'slow', match: /\/disks\/zfs$/, delayMs: 1_000 }));
    const before = demo.requests.length;
    for (const question of ['be saved?', 'Ceph. Add', 'SDN. Add', 'Write it?', 'Connect it?', 'a client?', 'on your phone']) {
      await t.expect(question);
      t.type(question === 'Connect it?' ? DOWN + ENTER : ENTER);
    }
    await expect.poll(() => demo.requests.slice(before).some(({ path }) => path.endsWith('/disks/zfs'))).toBe(true);
    t.type(CTRL_C);
    await t.ended;
    expect(readdirSync(join(home, '.local/state/mcp-proxmox'))).toEqual([]);
  });

  it('says to restart a client that was configured just before Ctrl+C', async () => {
    const { id, secret } = server.token('auditor');
    const file = join(home, 'lab.env');
    const settings = `PBS_URL=${server.url}\nPBS_TOKEN_ID=${id}\nPBS_TOKEN_SECRET=${secret}\nPBS_TLS_FINGERPRINT=${server.fingerprint}\n`;
    writeFileSync(file, settings, { mode: 0o600 });
    writeFileSync(`${file}.unfinished`, '');
    await runCli(['client-config', 'cursor', '--write', '--settings', file], { HOME: home, PATH });
    const t = start('--settings', file);
    for (const question of ['Use the saved', 'a client?', 'on your phone']) {
      await t.expect(question);
      t.type(ENTER);
    }
    await t.ended;
    expect(t.text()).toContain('Cursor: quit it');
  });

  it('saves to the file that --settings names', async () => {
    const t = start('--settings', 'lab.env');
    await setUpBackupServer(t);
    await takeDailyReport(t);
    await t.expect(`report --settings ${join(home, 'lab.env')}`);
    expect([await t.ended, readdirSync(home)]).toEqual([0, ['lab.env']]);
  });

  it('accepts a CA file, reports a token with missing privileges, and keeps other lines of the env file', async () => {
    writeFileSync(join(home, 'ca.pem'), demo.ca);
    const file = join(home, ENV_FILE);
    mkdirSync(join(home, '.config'));
    const before =
      "# mine\nPROXMOX_HEADERS='X-Gate: open-sesame'\nPROXMOX_TOOLSETS=default,logs\nPROXMOX_TLS_FINGERPRINT='old'\nPROXMOX_URL=https://old:8006\n";
    writeFileSync(file, before, { mode: 0o644 });
    const t = start();
    await giveUrl(t);
    await t.expect('How do you want to trust it?');
    t.type(DOWN + ENTER);
    await t.expect('Path of the CA file');
    t.type(`~/nothing.pem${ENTER}`);
    await t.expect('does not exist');
    t.type(`\u0015~/ca.pem${ENTER}`);
    await t.expect('signed by this CA');
    await giveToken(t, 'blind-one');
    await t.expect('It works, but the check found problems');
    t.type(ENTER);
    await t.expect('Where should the settings be saved?');
    t.type(`\u0015~/.config${ENTER}`);
    await t.expect('is a directory');
    t.type(ENTER);
    for (const use of ['Ceph', 'SDN']) {
      await t.expect(`${use}. Add`);
      t.type('n');
    }
    await t.expect('(without PROXMOX_TLS_FINGERPRINT)');
    await t.expect('PROXMOX_HEADERS will now be used with a new address');
    await t.expect('Write it?');
    t.type(ENTER);
    await t.expect('Connect it?');
    t.type(DOWN + ENTER);
    await t.expect('Configure a client?');
    t.type(DOWN.repeat(2) + ENTER);
    await t.expect(`Claude Code: ${join(home, '.claude.json')}`);
    await t.expect('Leave it');
    t.type(DOWN.repeat(2) + ENTER);
    await t.expect('Another one?');
    t.type(ENTER);
    await t.expect('on your phone');
    t.type(END_OF_INPUT);
    await t.expect('No client is configured yet');
    expect(await t.ended).toBe(0);
    expect(t.text()).not.toMatch(/default,logs|open-sesame/);
    const { id, secret } = demo.token('blind-one');
    expect(readFileSync(file, 'utf8')).toBe(
      `# mine\nPROXMOX_HEADERS='X-Gate: open-sesame'\nPROXMOX_TOOLSETS=default,logs\nPROXMOX_URL=${demo.url}\nPROXMOX_TOKEN_ID=${id}\nPROXMOX_TOKEN_SECRET=${secret}\nPROXMOX_CA_FILE=~/ca.pem\n`,
    );
    const backup = readdirSync(join(home, '.config')).find((name) => name.endsWith('.bak')) ?? '';
    expect(readFileSync(join(home, '.config', backup), 'utf8')).toBe(before);
    for (const name of [ENV_FILE, join('.config', backup)]) expect(statSync(join(home, name)).mode & 0o777).toBe(0o600);
  });

  it('prompts again after a rejected token or an unreachable node, and writes nothing without confirmation', async () => {
    server.setPower('off');
    const t = start();
    await giveUrl(t, server.url);
    await t.expect('No connection');
    t.type(ENTER);
    await giveUrl(t, '\u0015not a url');
    await t.expect('contains a character that is not allowed in a base URL');
    t.type(`\u0015${demo.url}${ENTER}`);
    await pinIt(t);
    await t.expect('API token ID');
    t.type(ENTER);
    await t.expect('May the token read the system log?');
    t.type('n');
    await t.expect("The token's secret");
    t.type(`a password${ENTER}`);
    await t.expect('is not a token secret');
    t.type(`0badc0de-0000-4000-8000-00000badc0de${ENTER}`);
    await t.expect('refused the token');
    await t.expect('The check failed');
    t.type(DOWN + ENTER);
    await giveToken(t, 'auditor');
    await t.expect('Where should the settings be saved?');
    t.type(ENTER);
    await takeToolsets(t);
    await t.expect('Write it?');
    t.type('n');
    await t.expect('Nothing was written.');
    expect(await t.ended).toBe(0);
    // The test of the connection has looked for lost requests in the state folder.
    expect(readdirSync(home, { recursive: true }).sort()).toEqual(['.local', '.local/state', '.local/state/mcp-proxmox']);
    expect(t.raw()).not.toContain('0badc0de');
  });

  it('proposes another URL after http:// by mistake', async () => {
    const t = start();
    await giveUrl(t, demo.url.replace('https:', 'http:'));
    await giveToken(t, 'auditor');
    await t.expect('The check failed');
    t.type(ENTER);
    await t.expect('Where is the cluster?');
  });

  it("doesn't pin a fingerprint that the user hasn't verified", async () => {
    const before = demo.requests.length;
    const t = start();
    await giveUrl(t);
    await t.expect('How do you want to trust it?');
    t.type(ENTER);
    await t.expect('Is it the same?');
    t.type('n');
    await t.expect('The certificate was not pinned');
    await t.expect('How do you want to trust it?');
    t.type(CTRL_C);
    await t.expect('Stopped.');
    expect(await t.ended).toBe(1);
    expect(readdirSync(home)).toEqual([]);
    // Nothing was sent to a server that the user had not trusted.
    expect(demo.requests).toHaveLength(before);
  });
});

describe('messages on a phone', () => {
  it.runIf(hasTerminal && hasCurl).each([
    [200, 'The test message was sent'],
    [302, 'redirects'],
    [403, 'returned error: 403'],
  ])('sends a test, shows the outcome of a %i, and prints the entry', async (status, outcome) => {
    const requests: unknown[] = [];
    const ntfy = createServer(({ url, headers }, response) => {
      requests.push([url, headers['title'], headers['priority']]);
      response.writeHead(status, { location: '/login' }).end();
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void ntfy.close());
    await once(ntfy, 'listening');
    const address = `http://127.0.0.1:${ntfy.address().port}/lab`;
    const t = start();
    await setUpBackupServer(t);
    t.type('y');
    await t.expect('Where should messages go?');
    t.type(address + ENTER);
    await t.expect('Send a test message now?');
    expect([readFileSync(join(home, '.config/mcp-proxmox.curl'), 'utf8'), requests]).toEqual([
      `url = ${address}\nlocation\nmax-redirs = 0\n`,
      [],
    ]);
    t.type('y');
    await t.expect(outcome);
    await t.expect('--brief');
    expect([await t.ended, requests]).toEqual([0, [['/lab', 'Proxmox: Test message', '3']]]);
    expect(t.text().includes('To send a test message')).toBe(status !== 200);
  });
});

it('without a terminal, suggests an alternative and exits with 2', async () => {
  const { code, stdout, stderr } = await runCli(['setup']);
  expect(code).toBe(2);
  expect(stdout).toBe('');
  expect(stderr).toContain('needs a terminal');
  expect(stderr).toContain('client-config');
});

it.runIf(hasTerminal)('the server says what it waits for, if it is started in a terminal', async () => {
  session = openTerminal([process.execPath, `${DIST}mcp-proxmox.mjs`, '--demo'], { HOME: home, PATH }, home);
  await session.expect('--help');
  expect(session.text()).toContain('MCP client');
});
