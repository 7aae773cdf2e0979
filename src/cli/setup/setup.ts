import { existsSync } from 'node:fs';
import { ConfigErrors } from '../../config/config-error.ts';
import { resolvePath } from '../../config/read-file.ts';
import type { Settings } from '../../config/settings.ts';
import { ownCommand, ownWord } from '../../util/words/own-command.ts';
import { hasBrowser } from '../browser.ts';
import { DEFAULT_ENV_FILE } from '../clients/entry.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { isVersionedPath, ownLaunch } from '../installation.ts';
import { openOneCluster, runView } from '../view.ts';
import { configureClients } from './configure-clients.ts';
import { Cancelled, confirmOrDecline, type Dialog, terminalDialog } from './dialog.ts';
import { showFirstLook } from './first-look.ts';
import { offerMessages, wantsDailyReport } from './offer-messages.ts';
import { findOtherEntries, type OtherEntry } from './other-entries.ts';
import { type ConfiguredClient, renewClients } from './renew-clients.ts';
import { formatTestCommand, type Machine, reportJob, scheduleSteps, thisMachine } from './schedule.ts';
import { loadSavedFile, type SavedSetup, setUpConnections } from './set-up-connections.ts';
import { CLUSTER } from './setup-targets.ts';
import { markFinished } from './unfinished.ts';

const DASHBOARD_QUESTION = 'Open the dashboard in your browser? It runs the full check, which wakes sleeping disks.';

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
    ui.outro('Stopped. Nothing more was written. To go on, run setup again.');
    return EXIT.failed;
  }
}

export async function runWizard(ui: Dialog, suggestedFile: string): Promise<ExitCode> {
  ui.intro('mcp-proxmox setup: you see every change before it is written, and nothing on the cluster is changed');
  const setup = await setUpConnections(ui, suggestedFile);
  if (setup === undefined) {
    ui.outro('Nothing was written.');
    return EXIT.ok;
  }
  const { file, target } = setup;
  const clients = await renewClients(ui, file);
  const newClientSteps = await configureClients(ui, file, { isPreselected: setup.isFirstSetup && clients.length === 0 });
  const otherEntries = await findOtherEntries(file);
  for (const { description } of otherEntries.filter(({ isBroken }) => !isBroken)) ui.info(description);
  showAdvice(ui, setup);
  await markFinished(ui, file);
  const { isValid, problems } = await loadSavedFile(file);
  const steps = [...listRemainingSteps(setup, clients, otherEntries, newClientSteps), ...problems];
  const path = resolvePath(file, process.cwd());
  const machine = thisMachine(path);
  if (machine === undefined)
    ui.info('The image has no scheduler. For a daily report, schedule it on the host: see docs/report.md.');
  else {
    if (await offerDailyReport(ui, machine)) steps.push('Schedule the daily report, as shown above.');
    ui.show('For a report now, run this and open report.html:', [commandFor('report --out report.html', file)]);
  }
  if (steps.length > 0) ui.show('Left to do:', steps);

  const settings = isValid && setup.works ? await openAsView(ui, path) : undefined;
  if (settings !== undefined && target === CLUSTER) await showFirstLook(ui, settings);
  const wantsDashboard =
    settings !== undefined && hasBrowser() && (await confirmOrDecline(ui, DASHBOARD_QUESTION, setup.isFirstSetup));
  const hasClient = clients.length > 0 || newClientSteps !== undefined;
  const question = target === CLUSTER ? 'how is my cluster doing?' : 'how are my backups doing?';
  ui.outro(hasClient ? `Then ask your assistant: ${question}` : 'Setup has finished.');
  return wantsDashboard ? runView({ settings: path, port: '0', open: true }) : EXIT.ok;
}

/**
 * Opens a valid settings file as `view` does, so that the first look leaves out the same accepted findings. That reads the
 * shell's variables too. Returns undefined if one of them is unusable.
 */
