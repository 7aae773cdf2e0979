import type { ProductSettings } from '../../config/products.ts';
import { type Environment, isSet } from '../../config/variables.ts';
import { backupAndWrite } from '../clients/backup-and-write.ts';
import { absolute } from '../configure-client.ts';
import { UnusableFile } from '../replace-file.ts';
import type { Dialog } from './dialog.ts';
import { setVariables } from './env-file-text.ts';
import { offerToolsets } from './offer-toolsets.ts';
import { ownerOnly } from './protect-file.ts';
import { changesFor, hasUrls, keptIn, readSettingsFile } from './settings-file.ts';
import type { Checked } from './verify.ts';

const HEAD = '# Settings for mcp-proxmox. .env.example lists them all. Keep this file private.\n';
const MODE = 0o600;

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
  checked: Checked | undefined,
): Promise<string | undefined> {
  for (;;) {
    const typed = await ui.text({
      message: 'Where should the settings be saved?',
      initial: suggestedFile,
      fault: (text) => (text === '' ? 'enter the path of a file' : undefined),
    });
    try {
      const toolsets = await offerToolsets(ui, checked, (await readSettingsFile(typed)).env);
      return (await writeSettings(ui, typed, product, { ...variables, ...toolsets })) ? absolute(typed) : undefined;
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
  typed: string,
  product: ProductSettings,
  variables: Environment,
): Promise<boolean> {
  const file = await readSettingsFile(typed);
  const { path, text: before } = file;
  const wanted = { ...changesFor(product, variables) };
  // Beside a saved cluster, a configuration file defines no clusters of its own, so it can stay.
  if (isSet(file.env['PROXMOX_URL'])) delete wanted['PROXMOX_CONFIG'];
  const changes = Object.entries(wanted).filter(([name, value]) => value !== file.env[name]);
  const after = setVariables(before ?? HEAD, Object.fromEntries(changes));
  if (after === before) {
    // The content is unchanged, but the file's permissions may still be too open.
    await ownerOnly(path);
    ui.success(`${path} already contains these settings.`);
    return true;
  }
  // Show only the variables being set or removed, because the rest of the file may contain secrets.
  const gone = Object.keys(wanted).filter((name) => wanted[name] === undefined && file.env[name] !== undefined);
  const kept = Object.keys(keptIn(file, product));
  ui.show(before === undefined ? `${path} (new file):` : `${path} (the old file is kept as a backup):`, [
    ...setVariables('', wanted).trimEnd().split('\n').map(masked),
    ...gone.map((name) => `(without ${name})`),
    ...kept.map((name) => `(${name} stays as it is)`),
  ]);
  if (kept.length > 0 && !hasUrls(file, product, variables))
    ui.warn(`${kept.join(', ')} will now be used with a new address. Remove what was meant for the old one.`);
  if (!(await ui.confirm('Write it?'))) return false;
  const backup = await backupAndWrite(path, after, { mode: MODE, protect: ownerOnly });
  ui.success(`Written to ${path}; only you can read it.${backup === undefined ? '' : ` Backup: ${backup}`}`);
  return true;
}

/** Masks the secret for display. */
function masked(line: string): string {
  return line.replace(/^(\w*SECRET=).*/, '$1***');
}
