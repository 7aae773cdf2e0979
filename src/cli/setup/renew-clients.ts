/** An MCP client starts this server by the full paths of Node.js and of the program, and an upgrade can change either. */

import { isUtf8 } from 'node:buffer';
import { cleanText } from '../../redact/plain-text.ts';
import { backupAndWrite, readIfExists } from '../clients/backup-and-write.ts';
import { type ClientFile, describeFileProblem, readClientFiles } from '../clients/client-files.ts';
import type { ClientDefinition } from '../clients/clients.ts';
import { hasMissingCommand, listPathChanges, type PathChange, realPath, replacePath } from '../clients/own-entries.ts';
import { ownLaunch } from '../installation.ts';
import { UnusableFile } from '../replace-file.ts';
import type { Dialog } from './dialog.ts';

export interface ConfiguredClient {
  readonly title: string;
  readonly file: string;
  /** `unfixed`: the paths are out of date or couldn't be checked, so the user has to correct them. */
  readonly paths: 'current' | 'renewed' | 'unfixed';
}

/** Finds the clients that use this settings file, and offers to renew their paths of Node.js and the program. */
export async function renewClients(ui: Dialog, settingsFile: string): Promise<readonly ConfiguredClient[]> {
  const configuredClients: ConfiguredClient[] = [];
  for await (const clientFile of readClientFiles()) {
    const { client, file } = clientFile;
    const paths = await renewFile(ui, clientFile, settingsFile).catch((thrown: unknown) =>
      reportProblem(ui, describeFileProblem(file, thrown)),
    );
    if (paths !== undefined) configuredClients.push({ title: client.title, file, paths });
  }
  return configuredClients;
}

function reportProblem(ui: Dialog, problem: string): 'unfixed' {
  ui.error(problem);
  return 'unfixed';
}

/** Offers to update the paths in one client's file. Returns undefined if none of the file's entries uses the settings file. */
async function renewFile(
  ui: Dialog,
  clientFile: ClientFile,
  settingsFile: string,
): Promise<ConfiguredClient['paths'] | undefined> {
  const { client, file, problem } = clientFile;
  if (problem !== undefined) return reportProblem(ui, problem);
  const entries = clientFile.entries.filter((entry) => entry.settingsFile === realPath(settingsFile));
  if (entries.length === 0) return undefined;

  const changes = entries.flatMap((entry) => listPathChanges(entry, ownLaunch()));
  const paths = changes.length > 0 ? await offerChanges(ui, client, file, changes) : 'current';
  if (entries.some(hasMissingCommand)) return 'unfixed';
  if (paths === 'current') ui.success(`${client.title} is configured already, in ${file}.`);
  return paths;
}

async function offerChanges(
  ui: Dialog,
  client: ClientDefinition,
  file: string,
  changes: readonly PathChange[],
): Promise<ConfiguredClient['paths']> {
  const lines = new Set(changes.map(({ from, to }) => `${cleanText(from)} -> ${to}`));
  ui.show(`${client.title}: these paths in ${file} have changed:`, [...lines]);
  if (client.before !== undefined) ui.warn(client.before);
  if (!(await ui.confirm('Update them? Everything else in the file stays.'))) return 'unfixed';
  // The file is read again, because a running client may have saved its own state there while the user was deciding.
  const bytes = (await readIfExists(file)) ?? Buffer.alloc(0);
  if (!isUtf8(bytes)) throw new UnusableFile(file, 'was not changed; save it as UTF-8');
  const newText = changes.reduce((text, change) => replacePath(client, text, change), bytes.toString());
  ui.success(`Written. Backup: ${await backupAndWrite(file, newText)}`);
  return 'renewed';
}
