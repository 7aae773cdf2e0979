import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve, win32 } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { expect, it, onTestFinished } from 'vitest';
import { folderChunk, isSettingsModule, requireChunks } from '../../../dev/build/chunks.ts';
import { readyTools } from '../../../dev/build/ready-tools.ts';
import { thirdParty } from '../../../dev/build/third-party.ts';

it.each([
  [thirdParty, 'the list of licences would be empty'],
  [readyTools, 'was not generated'],
  [requireChunks, 'no module was put into'],
])('the build fails if %o matches nothing', async (plugin, message) => {
  await expect(build({ input: 'src/util/words/cut.ts', write: false, plugins: [plugin()] })).rejects.toThrow(message);
});

it('modules are put into the same chunks on Windows', () => {
  expect(isSettingsModule('C:\\my code\\src\\config\\flags.ts')).toBe(true);
  expect(folderChunk('C:\\my code\\src\\pve\\guests\\list-guests.ts')).toBe('pve-guests');
});

it("a package's licence is found if its path has backslashes", async () => {
  const id = win32.normalize(resolve('node_modules/p-limit/index.js'));
  const asOnWindows: Plugin = { name: 'as-on-windows', resolveId: () => id, load: () => 'export default 1;' };
  const { output } = await build({ input: { main: 'main' }, write: false, plugins: [asOnWindows, thirdParty()] });
  expect(output).toContainEqual(
    expect.objectContaining({ fileName: 'THIRD-PARTY-LICENSES', source: expect.stringMatching(/^p-limit /) }),
  );
});

it.each([
  ['list-nodes', false],
  ['list-guests', false],
  ['search-inventory', false],
  ['check-health', true],
])('%s loads the health checks: %s', (tool, loadsThem) => {
  const loaded = new Set(readdirSync('dist').filter((file) => file.startsWith(`${tool}-`)));
  const sourceOf = (file: string) => readFileSync(join('dist', file), 'utf8');
  for (const file of loaded) for (const [, other] of sourceOf(file).matchAll(/^import .*"\.\/(.+)"/gm)) loaded.add(other);
  expect(loaded.size).toBeGreaterThan(1);
  expect([...loaded].some((file) => sourceOf(file).includes('src/health/all-checks.ts'))).toBe(loadsThem);
});

const hasGit = spawnSync('git', ['--version']).status === 0;

it.runIf(hasGit)('a checkout with core.autocrlf=true has the same bytes', () => {
  const folder = mkdtempSync(join(tmpdir(), 'autocrlf-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const git = (...args: string[]) => execFileSync('git', ['-c', 'core.autocrlf=true', ...args], { cwd: folder, stdio: 'pipe' });
  const files = { 'a.ts': 'one\ntwo\n', 'a.snap': 'one\n', run: '#!/bin/sh\n', 'a.png': '\0\r\n\n' };
  copyFileSync('.gitattributes', join(folder, '.gitattributes'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  git('init');
  git('add', '.');
  git('checkout-index', '--all', '--prefix=out/');
  for (const [name, text] of Object.entries(files)) expect(readFileSync(join(folder, 'out', name), 'utf8'), name).toBe(text);
});