async function openAsView(ui: Dialog, path: string): Promise<Settings | undefined> {
  try {
    return (await openOneCluster({ settings: path }, ui.warn)).settings;
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    ui.warn(`Your settings file is fine, but commands won't start with this shell's variables. ${thrown.message}`);
    return undefined;
  }
}

function showAdvice(ui: Dialog, { file, target, change, isFirstSetup }: SavedSetup): void {
  if (isFirstSetup && target === CLUSTER)
    ui.info(
      'Health checks can wake sleeping disks: they read SMART values and list what is on storages, and the overview lists storages too. ' +
        `To switch that off, add PROXMOX_HEALTH_SKIP=smart,storage-content to ${file}. ` +
        'The daily report and the dashboard still list your backups, so schedule the report just after your backup job.',
    );
  if (isVersionedPath(ownLaunch().command))
    ui.warn(
      'The path of Node.js contains its version. After an upgrade, run setup again, or clients and the daily report will stop working.',
    );
  if (change !== 'new') ui.info(`If you have scheduled the daily report, check the paths in its command. ${adviseOnPaths()}`);
  if (change === 'updated') ui.info('A running client or service uses the new settings only after a restart.');
  const commands = [commandFor('view', file), commandFor('check', file)];
  ui.show('To see the cluster in your browser, or to test the connection and the token:', commands);
}

/** Names the two paths apart. Side by side they look like a whole command, and pasting that would drop the user's arguments. */
function adviseOnPaths(): string {
  const { command, args } = ownLaunch();
  return `Change only the paths, and keep every argument: Node.js is at ${command} and mcp-proxmox is at ${args[0]}`;
}

/** Builds a command that uses this settings file. Commands find the usual file by themselves. */
function commandFor(command: string, file: string): string {
  const flag = file === DEFAULT_ENV_FILE ? '' : ` --settings ${ownWord(resolvePath(file, process.cwd()))}`;
  return ownCommand(`${command}${flag}`);
}

function listRemainingSteps(
  setup: SavedSetup,
  clients: readonly ConfiguredClient[],
  otherEntries: readonly OtherEntry[],
  newClientSteps: readonly string[] = [],
): readonly string[] {
  const steps = [...(setup.stepsLeft ?? [])];
  if (setup.needsTest) steps.push(`Not every connection is known to work. Test them with: ${commandFor('check', setup.file)}`);
  for (const { title, file, paths } of clients) {
    if (paths === 'unfixed') steps.push(`${title}: check its entry in ${file}. ${adviseOnPaths()}`);
    else if (paths === 'renewed' || setup.change !== 'none' || setup.isFirstSetup)
      steps.push(`${title}: quit it and start it again.`);
  }
  steps.push(...otherEntries.filter(({ isBroken }) => isBroken).map(({ description }) => description));
  if (clients.length + newClientSteps.length === 0) {
    const state = otherEntries.length === 0 ? 'No client is configured yet' : `No client uses ${setup.file} yet`;
    steps.push(`${state}. Add one with: ${commandFor('client-config CLIENT --write', setup.file)}`);
  }
  return [...new Set(steps), ...newClientSteps];
}

/**
 * Offers the daily report, and shows how to schedule it. Returns whether that is known to be left to do: a user whose address
 * was saved earlier has probably done it.
 */
async function offerDailyReport(ui: Dialog, machine: Machine): Promise<boolean> {
  const job = reportJob(machine);
  const isNew = !existsSync(job.addressFile);
  if (!(await wantsDailyReport(ui, job))) {
    ui.info('For a daily report later, run setup again. For mail or Gotify, see docs/report.md.');
    return false;
  }
  const isTested = await offerMessages(ui, job);
  for (const { title, lines } of scheduleSteps(machine, job)) ui.show(title, lines);
  if (!isTested) ui.show('To send a test message (for mail or Gotify, see docs/report.md):', [formatTestCommand(machine, job)]);
  return isNew;
}
