import { execFile } from 'node:child_process';
import { chmod } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { promisify } from 'node:util';

export type RunProgram = (program: string, args: readonly string[]) => Promise<unknown>;

const runProgram: RunProgram = (program, args) => promisify(execFile)(program, [...args], { windowsHide: true });

/**
 * Makes a file readable only by its owner. Uses mode 0600, or a single-entry ACL with no inheritance on Windows, which ignores
 * modes.
 */
export async function ownerOnly(path: string, platform: NodeJS.Platform = process.platform, run = runProgram): Promise<void> {
  if (platform !== 'win32') {
    await chmod(path, 0o600);
    return;
  }
  const user = userInfo().username;
  const domain = process.env['USERDOMAIN'];
  const account = domain === undefined ? user : `${domain}\\${user}`;
  await run('icacls', [path, '/inheritance:r', '/grant:r', `${account}:F`]);
}
