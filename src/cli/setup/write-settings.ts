import { statSync } from 'node:fs';
import type { ProductSettings } from '../../config/products.ts';
import { type Environment, isSet } from '../../config/variables.ts';
import { backupAndWrite } from '../clients/backup-and-write.ts';
import { absoluteForClient } from '../configure-client.ts';
import { UnusableFile } from '../replace-file.ts';
import type { Dialog } from './dialog.ts';
import { setVariables } from './env-file-text.ts';
import { offerToolsets } from './offer-toolsets.ts';
import { restrictToOwner } from './protect-file.ts';
import {
  preservedVariables,
  readSettingsFile,
  type SettingsFile,
  usesOnlySavedHosts,
  variableChangesFor,
} from './settings-file.ts';
import type { ConnectionTestResult } from './verify.ts';

const NEW_FILE_HEADER = '# Settings for mcp-proxmox. .env.example lists them all. Keep this file private.\n';
const OWNER_ONLY_MODE = 0o600;
const SHARED_READ_BITS = 0o044;

/**
 * Asks for a file, and writes the product's settings into it.
 *
 * @returns the path to use in a client's configuration; undefined if the user declined
 */
export async function askAndWriteSettings(
  ui: Dialog,
  suggestedFile: string,
  product: ProductSettings,
  variables: Environment,
  checked: ConnectionTestResult | undefined,
): Promise<string | undefined> {
  for (;;) {
    const typedPath = await ui.text({
      message: 'Where should the settings be saved?',
      initial: suggestedFile,
      fault: (text) => (text === '' ? 'enter the path of a file' : undefined),
    });
    try {
      const toolsets = await offerToolsets(ui, checked, (await readSettingsFile(typedPath)).env);
      const isWritten = await writeSettings(ui, typedPath, product, { ...variables, ...toolsets });
      return isWritten ? absoluteForClient(typedPath) : undefined;
    } catch (thrown) {
      if (!(thrown instanceof UnusableFile)) throw thrown;
      ui.error(`${thrown.message}.`);
    }
  }
}

/**
 * Previews one product's settings and writes them after confirmation. An existing file is backed up, and its other lines are
 * preserved. Returns false if the user declined.
 *
 * @throws UnusableFile
 */
export async function writeSettings(
  ui: Dialog,
  typedPath: string,
  product: ProductSettings,
  variables: Environment,
): Promise<boolean> {
  const file = await readSettingsFile(typedPath);
  const { path, text: oldText } = file;
  const wantedValues = planVariables(file, product, variables);
  const changes = Object.entries(wantedValues).filter(([name, value]) => value !== file.env[name]);
  const newText = setVariables(oldText ?? NEW_FILE_HEADER, Object.fromEntries(changes));
  if (newText === oldText) {
    // The content is unchanged, but the file's permissions may still be too open.
    warnIfShared(ui, path);
    await restrictToOwner(path);
    ui.success(`${path} already contains these settings.`);
    return true;
  }
  // Show only the variables being set or removed, because the rest of the file may contain secrets.
  const removedNames = Object.keys(wantedValues).filter(
    (name) => wantedValues[name] === undefined && file.env[name] !== undefined,
  );
  const keptNames = Object.keys(preservedVariables(file, product));
  ui.show(oldText === undefined ? `${path} (new file):` : `${path} (the old file is kept as a backup):`, [
    ...setVariables('', wantedValues).trimEnd().split('\n').map(maskSecret),
    ...removedNames.map((name) => `(without ${name})`),
    ...keptNames.map((name) => `(${name} stays as it is)`),
  ]);
  if (keptNames.length > 0 && !usesOnlySavedHosts(file, product, variables))
    ui.warn(`${keptNames.join(', ')} will now be used with a new address. Remove what was meant for the old one.`);
  if (oldText !== undefined) warnIfShared(ui, path);
  if (!(await ui.confirm('Write it?'))) return false;
  const backup = await backupAndWrite(path, newText, { mode: OWNER_ONLY_MODE, protect: restrictToOwner });
  const owner = isOwnFile(path) ? 'you' : 'its owner';
  ui.success(`Written to ${path}; only ${owner} can read it.${backup === undefined ? '' : ` Backup: ${backup}`}`);
  return true;
}

function warnIfShared(ui: Dialog, path: string): void {
  if (process.platform === 'win32' || (statSync(path).mode & SHARED_READ_BITS) === 0) return;
  ui.warn("Everyone but the file's owner will lose access to it, including a report or service that runs as another user.");
}

function isOwnFile(path: string): boolean {
  return process.getuid === undefined || statSync(path).uid === process.getuid();
}

/** Returns the value that each variable should have. Undefined means "remove it", whereas a variable that is left out stays as it is. */
function planVariables(file: SettingsFile, product: ProductSettings, variables: Environment): Environment {
  const wantedValues = { ...variableChangesFor(product, variables) };
  // PROXMOX_CONFIG is normally removed, because the file that it names could define conflicting clusters. It can't have any if the
  // settings file already defines the cluster, so leave it alone then.
  if (isSet(file.env['PROXMOX_URL'])) delete wantedValues['PROXMOX_CONFIG'];
  return wantedValues;
}

function maskSecret(line: string): string {
  return line.replace(/^(\w*SECRET=).*/, '$1***');
}
