import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runCliInProcess } from '../../test/support/run-cli.ts';

let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'client-'));
});

it('says to quit Claude Desktop, and names the variables that an entry loses', async () => {
  const file = join(home, 'mcp.json');
  writeFileSync(file, JSON.stringify({ mcpServers: { proxmox: { env: { PBS_TOKEN_SECRET: 'open-sesame', MINE: '1' } } } }));
  const { stdout, stderr } = await runCliInProcess(['client-config', 'claude-desktop', '--dry-run', '--file', file]);
  expect(stderr).toMatch(/PBS_TOKEN_SECRET.*Quit Claude Desktop/s);
  expect(stdout + stderr).not.toMatch(/open-sesame|MINE/);
});

it.each([
  ['~/.cursor/mcp.json', '.cursor/mcp.json'],
  ['~draft.json', 'work/~draft.json'],
])('--file %s writes %s in the home folder', async (typed, file) => {
  for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, home);
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(join(home, 'work'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    cwd.mockRestore();
  });
  await runCliInProcess(['client-config', 'cursor', '--demo', '--write', '--file', typed]);
  expect(Object.keys(JSON.parse(readFileSync(join(home, file), 'utf8')).mcpServers)).toEqual(['proxmox-demo']);
});

describe("VS Code's two files", () => {
  const APPS: Record<string, string> = { win32: 'AppData/Roaming', darwin: 'Library/Application Support' };
  const OWN = join(APPS[process.platform] ?? '.config', 'Code/User/mcp.json');
  const COPILOT = join('.copilot', 'mcp-config.json');
  const OLD_ENTRY = '{"servers":{"proxmox":{}}}';
  const read = (file: string) => (existsSync(join(home, file)) ? readFileSync(join(home, file), 'utf8') : undefined);
  function configure(files: Record<string, string>, ...flags: string[]) {
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(home, file)), { recursive: true });
      writeFileSync(join(home, file), text);
    }
    for (const name of ['HOME', 'USERPROFILE']) vi.stubEnv(name, home);
    onTestFinished(() => void vi.unstubAllEnvs());
    return runCliInProcess(['client-config', 'vscode', ...flags]);
  }

  it.each([
    [{}, [], OWN],
    [{ '.copilot/config.json': '{}' }, [], COPILOT],
    [{ [COPILOT]: '{}', [OWN]: '{ broken' }, [], COPILOT],
    [{ [COPILOT]: '{}' }, ['--secret', 'prompt'], OWN],
    [{ [COPILOT]: '{}' }, ['--url', 'https://pve1.example.test'], OWN],
    [{ [COPILOT]: '{}', [OWN]: OLD_ENTRY }, [], OWN],
    [{ [COPILOT]: '{"mcpServers":{"proxmox":{}}}', [OWN]: OLD_ENTRY }, [], COPILOT],
  ])('with %j and %j, only %s is written', async (files, flags, file) => {
    const { stderr } = await configure(files, '--write', ...flags);
    const [root, other] = file === OWN ? ['servers', COPILOT] : ['mcpServers', OWN];
    expect(stderr).toContain(file);
    expect([JSON.parse(read(file))[root].proxmox.type, read(other)]).toEqual(['stdio', files[other]]);
  });

  it.each([[[]], [['--link']]])("what %j prints doesn't depend on Copilot's folder", async (mode) => {
    const { stdout } = await configure({}, '--secret', 'env', ...mode);
    expect(await configure({ [COPILOT]: '{}' }, '--secret', 'env', ...mode)).toMatchObject({ code: 0, stdout });
  });

  it.each([
    ['.vscode/mcp.json', 'servers', `\${env:PROXMOX_URL}`],
    ['mcp-config.json', 'servers', `\${env:PROXMOX_URL}`],
    [COPILOT, 'mcpServers', `\${PROXMOX_URL}`],
  ])('--file %s gets the form of that file', async (file, root, reference) => {
    await configure({ [COPILOT]: '{}' }, '--write', '--secret', 'env', '--file', join(home, file));
    expect(JSON.parse(read(file))[root].proxmox.env.PROXMOX_URL).toBe(reference);
  });

  it('an entry that is up to date is not added to the other file', async () => {
    await configure({}, '--write');
    await configure({ [COPILOT]: '{}' }, '--write');
    expect(read(COPILOT)).toBe('{}');
  });

  it.each([
    [{ [COPILOT]: '{"mcpServers":{"proxmox":{}}}' }, ['--secret', 'prompt'], [COPILOT]],
    [{ [COPILOT]: '{"mcpServers":{"proxmox":{}}}', [OWN]: OLD_ENTRY }, [], [OWN]],
    [{ [OWN]: OLD_ENTRY }, [], []],
  ])('with %j and %j, a second entry is reported in %j', async (files, flags, reported) => {
    const { stderr } = await configure(files, '--write', ...flags);
    expect([OWN, COPILOT].filter((file) => stderr.includes(`${file} also has`))).toEqual(reported);
  });

  it("an entry that prompts is refused for Copilot's file", async () => {
    const { code } = await configure({}, '--write', '--secret', 'prompt', '--file', join(home, COPILOT));
    expect([code, read(COPILOT)]).toEqual([2, undefined]);
  });
});
