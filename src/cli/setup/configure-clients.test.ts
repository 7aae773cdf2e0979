import { mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { configureClients } from './configure-clients.ts';

let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'clients-'));
  for (const name of ['HOME', 'USERPROFILE', 'APPDATA', 'LOCALAPPDATA', 'XDG_CONFIG_HOME', 'PATH']) vi.stubEnv(name, home);
  for (const name of ['CLAUDE_CONFIG_DIR', 'COPILOT_HOME']) vi.stubEnv(name, '');
  vi.spyOn(process, 'cwd').mockReturnValue(join(home, 'clone'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

function save(name: string, state: object): void {
  mkdirSync(dirname(join(home, name)), { recursive: true });
  writeFileSync(join(home, name), JSON.stringify(state));
}

const read = (name: string): unknown => JSON.parse(readFileSync(join(home, name), 'utf8'));

/** Presses Enter at every question, and returns what was shown. */
async function takeDefaults(whileAsked?: () => void): Promise<string> {
  const show = vi.fn();
  const choose = async (_: string, choices: readonly { value: string }[], first?: string) => first ?? choices[0]?.value;
  const confirm = async (): Promise<boolean> => {
    whileAsked?.();
    return true;
  };
  await configureClients({ show, success: show, warn: show, error: show, choose, confirm }, '~/lab.env');
  return JSON.stringify(show.mock.calls);
}

const OURS = { mcpServers: { proxmox: expect.objectContaining({ args: expect.arrayContaining(['~/lab.env']) }) } };

test.each([
  ['.claude.json', ''],
  ['work/.claude.json', 'work'],
  ['.claude/.config.json', ''],
])('Claude Code gets the server in %s, whose other state is kept and not shown', async (file, folder) => {
  vi.stubEnv('CLAUDE_CONFIG_DIR', folder && join(home, folder));
  save(file, { account: 'open-sesame' });
  expect(await takeDefaults()).not.toContain('open-sesame');
  expect(read(file)).toEqual({ account: 'open-sesame', ...OURS });
  await takeDefaults(() => expect.unreachable('a second run has nothing to write'));
});

test.each(['claude', 'claude.exe'])('a Claude Code that has never run is found as %s, and gets a private file', async (name) => {
  // Not in the home folder, where Windows would take it for Claude Desktop's folder, `Claude`.
  vi.stubEnv('PATH', join(home, 'bin'));
  save(`bin/${name}`, {});
  await takeDefaults();
  expect(read('.claude.json')).toEqual(OURS);
  if (process.platform !== 'win32') expect(statSync(join(home, '.claude.json')).mode & 0o777).toBe(0o600);
});

test('what the client saves during the question is kept', async () => {
  save('.claude.json', { starts: 1 });
  await takeDefaults(() => save('.claude.json', { starts: 2 }));
  expect(read('.claude.json')).toEqual({ starts: 2, ...OURS });
});

test('an entry of the same name that appears during the question is not replaced', async () => {
  const theirs = { mcpServers: { proxmox: { command: 'other' } } };
  save('.claude.json', {});
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  expect(await takeDefaults(() => save('.claude.json', theirs))).toContain('by hand');
  expect(read('.claude.json')).toEqual(theirs);
});

test.each(['', 'work'])("VS Code gets the server in Copilot's file (COPILOT_HOME: %j)", async (folder) => {
  vi.stubEnv('COPILOT_HOME', folder && join(home, folder));
  mkdirSync(join(home, folder || '.copilot'));
  expect(await takeDefaults()).toContain('mcp-config.json');
  const file = `${folder || '.copilot'}/mcp-config.json`;
  expect(read(file)).toEqual(OURS);
  if (process.platform !== 'win32') expect(statSync(join(home, file)).mode & 0o777).toBe(0o600);
});

test('the variables that a replaced entry loses are named', async () => {
  save('.claude.json', { mcpServers: { proxmox: { env: { PBS_URL: 'https://old' } } } });
  expect(await takeDefaults()).toContain('PBS_URL');
});
