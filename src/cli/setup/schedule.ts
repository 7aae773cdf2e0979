/** The daily report's command, and its entry for each scheduler, ready to paste. Nothing here changes the machine. */

import { posix, win32 } from 'node:path';
import { shellWord } from '../../util/words/shell-word.ts';
import { escapeHtml } from '../../view/tree.ts';
import { findOnPath, isOwnDockerImage, type Launch, ownLaunch, thisInstallation } from '../installation.ts';

/**
 * The machine that will run the report. A scheduler has neither the user's PATH nor their current folder, so all paths are
 * full ones.
 */
export interface Machine {
  readonly platform: string;
  readonly home: string;
  readonly launch: Launch;
  readonly settingsFile: string;
  /** The path of curl; undefined if it isn't installed. */
  readonly curl: string | undefined;
}

export interface ReportJob extends Launch {
  /** The settings file's name and folder. */
  readonly name: string;
  readonly folder: string;
  readonly addressFile: string;
  readonly hasCurl: boolean;
}

/** An instruction to the user, and the text to paste. */
interface Step {
  readonly title: string;
  readonly lines: readonly string[];
}

/**
 * The file from which `curl -K` reads the address of the ntfy topic that gets the messages. Anyone who knows that address
 * can read them, so it stays out of the command line.
 */
const ADDRESS_FILE = 'mcp-proxmox.curl';
export const REPORT_HOUR = 6;
/** Cron refuses a longer command, or cuts it short. */
const MAX_CRON_COMMAND_BYTES = 998;
const RUN_ONCE_ADVICE =
  'Then test the job by running it once. Its first run sends a message within minutes, and later runs send only news';

/**
 * Describes this machine. Returns undefined in the Docker image, which has no scheduler, and whose paths mean nothing
 * outside it.
 */
export function thisMachine(settingsFile: string): Machine | undefined {
  const installation = thisInstallation();
  if (isOwnDockerImage(installation)) return undefined;
  const { platform, home } = installation;
  const [curl] = findOnPath(platform === 'win32' ? 'curl.exe' : 'curl', process.env['PATH'] ?? '');
  return { platform, home, launch: ownLaunch(), settingsFile, curl };
}

export function reportJob({ platform, home, launch, settingsFile, curl }: Machine): ReportJob {
  const isWindows = platform === 'win32';
  const path = isWindows ? win32 : posix;
  const { dir: folder, name } = path.parse(settingsFile);
  const addressFile = path.join(folder, ADDRESS_FILE);
  const page = path.join(home, `${name}.html`);
  const send = isWindows ? windowsSendCommand(curl) : posixSendCommand(curl, addressFile);
  const files = ['--settings', settingsFile, '--out', page, '--previous', page];
  const args = [...launch.args, 'report', ...files, '--remind', '7d', '--heartbeat', '7d', '--brief', '--send', send];
  return { command: launch.command, args, name, folder, addressFile, hasCurl: curl !== undefined };
}

export function scheduleSteps({ platform, home }: Machine, job: ReportJob): readonly Step[] {
  if (platform === 'win32') return windowsTaskSteps(job);
  return platform === 'darwin' ? launchdSteps(job, home) : cronSteps(job);
}

/**
 * Returns the command that sends a test message. PowerShell 5 and 7 pass on quotation marks differently, except through
 * Start-Process.
 */
export function formatTestCommand({ platform }: Machine, { command, args, folder }: ReportJob): string {
  const testArgs = [...args, '--test'];
  if (platform !== 'win32') return shellLine(command, testArgs);
  return `Start-Process ${quoteForPowerShell(command)} -NoNewWindow -Wait -WorkingDirectory ${quoteForPowerShell(folder)} -ArgumentList ${windowsArguments(testArgs)}`;
}

function shellLine(command: string, args: readonly string[]): string {
  return [command, ...args].map(shellWord).join(' ');
}

/**
 * Builds the command for `report --send`, which posts its standard input. Without `-f`, curl reports success even if the
 * server refuses the message.
 */
function curlCommand(curl: string, addressFile: string, formatVariable: (name: string) => string): string {
  const headers = `-H "Title: ${formatVariable('MCP_PROXMOX_TITLE')}" -H "Priority: ${formatVariable('MCP_PROXMOX_PRIORITY')}"`;
  return `${curl} -fsS -K ${addressFile} ${headers} --data-binary @-`;
}

function posixSendCommand(curl: string | undefined, addressFile: string): string {
  return curlCommand(shellWord(curl ?? 'curl'), shellWord(addressFile), (name) => `$${name}`);
}

/**
 * Names the address file without its path, because cmd.exe expands a `%` even between quotation marks. The job runs in that
 * file's folder.
 */
