import { delimiter } from 'node:path';
import { resolvePath } from './read-file.ts';

/** XDG_STATE_HOME is ignored, because clients and cron don't pass it on, and all of a user's processes must use the same folder. */
const STATE_FOLDER = '~/.local/state/mcp-proxmox';

/** Returns the folder in which this user's processes share their records of requests that may hang. */
export function ownStateFolder(): string {
  // systemd sets this for a unit with StateDirectory=, whose user may have no home.
  const [serviceFolder] = process.env['STATE_DIRECTORY']?.split(delimiter) ?? [];
  return serviceFolder || resolvePath(STATE_FOLDER, process.cwd());
}
