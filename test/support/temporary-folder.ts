import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

/** What the tests that run npm or git need from the real home folder. */
const SHARED_WITH_HOME = ['.npmrc', '.npm', '.gitconfig'];

/**
 * Puts all of a test run's temporary files in one folder, which is deleted at the end. The tests get a home folder there too, or
 * they would find the developer's own settings and query a real cluster.
 */
export default function setup(): () => void {
  const folder = mkdtempSync(join(realpathSync.native(tmpdir()), 'mcp-proxmox-tests-'));
  const home = join(folder, 'home');
  mkdirSync(home);
  for (const name of process.platform === 'win32' ? [] : SHARED_WITH_HOME) {
    if (existsSync(join(homedir(), name))) symlinkSync(join(homedir(), name), join(home, name));
  }
  // With a link on the PATH, the built program calls itself mcp-proxmox, wherever the clone lies.
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  if (process.platform !== 'win32') symlinkSync(resolve('dist/mcp-proxmox.mjs'), join(bin, 'mcp-proxmox'));
  Object.assign(process.env, { TMPDIR: folder, TEMP: folder });
  Object.assign(process.env, { HOME: home, USERPROFILE: home, PATH: bin + delimiter + process.env['PATH'] });
  return () => rmSync(folder, { recursive: true, force: true });
}
