/** Every way to install from the sources must give a program that works outside the checkout. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, it } from 'vitest';
import { listRepoFiles } from '../../support/tree.ts';
import { talkTo } from './talk.ts';

// `npm test` puts this checkout's tools on the PATH and its settings into the environment; a user has neither.
const env: Record<string, string> = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_(package|lifecycle|config_local)/.test(name))),
  PATH: (process.env['PATH'] ?? '').replace(/[^:]*node_modules\/\.bin:/g, ''),
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_prefer_offline: 'true',
};
const run = async ([program = '', ...args]: readonly string[], cwd: string) =>
  (await promisify(execFile)(program, args, { cwd, env })).stdout;

let root: string;
let url: string;

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'mcp-proxmox-install-'));
  const repository = join(root, 'repository');
  for (const file of listRepoFiles()) cpSync(file, join(repository, file));
  await run(['git', 'init', '--quiet'], repository);
  await run(['git', 'add', '--all'], repository);
  await run(['git', '-c', 'user.name=test', '-c', 'user.email=test@example.test', 'commit', '--quiet', '-m', 'test'], repository);
  url = `git+${pathToFileURL(repository).href}`;
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

async function packAndInstall(folder: string, built: boolean): Promise<string[]> {
  const clone = join(folder, 'clone');
  await run(['git', 'clone', '--quiet', join(root, 'repository'), clone], root);
  if (built) cpSync('dist', join(clone, 'dist'), { recursive: true });
  const [{ filename }] = JSON.parse(await run(['npm', 'pack', '--json', ...(built ? ['--ignore-scripts'] : [])], clone));
  await run(['npm', 'install', join(clone, filename)], folder);
  rmSync(clone, { recursive: true });
  return [join(folder, 'node_modules/.bin/mcp-proxmox')];
}

/** npm 12 installs from a git URL only with this. Older ones ignore it. */
const ALLOW_GIT = '--allow-git=all';

/** Each way installs into `folder`, and returns the command that starts the program. */
const WAYS: Record<string, (folder: string) => Promise<string[]>> = {
  'npm install --global git+URL': async (folder) => {
    await run(['npm', 'install', '--global', '--prefix', folder, ALLOW_GIT, url], folder);
    return [join(folder, 'bin/mcp-proxmox')];
  },
  'npm install git+URL': async (folder) => {
    await run(['npm', 'install', ALLOW_GIT, url], folder);
    return [join(folder, 'node_modules/.bin/mcp-proxmox')];
  },
  // npx would build anew for each of the five commands, so it runs once and the others use what it installed.
  'npx git+URL': async (folder) => {
    await run(['npx', '--yes', ALLOW_GIT, url, '--version'], folder);
    const installed = (
      await run(['npx', '--yes', ALLOW_GIT, '--package', url, '--call', 'command -v mcp-proxmox'], folder)
    ).trim();
    return [installed];
  },
  'npm pack without a build': (folder) => packAndInstall(folder, false),
  'npm pack after a build': (folder) => packAndInstall(folder, true),
};

it.skipIf(process.platform === 'win32').concurrent.for(Object.entries(WAYS))(
  '%s serves, checks, reports, shows the view and runs the demo',
  { timeout: 900_000 },
  async ([way, install], { expect }) => {
    const folder = join(root, way.replace(/\W+/g, '-'));
    mkdirSync(folder);
    writeFileSync(join(folder, 'package.json'), '{ "name": "elsewhere", "private": true }');
    const [program = ''] = await install(folder);

    expect(await talkTo(program, ['--demo'], {})).toEqual(['pve1', 'pve2', 'pve3']);
    expect(JSON.parse(await run([program, 'check', '--demo', '--json'], folder)).clusters).toHaveLength(1);
    expect(await run([program, 'demo'], folder)).toContain('pve3');
    // The demo cluster has critical findings, which the exit code reports.
    await expect(run([program, 'report', '--demo', '--out', 'report.html'], folder)).rejects.toMatchObject({ code: 4 });
    expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain('pve3');

    const view = spawn(program, ['view', '--demo', '--no-open'], { cwd: folder, env, stdio: ['ignore', 'pipe', 'ignore'] });
    try {
      const [address] = await once(view.stdout, 'data');
      expect((await fetch(String(address).trim())).status).toBe(200);
    } finally {
      view.kill();
    }
  },
);
