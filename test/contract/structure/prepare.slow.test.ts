/** The scripts behind `npm run demo`, `npm run setup` and `npm test`, in a small checkout with stand-ins for npm and the bundler. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { asNodeVersion } from '../../support/run-cli.ts';

const NPM = `require('node:fs').appendFileSync('npm.log', process.argv[2] + '\\n');
if (process.env.OFFLINE) {
  console.error('npm error code ENOTFOUND\\nnpm error     at lookup (dns.js:1:1)');
  process.exit(1);
}`;
const BUNDLER = `import fs, { mkdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
function addLockedChunk(outDir) {
  writeFileSync(outDir + '/chunk.mjs', 'new');
  const { renameSync } = fs;
  fs.renameSync = (from, to) => {
    if (to.endsWith('chunk.mjs')) throw new Error('EBUSY: resource busy or locked, rename');
    renameSync(from, to);
  };
  syncBuiltinESMExports();
}
export function build({ outDir = 'dist' }) {
  mkdirSync(outDir, { recursive: true });
  writeFileSync(outDir + '/mcp-proxmox.mjs', 'new');
  if (process.env.BUILD === 'cannot be moved') addLockedChunk(outDir);
  if (process.env.BUILD === 'throws') throw new Error('no space left');
  if (process.env.BUILD === 'warns') { console.error('unresolved import'); process.exitCode = 1; }
}`;
const OLD = { 'chunk.mjs': 'old', 'mcp-proxmox.mjs': 'old' };
const ADDED = { 'node_modules/added': { version: '1.0.0' } };

function prepare(locked: object, env = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'prepare-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const files = {
    'package-lock.json': JSON.stringify({ packages: { 'node_modules/tsdown': { version: '1.0.0' }, ...locked } }),
    'node_modules/tsdown/package.json': '{ "version": "1.0.0", "exports": "./index.mjs" }',
    'node_modules/tsdown/index.mjs': BUNDLER,
    'node_modules/half-written/package.json': '{',
    'dist/chunk.mjs': 'old',
    'dist/mcp-proxmox.mjs': 'old',
    'package.json': readFileSync('package.json', 'utf8'),
    'src/cli/main.ts': 'old',
    'npm.log': '',
    'npm.cjs': NPM,
    npm: '#!/bin/sh\nexec node npm.cjs "$@"',
    'npm.cmd': '@node npm.cjs %*',
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text, { mode: 0o755 });
  }
  cpSync('dev/build', join(cwd, 'dev/build'), { recursive: true });
  return prepareIn(cwd, env);
}

function prepareIn(cwd: string, env = {}) {
  const { status, stderr } = spawnSync(process.execPath, ['dev/build/prepare.mjs'], {
    cwd,
    encoding: 'utf8',
    // On Windows, Node.js finds the shell by ComSpec.
    env: {
      PATH: cwd + delimiter + dirname(process.execPath),
      ComSpec: process.env['ComSpec'],
      npm_config_local_prefix: cwd,
      ...env,
    },
  });
  const read = (name: string) => readFileSync(join(cwd, name), 'utf8');
  const dist = Object.fromEntries(readdirSync(join(cwd, 'dist')).map((name) => [name, read(`dist/${name}`)]));
  return { cwd, status, stderr, dist, npm: read('npm.log').trim() };
}

// A pre-script wouldn't do: npm leaves those out for a user who has set ignore-scripts.
it.each(['demo', 'setup', 'test'] as const)('the script %s installs and builds by itself', (name) => {
  expect(manifest.scripts[name].split(' && ')[0]).toBe('node dev/build/prepare.mjs');
});

it("the README's commands have no &&, which PowerShell 5.1 lacks", () => {
  const blocks = readFileSync('README.md', 'utf8').match(/```sh\n.*?```/gs) ?? [];
  const lines = blocks.flatMap((block) => block.split('\n'));
  expect(lines).toContainEqual(expect.stringMatching(/^npm test\b/));
  expect(lines.filter((line) => line.includes('&&'))).toEqual([]);
});

describe('before a build', () => {
  it('a fresh clone gets a clean install', () => {
    const { cwd } = prepare({});
    rmSync(join(cwd, 'node_modules'), { recursive: true });
    expect(prepareIn(cwd).npm).toBe('ci');
  });

  it.each([
    ['a new package is installed', ADDED, {}, 'install'],
    ['a new version is installed', { 'node_modules/tsdown': { version: '2.0.0', optional: true } }, {}, 'install'],
    ['an interrupted install is repeated', { 'node_modules/half-written': { version: '1.0.0' } }, {}, 'install'],
    ['our own new version installs nothing', { '': { version: '9.0.0' } }, {}, ''],
    ["another platform's package installs nothing", { 'node_modules/aix': { version: '1.0.0', optional: true } }, {}, ''],
    ['a linked folder installs nothing', { 'node_modules/tsdown': { link: true } }, {}, ''],
    ["npm's own install is not repeated", ADDED, { npm_command: 'install' }, ''],
    ['a global install of the folder installs', ADDED, { npm_command: 'install', npm_config_global: 'true' }, 'install'],
  ])('%s', (_, locked, env, expected) => {
    const { status, npm, dist } = prepare(locked, env);
    expect([status, npm, dist]).toEqual([0, expected, { 'mcp-proxmox.mjs': 'new' }]);
  });

  it.each(['18.20.5', '20.9.0'])('Node.js %s is refused in one line, and nothing is installed', (version) => {
    const { status, stderr, npm, dist } = prepare(ADDED, asNodeVersion(version));
    expect([status, npm, dist]).toEqual([1, '', OLD]);
    expect(stderr.trimEnd().split('\n')).toEqual([expect.stringContaining(`20.19 or newer is needed; this is ${version}`)]);
  });

  it('only a change to the sources or to dist/ causes another build, which is announced', () => {
    const { cwd } = prepare({});
    expect(prepareIn(cwd, { BUILD: 'throws' })).toMatchObject({ status: 0, stderr: '' });
    for (const file of ['src/cli/main.ts', 'dist/mcp-proxmox.mjs']) {
      writeFileSync(join(cwd, file), 'changed');
      expect(prepareIn(cwd, { BUILD: 'warns' }).status).toBe(1);
      expect(prepareIn(cwd)).toMatchObject({ status: 0, stderr: 'Building...\n', dist: { 'mcp-proxmox.mjs': 'new' } });
    }
  });

  it.each([
    [{ OFFLINE: '1' }, 'ENOTFOUND'],
    [{ BUILD: 'throws' }, 'no space left'],
    [{ BUILD: 'cannot be moved' }, 'rename'],
    [{ BUILD: 'warns' }, 'unresolved import'],
  ])('a failure (%o) shows its cause without a stack, and leaves dist/ as it was', (env, cause) => {
    const { status, stderr, dist } = prepare(ADDED, env);
    expect([status, dist]).toEqual([1, OLD]);
    expect(stderr).toContain(cause);
    expect(stderr).not.toMatch(/ {2}at /);
  });
});
