import { isIPv6 } from 'node:net';
import { parseBaseUrl } from '../../config/base-urls.ts';
import { BACKUP_SERVER } from '../../config/products.ts';
import { parseFingerprints } from '../../config/tls-values.ts';
import { isSet } from '../../config/variables.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { cleanText } from '../../redact/plain-text.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { ownCommand, ownWord } from '../../util/words/own-command.ts';
import type { BackupServerProposal } from './ask-connection.ts';
import { connect } from './connect.ts';
import { type Dialog, Skipped } from './dialog.ts';
import { readSettingsFile } from './settings-file.ts';
import { SERVER } from './setup-targets.ts';
import { writeSettings } from './write-settings.ts';

/** If the cluster backs up to a Proxmox Backup Server, offers to add that to the settings file. */
export async function offerBackupServer(
  ui: Dialog,
  storages: readonly StorageDefinition[],
  file: string,
  { isPreselected = true } = {},
): Promise<void> {
  const proposals = proposalsFrom(storages);
  if (proposals.length === 0) return;
  const saved = await readSettingsFile(file);
  const proposal = await chooseServer(ui, proposals, isSet(saved.env['PBS_URL']), isPreselected);
  if (proposal === undefined) return;
  try {
    const { variables, checked } = await connect(ui, SERVER, { saved, proposal });
    const isWritten = await writeSettings(ui, file, BACKUP_SERVER, variables);
    if (isWritten && checked === undefined)
      ui.warn(`Once the server is on, test it: ${ownCommand(`check --settings ${ownWord(file)}`)}`);
    if (isWritten && proposals.length > 1)
      ui.info('A settings file holds one backup server. For several, see docs/backup-server.md.');
  } catch (thrown) {
    if (!(thrown instanceof Skipped)) throw thrown;
    ui.info("The cluster's settings are saved. To add the backup server later, run setup again.");
  }
}

/**
 * Returns the server that the user wants to connect, if any. With `isPreselected`, Enter picks the first, unless one is
 * saved already.
 */
async function chooseServer(
  ui: Dialog,
  proposals: readonly BackupServerProposal[],
  hasSavedServer: boolean,
  isPreselected: boolean,
): Promise<BackupServerProposal | undefined> {
  const chosen = await ui.choose(
    'The cluster uses a Proxmox Backup Server, which knows whether backups are verified and copied. Connect it?',
    [
      ...proposals.map(({ url, storage }, index) => ({
        value: String(index),
        label: `${url ?? 'the server'} (storage ${storage})`,
      })),
      { value: 'none', label: hasSavedServer ? 'Keep the backup server that is saved' : 'Not now' },
    ],
    isPreselected && !hasSavedServer ? '0' : 'none',
  );
  return chosen === 'none' ? undefined : proposals[Number(chosen)];
}

/**
 * Returns one proposal for each backup server that the storages use, preferring a storage that pins a fingerprint. Disabled
 * storages count too: people disable them while the server is switched off.
 */
export function proposalsFrom(storages: readonly StorageDefinition[]): readonly BackupServerProposal[] {
  const proposals = storages.flatMap(({ storage, backupServer }): BackupServerProposal[] => {
    if (backupServer === undefined) return [];
    const { host, port, fingerprint } = backupServer;
    return [
      {
        storage: cleanText(storage),
        url: parseBaseUrl(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`, BACKUP_SERVER).value,
        fingerprint: fingerprint === undefined ? undefined : parseFingerprints([fingerprint]).value?.[0],
      },
    ];
  });
  return [...groupBy(proposals, ({ url }) => url).values()].map(
    (sameServer) => sameServer.find(({ fingerprint }) => fingerprint !== undefined) ?? sameServer[0],
  );
}
