import { execFile } from 'node:child_process';
import { chmod } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { promisify } from 'node:util';

type RunProgram = (program: string, args: readonly string[]) => Promise<unknown>;

const runProgram: RunProgram = (program, args) => promisify(execFile)(program, [...args], { windowsHide: true });

/**
 * Makes a file readable only by its owner (mode 0600). Windows ignores modes, so there the file gets a single-entry ACL with
 * inheritance disabled.
 */
export async function restrictToOwner(
  path: string,
  platform: NodeJS.Platform = process.platform,
  run = runProgram,
): Promise<void> {
  if (platform !== 'win32') {
    await chmod(path, 0o600);
    return;
  }
  const user = userInfo().username;
  const domain = process.env['USERDOMAIN'];
  const account = domain === undefined ? user : `${domain}\\${user}`;
  const icacls = `${process.env['SystemRoot'] ?? 'C:\\Windows'}\\System32\\icacls.exe`;
  await run(icacls, [path, '/inheritance:r', '/grant:r', `${account}:F`]);
}
