/** What this machine looks like: where clients keep their files, and how they can start this program. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, delimiter, isAbsolute, join } from 'node:path';
import { homeFolder } from '../../config/read-file.ts';
import type { Launch } from '../client-config.ts';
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

/**
 * Returns the command that a client uses to start this program. It uses a file path rather than a package name, because anyone who
 * published a package with that name could run code with access to the token.
 */
export function ownLaunch(): Launch {
  const script = process.argv[1];
  if (script === undefined) throw new Error('the path of this program is not known');
  // A globally installed command is a symbolic link into the package.
  return { command: lastingNodePath(process.execPath, process.env['PATH'] ?? ''), args: [realpathSync(script)] };
}

/** Folders that last only as long as one shell or one npm command. */
const SHORT_LIVED = /fnm_multishells|[\\/]node_modules[\\/]/;

/**
 * Desktop clients don't read the shell's profile, so they need an absolute path. A link on the PATH, such as Homebrew's, survives
 * an upgrade of Node.js; the versioned file behind it doesn't.
 */
export function lastingNodePath(running: string, path: string): string {
  const links = path.split(delimiter).map((folder) => join(folder, basename(running)));
  const isOurs = (link: string): boolean => existsSync(link) && realpathSync(link) === realpathSync(running);
  return links.find((link) => isAbsolute(link) && !SHORT_LIVED.test(link) && isOurs(link)) ?? running;
}
