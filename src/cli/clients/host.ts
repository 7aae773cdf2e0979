/** Gives access to this machine's folders and variables, for locating the configuration files of MCP clients. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { homeFolder } from '../../config/read-file.ts';
import type { HostEnvironment } from './clients.ts';

export function hostEnvironment(): HostEnvironment {
  return {
    platform: process.platform,
    home: homeFolder(),
    cwd: process.cwd(),
    env: process.env,
    exists: existsSync,
    list: (folder) => (existsSync(folder) ? readdirSync(folder) : []),
    read: (file) => (existsSync(file) ? readFileSync(file, 'utf8') : undefined),
  };
}