function windowsSendCommand(curl: string | undefined): string {
  const program = curl !== undefined && /^[\w:\\.]+$/.test(curl) ? curl : 'curl.exe';
  return curlCommand(program, ADDRESS_FILE, (name) => `%${name}%`);
}

function cronSteps({ command, args, folder, name }: ReportJob): readonly Step[] {
  const line = shellLine(command, args);
  if (Buffer.byteLength(escapedForCron(line)) <= MAX_CRON_COMMAND_BYTES) return [cronStep(line)];
  const script = posix.join(folder, `${name}-report.sh`);
  const saveStep = { title: `The report's command is too long for cron, so save it as ${script}:`, lines: [line] };
  return [saveStep, cronStep(`/bin/sh ${shellWord(script)}`)];
}

function cronStep(line: string): Step {
  return {
    title: `For a daily report, run crontab -e, and add this line or replace your old one (without cron, use a user timer: see docs/service.md). The machine must be on at ${REPORT_HOUR}:00. For another time, change "0 ${REPORT_HOUR}", the minute and the hour:`,
    lines: [`0 ${REPORT_HOUR} * * * ${escapedForCron(line)}`],
  };
}

/** Cron ends the command at a plain `%`, even between quotation marks. */
function escapedForCron(line: string): string {
  return line.replaceAll('%', '\\%');
}

function launchdSteps({ command, args, name }: ReportJob, home: string): readonly Step[] {
  const label = `local.${name}.report`;
  const file = posix.join(home, 'Library/LaunchAgents', `${label}.plist`);
  const log = posix.join(home, 'Library/Logs', `${name}.log`);
  const plistString = (value: string): string => `<string>${escapeHtml(value)}</string>`;
  const plist = [
    '<plist version="1.0"><dict>',
    `<key>Label</key>${plistString(label)}`,
    `<key>ProgramArguments</key><array>${[command, ...args].map(plistString).join('')}</array>`,
    `<key>StartCalendarInterval</key><dict><key>Hour</key><integer>${REPORT_HOUR}</integer><key>Minute</key><integer>0</integer></dict>`,
    `<key>StandardErrorPath</key>${plistString(log)}`,
    '</dict></plist>',
  ];
  const service = `gui/$(id -u)/${shellWord(label)}`;
  // launchd refuses to load a job over its earlier version.
  const unload = `launchctl bootout ${service} 2>/dev/null`;
  // macOS lets Terminal reach the local network and the Documents folder, but may deny both to a job.
  const runOnce = `${RUN_ONCE_ADVICE}. macOS may deny the job what it allows Terminal; errors go to ${log}:`;
  const save = `For a report at ${REPORT_HOUR}:00, or when the Mac next wakes, save this as ${file}. For another time, change Hour:`;
  return [
    { title: save, lines: plist },
    { title: 'Then load it:', lines: [unload, `launchctl bootstrap gui/$(id -u) ${shellWord(file)}`] },
    { title: runOnce, lines: [`launchctl kickstart ${service}`] },
  ];
}

function windowsTaskSteps({ command, args, folder, name }: ReportJob): readonly Step[] {
  const taskName = quoteForPowerShell(`${name} report`);
  const task = [
    `$action = New-ScheduledTaskAction -Execute ${quoteForPowerShell(command)} -WorkingDirectory ${quoteForPowerShell(folder)} -Argument ${windowsArguments(args)}`,
    `$trigger = New-ScheduledTaskTrigger -Daily -At ${REPORT_HOUR}:00`,
    '$settings = New-ScheduledTaskSettingsSet -StartWhenAvailable -AllowStartIfOnBatteries -DontStopIfGoingOnBatteries',
    `Register-ScheduledTask -TaskName ${taskName} -Action $action -Trigger $trigger -Settings $settings -Force`,
  ];
  const paste = `For a report at ${REPORT_HOUR}:00, while you are logged on, paste this into PowerShell. For another time, change -At:`;
  return [
    { title: paste, lines: task },
    { title: `${RUN_ONCE_ADVICE}:`, lines: [`Start-ScheduledTask -TaskName ${taskName}`] },
  ];
}

/** Joins arguments into one PowerShell string. No shell reads its contents, so only an argument with a space needs quoting. */
function windowsArguments(args: readonly string[]): string {
  const words = args.map((word) => (word.includes(' ') ? `"${word.replaceAll('"', '\\"')}"` : word));
  return quoteForPowerShell(words.join(' '));
}

/**
 * Puts a word in single quotes, in which PowerShell expands nothing. Quotes inside are doubled, including curly ones, which
 * it treats alike.
 */
function quoteForPowerShell(word: string): string {
  return `'${word.replace(/['‘’‚‛]/g, '$&$&')}'`;
}
