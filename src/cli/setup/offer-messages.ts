/** Offers to save the address for the report's messages, and to send a test to it. */

import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { backupAndWrite, readIfExists } from '../clients/backup-and-write.ts';
import { UnusableFile } from '../replace-file.ts';
import { Cancelled, type Dialog } from './dialog.ts';
import { parseNtfyAddress } from './ntfy-address.ts';
import { ownerOnly } from './protect-file.ts';
import type { ReportJob } from './schedule.ts';

const PUBLIC_SERVER = 'https://ntfy.sh';
const TEST_QUESTION = 'Send a test message now?';

/** The rest of the setup is done by now, so neither a failure nor Ctrl-C here counts against it. */
export async function offerMessages(ui: Dialog, job: ReportJob): Promise<void> {
  try {
    if (existsSync(job.addressFile)) {
      ui.info(`Messages go to the address in ${job.addressFile}. To change it, edit that file.`);
      if (job.hasCurl && (await ui.offer(TEST_QUESTION))) sendTest(ui, job);
    } else if (await ui.offer('Do you want a message on your phone when something changes? It uses the ntfy app.')) {
      await askAndSaveAddress(ui, job.addressFile);
      if (job.hasCurl && (await ui.confirm(`${TEST_QUESTION} Subscribe first.`, false))) sendTest(ui, job);
    }
  } catch (thrown) {
    if (thrown instanceof UnusableFile) ui.error(`${thrown.message}.`);
    else if (!(thrown instanceof Cancelled)) throw thrown;
  }
}

async function askAndSaveAddress(ui: Dialog, file: string): Promise<void> {
  const topic = `proxmox-${randomBytes(8).toString('hex')}`;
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
  await backupAndWrite(file, `url = ${url.href}\n`, { mode: 0o600, protect: ownerOnly });
  ui.success(`Written to ${file}; only you can read it.`);
  ui.show(`In the ntfy app, subscribe to this topic on ${url.origin}:`, [url.pathname.slice(1)]);
}

/** Runs the scheduler's own command, so that the test covers its paths too. On a terminal, that shows curl's error. */
function sendTest(ui: Dialog, { command, args, folder, addressFile }: ReportJob): void {
  const { status, error } = spawnSync(command, [...args, '--test'], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  if (error !== undefined) ui.error(`The test couldn't be started: ${error.message}`);
  else if (status === 0) ui.success('The server has accepted the test message. Check that it has arrived.');
  else ui.error(`The test failed: see the error above. Check the address in ${addressFile}. For a login, see docs/report.md.`);
}
