/** An upgrade rebuilds the clone, so the command must be a link to it. Debian 13's npm makes a copy by default. */
import { execSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

/** Makes a clone whose program only prints its version, for a user whose npm has Debian's default. */
function createClone() {
  const home = mkdtempSync(join(tmpdir(), 'mcp-proxmox-upgrade-'));
  const cwd = join(home, 'clone');
  mkdirSync(join(cwd, 'dist'), { recursive: true });
  for (const path of ['package.json', '.npmrc', 'dev/build']) cpSync(path, join(cwd, path), { recursive: true });
  const npmSettings = ['install-links=true', 'offline=true', 'audit=false', 'update-notifier=false', `prefix=${home}/.local`];
  writeFileSync(join(home, '.npmrc'), npmSettings.join('\n'));
  const run = (line: string) => execSync(line, { cwd, env: { PATH: process.env['PATH'], HOME: home }, encoding: 'utf8' });
  return {
    run,
    build: (version: string) => writeFileSync(join(cwd, 'dist/mcp-proxmox.mjs'), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 }),
    readInstalledVersion: () => run('~/.local/bin/mcp-proxmox').trim(),
  };
}

const installLines = ['SETUP.md', 'docs/service.md', 'docs/upgrade.md'].flatMap((page) => {
  const lines = readFileSync(page, 'utf8').match(/npm install --global[^`\n]*/g);
  if (lines === null) throw new Error(`${page} has no install line`);
  return [...new Set(lines)];
});

describe.skipIf(process.platform === 'win32').each(installLines)('%s', (line) => {
  it('installs a command that follows an upgrade of the clone', () => {
    const clone = createClone();
    clone.build('1');
    clone.run(line);
    clone.build('2');
    expect(clone.readInstalledVersion()).toBe('2');
  });

  it('replaces a copy that was installed earlier', () => {
    const clone = createClone();
    clone.build('1');
    clone.run('npm install --global --ignore-scripts .');
    clone.build('2');
    expect(clone.readInstalledVersion()).toBe('1');

    clone.run(line);
    clone.build('3');
    expect(clone.readInstalledVersion()).toBe('3');
  });
});
