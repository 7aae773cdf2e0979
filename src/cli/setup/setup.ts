import { resolvePath } from '../../config/read-file.ts';
import { ownCommand, ownWord } from '../../util/words/own-command.ts';
import { DEFAULT_ENV_FILE } from '../clients/entry.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { UnusableFile } from '../replace-file.ts';
import { configureClients } from './configure-clients.ts';
import { connect } from './connect.ts';
import { Cancelled, type Dialog, terminalDialog } from './dialog.ts';
import { offerBackupServer } from './offer-backup-server.ts';
import { offerMessages } from './offer-messages.ts';
import { reportJob, scheduleSteps, testLine, thisMachine } from './schedule.ts';
import { readSettingsFile } from './settings-file.ts';
import { CLUSTER } from './subjects.ts';
import { isWorking } from './verify.ts';
import { askAndWriteSettings } from './write-settings.ts';

/**
 * `mcp-proxmox setup`: an interactive wizard that takes the user from a URL to a configured client. It shows every change and asks
 * before writing, and never changes anything on the cluster.
 */
export async function runSetup(settingsFile: string = DEFAULT_ENV_FILE): Promise<ExitCode> {
  if (process.stdin.isTTY !== true || process.stdout.isTTY !== true) {
    process.stderr.write(
      'mcp-proxmox setup: this command is interactive and needs a terminal. Without one, write the settings file yourself (see .env.example), then:\n' +
        `  ${ownCommand('check --settings FILE')}\n  ${ownCommand('client-config CLIENT --settings FILE --write')}\n`,
    );
    return EXIT.usage;
  }
  const ui = terminalDialog();
  try {
    return await runWizard(ui, settingsFile);
  } catch (thrown) {
    if (!(thrown instanceof Cancelled)) throw thrown;
    ui.outro('Stopped. Nothing more was written.');
    return EXIT.failed;
  }
}

async function runWizard(ui: Dialog, suggestedFile: string): Promise<ExitCode> {
  ui.intro('mcp-proxmox setup: you see every change before it is written, and nothing on the cluster is changed');
  // Which file to write is asked later. If the suggested one can't be read, that is reported there, should the user choose it.
  const saved = await readSettingsFile(suggestedFile).catch((thrown: unknown) => {
    if (!(thrown instanceof UnusableFile)) throw thrown;
    return undefined;
  });
  const { subject, variables, checked } = await connect(ui, CLUSTER, { saved });
  // The cluster is saved first, so that nothing that happens with the backup server can lose it.
  const file = await askAndWriteSettings(ui, suggestedFile, subject.product, variables, checked);
  if (file === undefined) {
    ui.outro('Nothing was written.');
    return EXIT.ok;
  }
  await offerBackupServer(ui, checked?.storages ?? [], file);
  const left = await configureClients(ui, file);
  if (subject === CLUSTER)
    ui.info(
      'Health checks can wake sleeping disks: they read SMART values and list what is on storages, and the overview lists storages too. ' +
        `To switch that off, add PROXMOX_HEALTH_SKIP=smart,storage-content to ${file}`,
    );
  // Other commands find the usual file by themselves.
  const flag = file === DEFAULT_ENV_FILE ? '' : ` --settings ${ownWord(resolvePath(file, process.cwd()))}`;
  const check = ownCommand(`check${flag}`);
  ui.show('To see the cluster in your browser, or to test the connection and the token:', [ownCommand(`view${flag}`), check]);
  const steps = [
    ...(isWorking(checked) ? [] : [`The connection doesn't work yet. Test it with: ${check}`]),
    ...(left ?? [`No client is configured yet. Add one with: ${ownCommand(`client-config CLIENT --write${flag}`)}`]),
  ];
  ui.show('Left to do:', steps);
  await scheduleReport(ui, resolvePath(file, process.cwd()));
  ui.outro(`Then ask your assistant: ${subject === CLUSTER ? 'how is my cluster doing?' : 'how are my backups doing?'}`);
  return EXIT.ok;
}

/** @param settingsFile its full path */
async function scheduleReport(ui: Dialog, settingsFile: string): Promise<void> {
  const machine = thisMachine(settingsFile);
  if (machine === undefined) {
    ui.info('The image has no scheduler. For a daily report, schedule it on the host: see docs/report.md.');
    return;
  }
  const job = reportJob(machine);
  const isTested = await offerMessages(ui, job);
  for (const { title, lines } of scheduleSteps(machine, job)) ui.show(title, lines);
  if (!isTested) ui.show('To send a test message (for mail or Gotify, see docs/report.md):', [testLine(machine, job)]);
}
