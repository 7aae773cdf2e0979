/** The first half of setup: connects the cluster and its backup server, and saves their settings. */

import { isDeepStrictEqual } from 'node:util';
import { ConfigErrors } from '../../config/config-error.ts';
import { loadSettings } from '../../config/load-settings.ts';
import { isSet } from '../../config/variables.ts';
import { absoluteForClient } from '../configure-client.ts';
import { UnusableFile } from '../replace-file.ts';
import { type Connected, connect } from './connect.ts';
import { type Dialog, Skipped } from './dialog.ts';
import { offerBackupServer } from './offer-backup-server.ts';
import { offerOtherNodes } from './offer-other-nodes.ts';
import { describeConnection, reconnect, warnOfReplacement } from './reconnect.ts';
import { readSettingsFile, type SettingsFile, savedAnswers } from './settings-file.ts';
import { CLUSTER, SERVER, SERVER_ALONE, type SetupTarget } from './setup-targets.ts';
import { isUnfinished, markUnfinished } from './unfinished.ts';
import { isWorking } from './verify.ts';
import { askAndWriteSettings, writeSettings } from './write-settings.ts';

const BACKUPS_BY_LOGS =
  "This token can't list backups, so they are judged by their tasks' logs. If one is deleted outside Proxmox VE, you hear of it only if it was on a Backup Server that you connect too.";

export interface SavedSetup extends Pick<Connected, 'stepsLeft'> {
  /** The settings file, as a client's entry names it. */
  readonly file: string;
  /** The main connection: the cluster, or a backup server that is used alone. */
  readonly target: SetupTarget;
  /** What this run did to the saved connections. */
  readonly change: 'new' | 'updated' | 'none';
  /** True if the connection is new, or the run that saved it was interrupted. */
  readonly isFirstSetup: boolean;
  /** Whether the main connection was seen to work as it is saved. */
  readonly works: boolean;
  /** True unless all connections were seen to work as they are saved. */
  readonly needsTest: boolean;
}

/**
 * Reviews the connections in the settings file, or sets up a new one. Returns undefined if the user declined to save a new
 * connection.
 */
export async function setUpConnections(ui: Dialog, file: string): Promise<SavedSetup | undefined> {
  const saved = await readSettingsFile(file).catch((thrown: unknown) => {
    if (!(thrown instanceof UnusableFile)) throw thrown;
    ui.error(`${thrown.message}. To keep a connection that is saved there, press Ctrl+C, correct the file, and run setup again.`);
    return undefined;
  });
  const reviewedSetup = saved && (await reviewSavedConnections(ui, absoluteForClient(file), saved));
  return reviewedSetup ?? setUpNew(ui, file, saved);
}

async function setUpNew(ui: Dialog, suggestedFile: string, saved: SettingsFile | undefined): Promise<SavedSetup | undefined> {
  const connected = await connect(ui, CLUSTER, { saved });
  if (connected.checked?.judgesBackupsByLogs === true) ui.info(BACKUPS_BY_LOGS);
  const { target, variables, checked, stepsLeft } = await offerOtherNodes(ui, connected, saved);
  // The cluster is saved first, so that nothing that happens with the backup server can lose it.
  const file = await askAndWriteSettings(ui, suggestedFile, target.product, variables, checked);
  if (file === undefined) return undefined;
  await markUnfinished(ui, file);
  await offerBackupServer(ui, checked?.storages ?? [], file);
  const works = isWorking(checked);
  return { file, target, change: 'new', isFirstSetup: true, works, needsTest: !works, stepsLeft };
}

/** Goes through the saved connections. Returns undefined if there are none, or if the user wants another. */
async function reviewSavedConnections(ui: Dialog, file: string, saved: SettingsFile): Promise<SavedSetup | undefined> {
  const isSaved = (target: SetupTarget): boolean => describeConnection(target, saved.env) !== undefined;
  const target = [CLUSTER, SERVER_ALONE].find(isSaved);
  if (target === undefined) return offerConfigFile(ui, file, saved);
  const connected = await reconnect(ui, target, saved);
  if (connected === undefined) return undefined;
  const kept = await saveChanges(ui, saved, await offerOtherNodes(ui, connected, saved, { isPreselected: false }));

  const isFirstSetup = isUnfinished(file);
  let serverWorks = true;
  if (target === CLUSTER && isSaved(SERVER)) serverWorks = await reviewSavedBackupServer(ui, saved);
  else await offerBackupServer(ui, connected.checked?.storages ?? [], file, { isPreselected: isFirstSetup });

  const { text } = await readSettingsFile(file);
  const change = text === saved.text ? 'none' : 'updated';
  const works = isWorking(kept?.checked);
  return { file, target, change, isFirstSetup, works, needsTest: !works || !serverWorks, stepsLeft: kept?.stepsLeft };
}

/** Offers to keep the connections of a configuration file, which setup neither tests nor edits. */
async function offerConfigFile(ui: Dialog, file: string, saved: SettingsFile): Promise<SavedSetup | undefined> {
  if (!isSet(saved.env['PROXMOX_CONFIG'])) return undefined;
  const isKept = await ui.confirm('Keep the connections in the file that PROXMOX_CONFIG names? To change them, edit that file.');
  if (isKept) return { file, target: CLUSTER, change: 'none', isFirstSetup: false, works: false, needsTest: true };
  warnOfReplacement(ui, CLUSTER);
  return undefined;
}

/** Returns whether the backup server was seen to work. */
async function reviewSavedBackupServer(ui: Dialog, saved: SettingsFile): Promise<boolean> {
  ui.info('Next is the backup server.');
  try {
    const connected = (await reconnect(ui, SERVER, saved)) ?? (await connect(ui, SERVER, { saved }));
    const kept = await saveChanges(ui, saved, connected);
    return isWorking(kept?.checked);
  } catch (thrown) {
    if (!(thrown instanceof Skipped)) throw thrown;
    ui.info("The backup server's settings stay as they are.");
    return false;
  }
}

/** Offers to write a connection if it has changed. Returns the connection if the file now holds it. */
async function saveChanges(ui: Dialog, saved: SettingsFile, connected: Connected): Promise<Connected | undefined> {
  const { target, variables } = connected;
  const isUnchanged = isDeepStrictEqual(variables, savedAnswers(saved, target.product));
  const isSaved = isUnchanged || (await writeSettings(ui, saved.path, target.product, variables));
  return isSaved ? connected : undefined;
}

/**
 * Loads the whole settings file as the server will, because testing a connection doesn't cover the other settings. Returns
 * its errors and warnings.
 */
export async function loadSavedFile(file: string): Promise<{ isValid: boolean; problems: readonly string[] }> {
  try {
    const { warnings } = await loadSettings({ env: {}, flags: { envFile: file } });
    return { isValid: true, problems: warnings };
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    return { isValid: false, problems: [`Correct ${file}, or the server won't start. ${thrown.message}`] };
  }
}
