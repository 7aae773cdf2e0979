/** The steps from a settings file to a daily message on a phone, ready to paste. Nothing here changes the machine. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { posix, win32 } from 'node:path';
import { shellWord } from '../../util/words/shell-word.ts';
import { escapeHtml } from '../../view/tree.ts';
import { isImage, type Launch, linksOnPath, ownLaunch, thisInstallation } from '../installation.ts';
import type { Dialog } from './dialog.ts';

/** A scheduler has neither the user's PATH nor their current folder, so all paths are full ones. */
interface Machine {
  readonly platform: string;
  readonly home: string;
  readonly launch: Launch;
  readonly settingsFile: string;
  /** Undefined if it isn't installed. */
  readonly curl: string | undefined;
  exists(file: string): boolean;
}

interface Step {
  readonly title: string;
  readonly lines: readonly string[];
}

/** For `curl -K`. Anyone who knows a topic's address can read it, so the address stays out of the command line. */
const ADDRESS_FILE = 'mcp-proxmox.curl';
const TEST = '2. Send a test message:';
const HOUR = 6;

/** @param settingsFile its full path */
export function showSchedule(ui: Dialog, settingsFile: string): void {
  const installation = thisInstallation();
  // The image has no scheduler, and its paths mean nothing outside it.
  if (isImage(installation)) return;
  const { platform, home } = installation;
  const [curl] = linksOnPath(platform === 'win32' ? 'curl.exe' : 'curl', process.env['PATH'] ?? '');
  const machine = { platform, home, launch: ownLaunch(), settingsFile, curl, exists: existsSync };
  ui.info(
    'If you want a message on your phone when something changes, take these steps. For mail or Gotify, see docs/report.md.',
  );
  for (const { title, lines } of scheduleSteps(machine, `proxmox-${randomBytes(8).toString('hex')}`)) ui.show(title, lines);
}

/** @param topic a name that nobody can guess */
export function scheduleSteps(machine: Machine, topic: string): readonly Step[] {
  const { platform, home, launch, settingsFile, curl } = machine;
  const isWindows = platform === 'win32';
  const path = isWindows ? win32 : posix;
  const { dir: folder, name } = path.parse(settingsFile);
  const addressFile = path.join(folder, ADDRESS_FILE);
  const page = path.join(home, `${name}.html`);
  const send = isWindows ? windowsSend(curl) : curlCommand(shellWord(curl ?? 'curl'), shellWord(addressFile));
  const files = ['--settings', settingsFile, '--out', page, '--previous', page];
  const args = [...launch.args, 'report', ...files, '--remind', '7d', '--heartbeat', '7d', '--send', send];
  const job = { command: launch.command, args };
  const address = `url = https://ntfy.sh/${topic}`;
  const saving = isWindows
    ? `Set-Content -LiteralPath ${powerShellWord(addressFile)} -Value ${powerShellWord(address)}`
    : `(umask 077; echo ${shellWord(address)} > ${shellWord(addressFile)})`;
  const subscribe = `1. Subscribe to the topic ${topic} in the ntfy app. Messages pass through ntfy.sh, unless you give your own server.`;
  const first = machine.exists(addressFile)
    ? { title: `1. Messages go to the address in ${addressFile}.`, lines: [] }
    : { title: `${subscribe} Save the address${isWindows ? ', in PowerShell' : ''}:`, lines: [saving] };
  if (isWindows) return [first, ...taskSteps(job, folder, name)];
  const test = {
    title: curl === undefined ? '2. Install curl, and send a test message:' : TEST,
    lines: [`${shellLine(job)} --test`],
  };
  return [first, test, ...(platform === 'darwin' ? launchdSteps(job, home, name) : [cronStep(job)])];
}

/** Without `-f`, curl reports success even if the server refuses the message. */
function curlCommand(curl: string, addressFile: string): string {
  return `${curl} -fsS -K ${addressFile} --data-binary @-`;
}

/** PowerShell 5 and 7 pass on quotation marks inside an argument differently. So this has none, and runs in the file's folder. */
function windowsSend(curl: string | undefined): string {
  return curlCommand(curl !== undefined && /^[\w:\\.]+$/.test(curl) ? curl : 'curl.exe', ADDRESS_FILE);
}

function shellLine({ command, args }: Launch): string {
  return [command, ...args].map(shellWord).join(' ');
}

function cronStep(job: Launch): Step {
  // Cron ends the command at a plain `%`, even between quotation marks.
  const line = `0 ${HOUR} * * * ${shellLine(job).replaceAll('%', '\\%')}`;
  return { title: `3. Run crontab -e, and add this line. The machine must be on at ${HOUR}:00:`, lines: [line] };
}

function launchdSteps({ command, args }: Launch, home: string, name: string): readonly Step[] {
  const label = `local.${name}.report`;
  const file = posix.join(home, 'Library/LaunchAgents', `${label}.plist`);
  const text = (value: string): string => `<string>${escapeHtml(value)}</string>`;
  const plist = [
    '<plist version="1.0"><dict>',
    `<key>Label</key>${text(label)}`,
    `<key>ProgramArguments</key><array>${[command, ...args].map(text).join('')}</array>`,
    `<key>StartCalendarInterval</key><dict><key>Hour</key><integer>${HOUR}</integer><key>Minute</key><integer>0</integer></dict>`,
    `<key>StandardErrorPath</key>${text(posix.join(home, 'Library/Logs', `${name}.log`))}`,
    '</dict></plist>',
  ];
  return [
    { title: `3. For a report at ${HOUR}:00, or when the Mac next wakes, save this as ${file}:`, lines: plist },
    { title: 'Then load it:', lines: [`launchctl bootstrap gui/$(id -u) ${shellWord(file)}`] },
  ];
}

function taskSteps({ command, args }: Launch, folder: string, name: string): readonly Step[] {
  const test = [
    `Set-Location -LiteralPath ${powerShellWord(folder)}`,
    `& ${[command, ...args].map(powerShellWord).join(' ')} --test`,
  ];
  // No shell reads these arguments, so only a space needs quoting.
  const line = args.map((word) => (word.includes(' ') ? `"${word}"` : word)).join(' ');
  const task = [
    `$action = New-ScheduledTaskAction -Execute ${powerShellWord(command)} -WorkingDirectory ${powerShellWord(folder)} -Argument ${powerShellWord(line)}`,
    `$trigger = New-ScheduledTaskTrigger -Daily -At ${HOUR}:00`,
    '$settings = New-ScheduledTaskSettingsSet -StartWhenAvailable -AllowStartIfOnBatteries -DontStopIfGoingOnBatteries',
    `Register-ScheduledTask -TaskName ${powerShellWord(`${name} report`)} -Action $action -Trigger $trigger -Settings $settings -Force`,
  ];
  return [
    { title: '2. Send a test message, in PowerShell:', lines: test },
    { title: `3. Add it to the Task Scheduler. It runs at ${HOUR}:00, while you are logged on:`, lines: task },
  ];
}

/** Between single quotes PowerShell expands nothing. It takes curly ones for quotes too. */
function powerShellWord(word: string): string {
  return /^(?:--)?[a-z]+$/.test(word) ? word : `'${word.replace(/['‘’‚‛]/g, '$&$&')}'`;
}
