import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { unblockCommand } from '../api/workers/unblocking.ts';
import { ANYWHERE, setInvocation } from '../util/words/own-command.ts';
import {
  commandLine,
  type Installation,
  invocationOf,
  isVersionedPath,
  lastingNodePath,
  thisInstallation,
} from './installation.ts';

const onPath = (...names: string[]) => ({ runs: (name: string) => names.includes(name) });
const CLONE: Installation = {
  platform: 'linux',
  home: '/home/ann',
  node: '/usr/bin/node',
  script: '/home/ann/my code/dist/mcp-proxmox.mjs',
  isContainer: false,
  ...onPath('node'),
};
const IN_CLONE = "~/'my code/dist/mcp-proxmox.mjs'";

it.skipIf(process.platform === 'win32').each<[string, Partial<Installation>, string]>([
  ['a global install', onPath('node', 'mcp-proxmox'), 'mcp-proxmox'],
  ['a clone', {}, `node ${IN_CLONE}`],
  ["a clone outside the user's home", { script: '/home/anna/mcp-proxmox.mjs' }, 'node /home/anna/mcp-proxmox.mjs'],
  ['a clone, with another Node.js on the PATH', { node: '/home/ann/.nvm/node', ...onPath() }, `~/.nvm/node ${IN_CLONE}`],
  ['a bundle', { node: undefined, ...onPath() }, `node ${IN_CLONE}`],
  ['the image', { isContainer: true, script: '/app/mcp-proxmox.mjs' }, 'docker run -it --rm OPTIONS mcp-proxmox'],
  ['a clone in a container', { isContainer: true }, `node ${IN_CLONE}`],
])('names the program in %s', (_, differences, program) => {
  expect(invocationOf({ ...CLONE, ...differences }, []).program).toBe(program);
});

it('names the program by its path on Windows, even if it is on the PATH', () => {
  const windows = { ...CLONE, platform: 'win32', script: 'C:\\My Code\\mcp-proxmox.mjs', ...onPath('mcp-proxmox') };
  expect(invocationOf(windows, []).program).toBe('node "C:\\My Code\\mcp-proxmox.mjs"');
});

it.each([
  [['view'], []],
  [['view', '--demo'], ['--demo']],
  [['check', '--demo', 'scoped'], ['--demo']],
  [
    ['--settings', '~/lab.env'],
    ['--settings', '~/lab.env'],
  ],
  [['accept', 'B13', '--', '--demo'], []],
])('a run with %j passes on %j', (argv, flags) => {
  expect(invocationOf(CLONE, argv).settingsFlags).toEqual(flags);
});

it.skipIf(process.platform === 'win32').each([
  [
    ['report', '--env-file=/etc/my lab.env'],
    ['--settings', "'/etc/my lab.env'"],
  ],
  [
    ['report', '--config', '/home/ann/all.json', '--out', 'a.html'],
    ['--config', '~/all.json'],
  ],
])('a run with the POSIX paths %j passes on %j', (argv, flags) => {
  expect(invocationOf(CLONE, argv).settingsFlags).toEqual(flags);
});

it.each<[string, string[], Partial<Installation>, string]>([
  ['/var/lib/mcp-proxmox', ['report'], {}, 'env STATE_DIRECTORY=/var/lib/mcp-proxmox mcp-proxmox'],
  ['/my state', ['unblock'], {}, "env STATE_DIRECTORY='/my state' mcp-proxmox"],
  ['', ['report'], {}, 'mcp-proxmox'],
  ['/state', ['serve', '--http'], {}, 'mcp-proxmox'],
  ['/state', [], { isContainer: true, script: '/app/mcp-proxmox.mjs' }, 'docker run -it --rm OPTIONS mcp-proxmox'],
  ['C:/state', [], { platform: 'win32', script: 'C:/my code.mjs' }, 'node "C:/my code.mjs"'],
])('words the unblock command for STATE_DIRECTORY=%s and %j', (folder, argv, differences, start) => {
  onTestFinished(() => {
    vi.unstubAllEnvs();
    setInvocation(ANYWHERE);
  });
  vi.stubEnv('STATE_DIRECTORY', folder);
  setInvocation(invocationOf({ ...thisInstallation(), ...CLONE, ...onPath('mcp-proxmox'), ...differences }, argv));
  expect(unblockCommand('pve1')).toBe(`${start} unblock pve1`);
});

it.each([['--http'], ['--http=8765'], ['--http', '--demo']])('serve %s shows nothing of this machine', (...flags) => {
  expect(invocationOf({ ...CLONE, platform: 'win32' }, ['serve', '--settings', '/etc/a.env', ...flags])).toEqual({
    ...ANYWHERE,
    isRemote: true,
  });
});

it.each([
  ['linux', "node '/my files/a.mjs' --demo 'it'\\''s'"],
  ['win32', 'node "/my files/a.mjs" --demo "it\'s"'],
])('quotes a command line for %s', (platform, line) => {
  expect(commandLine({ command: 'node', args: ['/my files/a.mjs', '--demo', "it's"] }, platform)).toBe(line);
});

it.skipIf(process.platform === 'win32')("a link that lasts is preferred to Node's own path, and a shell's link is not", () => {
  const root = mkdtempSync(join(tmpdir(), 'node-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [shell = '', lasting = ''] = ['fnm_multishells', 'bin'].map((name) => join(root, name));
  for (const folder of [shell, lasting]) {
    mkdirSync(folder);
    symlinkSync(process.execPath, join(folder, basename(process.execPath)));
  }
  expect(lastingNodePath(process.execPath, shell)).toBe(process.execPath);
  expect(lastingNodePath(process.execPath, [shell, lasting].join(delimiter))).toBe(join(lasting, basename(process.execPath)));
});

it.each([
  ['/home/a/.nvm/versions/node/v22.1.0/bin/node', true],
  ['/snap/node/10245/bin/node', true],
  ['/opt/homebrew/bin/node', false],
])('%s lasts only as long as its version: %s', (path, isVersioned) => {
  expect(isVersionedPath(path)).toBe(isVersioned);
});
