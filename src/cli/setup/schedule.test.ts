import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { unescapeHtml } from '../../view/tree.ts';
import { formatTestCommand, reportJob, scheduleSteps } from './schedule.ts';

const SHOW_ARGUMENTS = ['-e', 'console.log(JSON.stringify(process.argv.slice(1)))', '--'];

function stepsOn(platform: string, home: string, more = {}) {
  const launch = { command: process.execPath, args: SHOW_ARGUMENTS };
  const machine = { platform, home, launch, settingsFile: `${home}/lab.env`, curl: '/usr/bin/curl', ...more };
  const job = reportJob(machine);
  return [...scheduleSteps(machine, job).map(({ lines }) => lines), [formatTestCommand(machine, job)]];
}

const flagsIn = (home: string) => [
  'report',
  ...['--settings', `${home}/lab.env`, '--out', `${home}/lab.html`, '--previous', `${home}/lab.html`],
  ...['--remind', '7d', '--heartbeat', '7d', '--brief', '--send'],
];

const env = { MCP_PROXMOX_TITLE: 'lab: Critical alarm', MCP_PROXMOX_PRIORITY: '5' };
const shell = (line: string) => execFileSync('/bin/sh', ['-c', line], { encoding: 'utf8', env });

test.skipIf(process.platform === 'win32')("cron's entry works as printed, whatever is in a path", () => {
  const home = `/home/Jo's "100%" $HOME & co`;
  const [[entry], [testing]] = stepsOn('linux', home);
  // As cron reads a line: the command ends at the first % that has no backslash.
  const [command] = entry.replace(/^0 6 \* \* \* /, '').split(/(?<!\\)%/);
  const given = JSON.parse(shell(command.replaceAll('\\%', '%')));
  expect(given.slice(0, -1)).toEqual(flagsIn(home));
  expect(JSON.parse(shell(testing))).toEqual([...given, '--test']);
  const curlWords = shell(`printf '%s\\n' ${given.at(-1)}`)
    .trimEnd()
    .split('\n');
  const headers = ['-H', 'Title: lab: Critical alarm', '-H', 'Priority: 5'];
  expect(curlWords).toEqual(['/usr/bin/curl', '-fsS', '-K', `${home}/mcp-proxmox.curl`, ...headers, '--data-binary', '@-']);
});

test.skipIf(process.platform === 'win32')('a command with too many bytes for cron goes into a script', () => {
  const home = join(mkdtempSync(join(tmpdir(), 'schedule-')), '家'.repeat(70));
  mkdirSync(home);
  const [[script], [entry]] = stepsOn('linux', home);
  writeFileSync(join(home, 'lab-report.sh'), script);
  expect(Buffer.byteLength(entry)).toBeLessThan(998);
  expect(JSON.parse(shell(entry.replace('0 6 * * * ', ''))).slice(0, -1)).toEqual(flagsIn(home));
});

test('launchd gets each argument whole, as XML', () => {
  const home = '/Users/A & <B>';
  const [plist, load] = stepsOn('darwin', home);
  const strings = [...plist[2].matchAll(/<string>([^<]*)<\/string>/g)].map(([, text]) => unescapeHtml(text));
  const send = `/usr/bin/curl -fsS -K '${home}/mcp-proxmox.curl' -H "Title: $MCP_PROXMOX_TITLE" -H "Priority: $MCP_PROXMOX_PRIORITY" --data-binary @-`;
  expect(strings).toEqual([process.execPath, ...SHOW_ARGUMENTS, ...flagsIn(home), send]);
  expect(load).toEqual([
    'launchctl bootout gui/$(id -u)/local.lab.report 2>/dev/null',
    `launchctl bootstrap gui/$(id -u) '${home}/Library/LaunchAgents/local.lab.report.plist'`,
  ]);
});

test("the Task Scheduler's arguments are quoted for Windows, and then for PowerShell", () => {
  const [[action], , [testing]] = stepsOn('win32', "C:\\Users\\Jo O'Neil$1", {
    launch: { command: 'C:\\Program Files\\nodejs\\node.exe', args: ['C:\\my clone\\mcp-proxmox.mjs'] },
    settingsFile: "C:\\Users\\Jo O'Neil$1\\lab.env",
    curl: 'C:\\Program Files\\Git\\curl.exe',
  });
  const home = "C:\\Users\\Jo O''Neil$1";
  expect(action).toBe(
    `$action = New-ScheduledTaskAction -Execute 'C:\\Program Files\\nodejs\\node.exe' -WorkingDirectory '${home}' -Argument '` +
      `"C:\\my clone\\mcp-proxmox.mjs" report --settings "${home}\\lab.env" --out "${home}\\lab.html" --previous "${home}\\lab.html" ` +
      `--remind 7d --heartbeat 7d --brief --send "curl.exe -fsS -K mcp-proxmox.curl ` +
      `-H \\"Title: %MCP_PROXMOX_TITLE%\\" -H \\"Priority: %MCP_PROXMOX_PRIORITY%\\" --data-binary @-"'`,
  );
  expect(testing.split(' -ArgumentList ')[1]).toBe(action.split(' -Argument ')[1].replace(/'$/, " --test'"));
});

test('a curly apostrophe is doubled for PowerShell too', () => {
  const [[action]] = stepsOn('win32', 'C:\\O’Neil');
  expect(action).toContain("-WorkingDirectory 'C:\\O’’Neil'");
});

test.each([
  ['darwin', '/Users/jo', "launchctl kickstart gui/$(id -u)/'local.Jo'\\''s lab.report'"],
  ['win32', 'C:\\Users\\jo', "Start-ScheduledTask -TaskName 'Jo''s lab report'"],
])('on %s, the last step runs the job once from the scheduler', (platform, home, command) => {
  const steps = stepsOn(platform, home, { settingsFile: `${home}/Jo's lab.env` });
  // The test message comes after the scheduler's steps.
  expect(steps.at(-2)).toEqual([command]);
});

test("cron's step says what to do without cron", () => {
  const launch = { command: 'node', args: [] };
  const machine = { platform: 'linux', home: '/home/jo', launch, settingsFile: '/home/jo/lab.env', curl: undefined };
  expect(scheduleSteps(machine, reportJob(machine))[0]?.title).toContain('docs/service.md');
});

test.each([
  ['linux', '0 6'],
  ['darwin', 'Hour'],
  ['win32', '-At'],
])("on %s, the step names the entry's part that sets the hour", (platform, part) => {
  const launch = { command: 'node', args: [] };
  const machine = { platform, home: '/home/jo', launch, settingsFile: '/home/jo/lab.env', curl: undefined };
  const [{ title, lines }] = scheduleSteps(machine, reportJob(machine));
  expect([title, lines.join()].map((text) => text.includes(part))).toEqual([true, true]);
});
