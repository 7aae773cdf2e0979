/** Describes the entries that start this program with other settings, which setup never changes. */

import { cleanText } from '../../redact/plain-text.ts';
import { type ClientFile, readClientFiles } from '../clients/client-files.ts';
import { hasMissingCommand, isMissing, listPathChanges, type OwnEntry, realPath } from '../clients/own-entries.ts';
import { ownLaunch } from '../installation.ts';

export interface OtherEntry {
  readonly description: string;
  /** Whether one of its paths leads nowhere. A path that merely differs from ours may belong to a second installation. */
  readonly isBroken: boolean;
}

export async function findOtherEntries(settingsFile: string): Promise<readonly OtherEntry[]> {
  const clientFiles = await readClientFiles();
  return clientFiles.flatMap((clientFile) => {
    const entries = clientFile.entries.filter((entry) => entry.settingsFile !== realPath(settingsFile));
    return entries.map((entry) => describeEntry(clientFile, entry));
  });
}

function describeEntry({ client, file }: ClientFile, entry: OwnEntry): OtherEntry {
  const name = cleanText(entry.keys.at(-1) ?? '');
  const notice = `${client.title}: the entry "${name}" in ${file} has settings of its own, so setup left it alone.`;
  const repair = describeRepair(entry);
  if (repair === undefined) return { description: notice, isBroken: false };
  const sentences = [notice, client.before, repair].filter((sentence) => sentence !== undefined);
  return { description: sentences.join(' '), isBroken: true };
}

function describeRepair(entry: OwnEntry): string | undefined {
  if (hasMissingCommand(entry)) return `Correct the path ${cleanText(entry.command)}, which no longer exists.`;
  const changes = listPathChanges(entry, ownLaunch()).filter(({ from }) => isMissing(from));
  if (changes.length === 0) return undefined;
  const replacements = changes.map(({ from, to }) => `${cleanText(from)} with ${to}`);
  return `The entry can't start until you replace ${replacements.join(' and ')}`;
}
