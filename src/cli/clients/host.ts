/** Gives access to this machine's folders and variables, for locating the configuration files of MCP clients. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { codeOf, homeFolder } from '../../config/read-file.ts';
import type { HostEnvironment } from './clients.ts';

export function hostEnvironment(): HostEnvironment {
  return {
    platform: process.platform,
    home: homeFolder(),
    cwd: process.cwd(),
    env: process.env,
    exists: existsSync,
    list: listFolder,
    read: (file) => (existsSync(file) ? readFileSync(file, 'utf8') : undefined),
  };
}

/** Lists a folder. One that this user can't list counts as empty, because their client can't use it either. */
function listFolder(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch (thrown) {
    if (['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM'].includes(codeOf(thrown) ?? '')) return [];
    throw thrown;
  }
}
