/** Searches every file that a client reads, or once read, for entries that start this program. */

import { decodeText } from '../../config/decode-text.ts';
import { UnusableFile } from '../replace-file.ts';
import { readIfExists } from './backup-and-write.ts';
import { CLIENTS, type ClientDefinition, type HostEnvironment } from './clients.ts';
import { hostEnvironment } from './host.ts';
import { findOwnEntries, type OwnEntry, realPath } from './own-entries.ts';

export interface ClientFile {
  readonly client: ClientDefinition;
  readonly file: string;
  readonly entries: readonly OwnEntry[];
  /** Why the file couldn't be searched. */
  readonly problem?: string;
}

export async function readClientFiles(): Promise<readonly ClientFile[]> {
  const host = hostEnvironment();
  return Promise.all(CLIENTS.flatMap((client) => findFiles(client, host).map((file) => readClientFile(client, file))));
}

/** Returns each of the client's existing files once, even if several paths lead to it. */
function findFiles(client: ClientDefinition, host: HostEnvironment): readonly string[] {
  // A client that is started from the desktop doesn't see the shell's variables, such as COPILOT_HOME.
  const hostWithoutVariables = { ...host, env: {} };
  const files = [...listPaths(client, host), ...listPaths(client, hostWithoutVariables)].filter(host.exists);
  const targets = files.map(realPath);
  return files.filter((file, index) => targets.indexOf(realPath(file)) === index);
}

function listPaths({ file, userScope, successor, otherFiles }: ClientDefinition, host: HostEnvironment): readonly string[] {
  return [userScope?.file, successor?.file, file, otherFiles].flatMap((locate) => locate?.(host) ?? []);
}

async function readClientFile(client: ClientDefinition, file: string): Promise<ClientFile> {
  try {
    const text = decodeText((await readIfExists(file)) ?? Buffer.alloc(0));
    return { client, file, entries: text.includes('mcp-proxmox') ? await findOwnEntries(client, text) : [] };
  } catch (thrown) {
    return { client, file, entries: [], problem: describeFileProblem(file, thrown) };
  }
}

/** Says why a client's file can't be read or edited. Any other error is thrown again. */
export function describeFileProblem(file: string, thrown: unknown): string {
  if (thrown instanceof UnusableFile) return `${thrown.message}.`;
  if (thrown instanceof SyntaxError || thrown instanceof RangeError) return `${file} was not changed: ${thrown.message}.`;
  throw thrown;
}
