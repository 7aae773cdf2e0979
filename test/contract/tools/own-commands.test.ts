import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { DIST } from '../../support/run-cli.ts';
import { listRepoFiles } from '../../support/tree.ts';

const COMMANDS = 'setup|demo|view|report|accept|check|call|tools|client-config|serve|http-token|completion|--[a-z]+';
/** With a colon after it, the name only says who is speaking. A synopsis keeps the plain name, because scripts read it. */
const SPELT_OUT = new RegExp(`(?<!Usage: )mcp-proxmox (?:${COMMANDS})(?![\\w:-])`, 'g');

it('no text spells out a command of this program; ownCommand writes them all', () => {
  // A shell completes only a command that it finds by name.
  const files = listRepoFiles().filter((file) => /^src\/.*(?<!\.test|completion-scripts)\.ts$/.test(file));
  const found = files.flatMap((file) => {
    const code = readFileSync(file, 'utf8').replace(/^\s*(?:\/\*[\s\S]*?\*\/|\/\/.*)/gm, '');
    return (code.match(SPELT_OUT) ?? []).map((text) => `${file}: ${text}`);
  });
  expect(files).toContain('src/findings/accept-text.ts');
  expect(found).toEqual([]);
});

const home = mkdtempSync(join(tmpdir(), 'own-commands-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Runs a line in this platform's shell, for a user whose PATH has only `folders` and Node.js. */
async function typed(line: string, ...folders: string[]): Promise<string> {
  const env = { PATH: [...folders, dirname(process.execPath)].join(delimiter), HOME: home, USERPROFILE: home };
  return (await promisify(execFile)(line, { shell: true, env, cwd: tmpdir() })).stdout;
}

it('a command that a clone prints runs as printed, from another folder', async () => {
  const dist = join(home, "Ann's clone", 'dist');
  cpSync(DIST, dist, { recursive: true });
  const help = await typed(`node "${join(dist, 'mcp-proxmox.mjs')}" --help`);
  const command = /^Start with: (.*)/m.exec(help)?.[1];
  expect(command).toContain('clone');
  expect(await typed(`${command} --help`)).toMatch(/^Usage: mcp-proxmox setup/);
});

it.skipIf(process.platform === 'win32')('the bare name is printed only if it runs this very installation', async () => {
  const [bin, other] = [join(home, 'bin'), join(home, 'other', 'mcp-proxmox.mjs')];
  mkdirSync(bin);
  symlinkSync(join(DIST, 'mcp-proxmox.mjs'), join(bin, 'mcp-proxmox'));
  cpSync(DIST, dirname(other), { recursive: true });
  expect(await typed('mcp-proxmox --help', bin)).toMatch(/^Start with: mcp-proxmox setup/m);
  expect(await typed(`node "${other}" --help`, bin)).toMatch(/^Start with: node \S+\/other\/mcp-proxmox\.mjs /m);
});
