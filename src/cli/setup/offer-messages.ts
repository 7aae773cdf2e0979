/**
 * Sets up the daily report's messages, which curl posts to the push service ntfy. The address is saved in a configuration
 * file for curl.
 */

import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { backupAndWrite, readIfExists } from '../clients/backup-and-write.ts';
import { UnusableFile } from '../replace-file.ts';
import { Cancelled, confirmOrDecline, type Dialog } from './dialog.ts';
import { parseNtfyAddress } from './ntfy-address.ts';
import { restrictToOwner } from './protect-file.ts';
import { REPORT_HOUR, type ReportJob } from './schedule.ts';

const PUBLIC_SERVER = 'https://ntfy.sh';
/** Options that make curl fail on a redirect. By default, a redirect to HTTPS or to a login page would count as a delivery. */
const FAIL_ON_REDIRECT = ['location', 'max-redirs = 0'];

/** Asks whether the user wants the daily report, unless its address is saved already. Ctrl-C counts as no. */
export async function wantsDailyReport(ui: Dialog, { addressFile }: ReportJob): Promise<boolean> {
  if (existsSync(addressFile)) return true;
  const question = `Do you want a daily check at ${REPORT_HOUR}:00, with a message on your phone if something has changed? It uses the ntfy app.`;
  return confirmOrDecline(ui, question, false);
}

/**
 * Offers to save an address, and to send a test message to it. The rest of the setup is done by now, so neither a failure
 * nor Ctrl-C here counts against it.
 *
 * @returns whether a test message was sent
 */
export async function offerMessages(ui: Dialog, job: ReportJob): Promise<boolean> {
  const { addressFile, hasCurl } = job;
  const topic = `proxmox-${randomBytes(8).toString('hex')}`;
  if (!hasCurl) ui.warn('curl was not found. Install it if you want messages on your phone.');
  try {
    if (existsSync(addressFile)) ui.info(`Messages go to the address in ${addressFile}. To change it, edit that file.`);
    else await offerToSaveAddress(ui, addressFile, topic);
    if (hasCurl && (await ui.confirm('Send a test message now?', false))) return sendTest(ui, job);
  } catch (thrown) {
    if (thrown instanceof UnusableFile) ui.error(`${thrown.message}.`);
    else if (!(thrown instanceof Cancelled)) throw thrown;
  }
  if (!existsSync(addressFile))
    ui.show(`To get messages later, save this as ${addressFile}, keep it private, and subscribe to its topic:`, [
      `url = ${PUBLIC_SERVER}/${topic}`,
      ...FAIL_ON_REDIRECT,
    ]);
  return false;
}

async function offerToSaveAddress(ui: Dialog, file: string, topic: string): Promise<void> {
  const suggested = `${PUBLIC_SERVER}/${topic}`;
  ui.info(`Messages name your nodes and guests, and anyone who knows the address can read them. It will be saved in ${file}.`);
  const typed = await ui.text({
    message: "Where should messages go? Press Enter for the public ntfy.sh, or type your own server's address.",
    placeholder: suggested,
    fault: (text) => parseNtfyAddress(text || suggested, topic).fault,
  });
  const { url } = parseNtfyAddress(typed || suggested, topic);
  if (url === undefined) throw new Error('an address that was not validated');
  // The file may have appeared meanwhile, or be a link to a disk that isn't mounted.
  if ((await readIfExists(file)) !== undefined) throw new UnusableFile(file, 'already exists; it was left as it is');
  const lines = [`url = ${url.href}`, ...FAIL_ON_REDIRECT];
  await backupAndWrite(file, `${lines.join('\n')}\n`, { mode: 0o600, protect: restrictToOwner });
  ui.success(`Written to ${file}; only you can read it.`);
  ui.show(`In the ntfy app, subscribe to this topic on ${url.origin}:`, [url.pathname.slice(1)]);
}

/** Runs the scheduler's own command, so that the test covers its paths too. On a terminal, that shows curl's error. */
function sendTest(ui: Dialog, { command, args, folder, addressFile }: ReportJob): boolean {
  const { status, error } = spawnSync(command, [...args, '--test'], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  if (error !== undefined) ui.error(`The test couldn't be started: ${error.message}`);
  else if (status === 0) ui.success('The test message was sent. Check that it has arrived.');
  else ui.error(`The test failed: see the error above. Check the address in ${addressFile}. For a login, see docs/report.md.`);
  return status === 0;
}
