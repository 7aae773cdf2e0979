import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runCli, runCliInProcess } from '../../test/support/run-cli.ts';

test('--help lists the commands, setup first', async () => {
  const { code, stdout } = await runCliInProcess(['--help']);
  expect(code).toBe(0);
  expect(/^Commands:\n +(\S+)/m.exec(stdout)?.[1]).toBe('setup');
  expect(stdout).toBe((await runCliInProcess(['help'])).stdout);
});

test('tools lists those of the backup server that setup saved', async () => {
  const HOME = mkdtempSync(join(tmpdir(), 'tools-'));
  mkdirSync(join(HOME, '.config'));
  const lines = ['PROXMOX', 'PBS'].map(
    (prefix) => `${prefix}_URL=https://127.0.0.1:1\n${prefix}_TOKEN_ID=a@b2!c1\n${prefix}_TOKEN_SECRET=${crypto.randomUUID()}\n`,
  );
  writeFileSync(join(HOME, '.config/mcp-proxmox.env'), lines.join(''), { mode: 0o600 });
  const { stdout } = await runCli(['tools', '--json'], { HOME });
  expect(JSON.parse(stdout).map(({ toolset }) => toolset)).toEqual(expect.arrayContaining(['pbs', 'guests']));
});

test.each([
  [['--help'], 0, 'call check_health'],
  [['health'], 2, 'call check_health'],
  [['list_guests', '--demo'], 2, 'call list_guests'],
  [['reprot'], 2, 'mcp-proxmox report'],
  [['call', 'health'], 2, 'check_health'],
])('%j leads to what was meant', async (words, exitCode, meant) => {
  const { code, stdout, stderr } = await runCliInProcess(words);
  expect([code, stdout + stderr]).toEqual([exitCode, expect.stringContaining(meant)]);
  expect(stderr).not.toContain('mean help');
});

test.each(['setup', 'demo', 'tools', 'unblock', 'http-token', 'completion'])('%s takes --settings', async (command) => {
  // Only the first unknown flag is reported, and it keeps the command from running.
  const { stderr } = await runCliInProcess([command, '--settings', 'lab.env', '--unknown']);
  expect(/unknown option '(.*)'/.exec(stderr)?.[1]).toBe('--unknown');
});

test('tools lists those of the file that --settings names, which must exist', async () => {
  const file = join(mkdtempSync(join(tmpdir(), 'tools-')), 'lab.env');
  const words = ['tools', '--json', '--settings', file];
  expect(await runCliInProcess(words)).toMatchObject({ code: 2, stdout: '' });
  const token = `PROXMOX_TOKEN_ID=a@b2!c1\nPROXMOX_TOKEN_SECRET=${crypto.randomUUID()}`;
  writeFileSync(file, `PROXMOX_URL=https://127.0.0.1:1\n${token}\nPROXMOX_TOOLSETS=default,ceph\n`, { mode: 0o600 });
  expect(JSON.parse((await runCliInProcess(words)).stdout).map(({ toolset }) => toolset)).toContain('ceph');
});

test.each(['serve', 'tools', 'call', 'client-config'])('the help of %s offers the preset small', async (command) => {
  expect((await runCliInProcess([command, '--help'])).stdout).toMatch(/default,\s+all,\s+small/);
});

test('the help of list_guests quotes its conditions, and they work as printed', async () => {
  const { stdout } = await runCliInProcess(['call', 'list_guests', '--help']);
  const words = [...stdout.matchAll(/--where\s+'([^']+)'/g)].flatMap(([, condition]) => ['--where', condition]);
  expect(words.join()).toContain('>');
  expect((await runCliInProcess(['call', 'list_guests', ...words, '--node', 'pve3', '--demo'])).code).toBe(0);
});

test('check names the saved file that a variable keeps it from reading', async () => {
  const HOME = mkdtempSync(join(tmpdir(), 'check-'));
  const check = async () => (await runCli(['check'], { HOME, PROXMOX_URL: 'https://127.0.0.1:1' })).stderr;
  expect(await check()).not.toContain('mcp-proxmox.env');
  mkdirSync(join(HOME, '.config'));
  writeFileSync(join(HOME, '.config/mcp-proxmox.env'), '');
  expect(await check()).toMatch(/mcp-proxmox\.env.*PROXMOX_URL/);
});

test('view treats a port that is in use as a usage error', async () => {
  const other = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const { code, stderr } = await runCliInProcess(['view', '--demo', '--no-open', '--port', String(other.address().port)]);
  expect([code, stderr]).toEqual([2, expect.stringContaining('--port')]);
});
