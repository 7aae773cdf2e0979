import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { talkTo } from './talk.ts';

const run = promisify(execFile);
const windows = process.platform === 'win32';
const npm = (args: readonly string[], cwd: string) => run('npm', [...args], { cwd, shell: windows });

/** Paths to whichever supported Node versions are installed. CI installs them all with `npm ci --prefix dev/nodes`. */
const NODES = ['20', '22', '24', '26']
  .map((line) => join('dev/nodes/node_modules', `node-${line}`, 'bin/node'))
  .filter(existsSync);

let folder: string;
let files: readonly string[];
let size: number;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mcp-proxmox-package-'));
  // Packs the files that `npm test` built, because a rebuild would delete them while other tests are using them.
  const { stdout } = await npm(['pack', '--json', '--ignore-scripts', '--pack-destination', folder], process.cwd());
  const [packed]: { filename: string; size: number; files: { path: string }[] }[] = JSON.parse(stdout);
  if (packed === undefined) throw new Error('nothing was packed');
  files = packed.files.map(({ path }) => path);
  size = packed.size;
  await writeFile(join(folder, 'package.json'), '{ "name": "clean", "private": true }');
  await npm(['install', '--offline', '--no-audit', '--no-fund', join(folder, packed.filename)], folder);
});
afterAll(() => rm(folder, { recursive: true, force: true }));

describe('the package', () => {
  it('contains what a user needs and nothing else', () => {
    const others = files.filter((path) => !/^dist\/[\w.-]+\.mjs$/.test(path)).sort();
    expect(others).toEqual([
      '.env.example',
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'SECURITY.md',
      'SETUP.md',
      'dist/THIRD-PARTY-LICENSES',
      'dist/sbom.cdx.json',
      'package.json',
      'skills/mcp-proxmox/SKILL.md',
    ]);
    expect(files).toContain('dist/mcp-proxmox.mjs');
    // The limit catches a large library that is bundled by mistake. The bundle isn't minified, so that it can be audited.
    expect(size).toBeLessThan(2_400_000);
  });

  // `prepare` runs only in a checkout, never when the package is installed.
  it('has no dependencies or install scripts', async () => {
    expect((await readdir(join(folder, 'node_modules'))).filter((name) => !name.startsWith('.'))).toEqual(['mcp-proxmox']);
    const manifest: Record<string, unknown> & { scripts?: Record<string, string> } = JSON.parse(
      await readFile(join(folder, 'node_modules/mcp-proxmox/package.json'), 'utf8'),
    );
    for (const field of ['dependencies', 'optionalDependencies', 'peerDependencies', 'bundleDependencies']) {
      expect(manifest, field).not.toHaveProperty(field);
    }
    for (const script of ['preinstall', 'install', 'postinstall']) expect(manifest.scripts).not.toHaveProperty(script);
  });

  it.each([process.execPath, ...NODES])('works with a real client on %s', async (node) => {
    const home = await mkdtemp(join(folder, 'home-'));
    const script = join(folder, 'node_modules/mcp-proxmox/dist/mcp-proxmox.mjs');
    expect(await talkTo(node, [script, '--demo'], { HOME: home, USERPROFILE: home })).toEqual(['pve1', 'pve2', 'pve3']);
    // From Node 22 on, the program caches its compiled code in ~/.cache.
    const caches = existsSync(join(home, '.cache')) ? await readdir(join(home, '.cache')) : [];
    expect((await readdir(home)).filter((name) => name !== '.cache')).toEqual([]);
    expect(caches.filter((name) => name !== 'mcp-proxmox')).toEqual([]);
  });

  it('names the packages that the MCP SDK and the view have bundled, with their licences', async () => {
    const read = (file: string) => readFile(join(folder, 'node_modules/mcp-proxmox/dist', file), 'utf8');
    const names = JSON.parse(await read('sbom.cdx.json')).components.map(({ name }: { name: string }) => name);
    expect(names).toEqual(expect.arrayContaining(['ajv', 'ajv-formats', 'd3-array', 'd3-time', 'fast-uri', 'zod']));
    const licences = await read('THIRD-PARTY-LICENSES');
    expect(names.filter((name: string) => !`\n${licences}`.includes(`\n${name} `))).toEqual([]);
  });

  it('installs its commands', async () => {
    const bin = (name: string, args: readonly string[]) =>
      run(join(folder, 'node_modules/.bin', windows ? `${name}.cmd` : name), [...args], {
        shell: windows,
        env: { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '' },
      });
    expect((await bin('mcp-proxmox', ['--version'])).stdout.trim()).toMatch(/^\d+\.\d+\.\d+/);
    expect((await bin('mcp-proxmox', ['call', 'list_nodes', '--demo'])).stdout).toContain('pve1');
    expect((await bin('mcp-proxmox-check', ['--help'])).stdout).toContain('--check-write-denied');
    const script = await realpath(join(folder, 'node_modules/mcp-proxmox/dist/mcp-proxmox.mjs'));
    expect(JSON.parse((await bin('mcp-proxmox', ['client-config', 'cursor', '--demo'])).stdout)).toEqual({
      mcpServers: { 'proxmox-demo': { command: expect.stringMatching(/^(?:\/|[A-Z]:).*node/), args: [script, '--demo'] } },
    });
  });
});
