import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { unescapeHtml } from '../../view/tree.ts';
import { scheduleSteps } from './schedule.ts';

const SHOW_ARGUMENTS = ['-e', 'console.log(JSON.stringify(process.argv.slice(1)))', '--'];

function stepsOn(platform: string, home: string, more = {}) {
  const launch = { command: process.execPath, args: SHOW_ARGUMENTS };
  const machine = { platform, home, launch, settingsFile: `${home}/lab.env`, curl: '/usr/bin/curl', exists: () => false };
  return scheduleSteps({ ...machine, ...more }, 'topic-1').map(({ lines }) => lines);
}

const flagsIn = (home: string) => [
  'report',
  ...['--settings', `${home}/lab.env`, '--out', `${home}/lab.html`, '--previous', `${home}/lab.html`],
  ...['--remind', '7d', '--heartbeat', '7d', '--send'],
];

test.skipIf(process.platform === 'win32')("cron's steps work as printed, whatever is in a path", () => {
  const home = join(mkdtempSync(join(tmpdir(), 'schedule-')), `Jo's "100%" $HOME & co`);
  mkdirSync(home);
  const shell = (line: string) => execFileSync('/bin/sh', ['-c', line], { encoding: 'utf8' });
  const [[save], [tryOut], [entry]] = stepsOn('linux', home);
  shell(save);
  const address = join(home, 'mcp-proxmox.curl');
  expect([readFileSync(address, 'utf8'), statSync(address).mode & 0o777]).toEqual(['url = https://ntfy.sh/topic-1\n', 0o600]);
  // As cron reads a line: the command ends at the first % that has no backslash.
  const [command] = entry.replace(/^0 6 \* \* \* /, '').split(/(?<!\\)%/);
  const given = JSON.parse(shell(command.replaceAll('\\%', '%')));
  expect(given.slice(0, -1)).toEqual(flagsIn(home));
  const curlWords = shell(`printf '%s\\n' ${given.at(-1)}`)
    .trimEnd()
    .split('\n');
  expect(curlWords).toEqual(['/usr/bin/curl', '-fsS', '-K', address, '--data-binary', '@-']);
  expect(JSON.parse(shell(tryOut))).toEqual([...given, '--test']);
});

test('an address that is saved already is left alone', () => {
  expect(stepsOn('linux', '/home/jo', { exists: () => true })[0]).toEqual([]);
});

test('launchd gets each argument whole, as XML', () => {
  const home = '/Users/A & <B>';
  const [, , plist, load] = stepsOn('darwin', home);
  const strings = [...plist[2].matchAll(/<string>([^<]*)<\/string>/g)].map(([, text]) => unescapeHtml(text));
  const send = `/usr/bin/curl -fsS -K '${home}/mcp-proxmox.curl' --data-binary @-`;
  expect(strings).toEqual([process.execPath, ...SHOW_ARGUMENTS, ...flagsIn(home), send]);
  expect(load).toEqual([`launchctl bootstrap gui/$(id -u) '${home}/Library/LaunchAgents/local.lab.report.plist'`]);
});

test("the Task Scheduler's arguments are quoted for Windows, and then for PowerShell", () => {
  const [, , [action]] = stepsOn('win32', "C:\\Users\\Jo O'Neil$1", {
    launch: { command: 'C:\\Program Files\\nodejs\\node.exe', args: ['C:\\my clone\\mcp-proxmox.mjs'] },
    settingsFile: "C:\\Users\\Jo O'Neil$1\\lab.env",
    curl: 'C:\\Program Files\\Git\\curl.exe',
  });
  const home = "C:\\Users\\Jo O''Neil$1";
  expect(action).toBe(
    `$action = New-ScheduledTaskAction -Execute 'C:\\Program Files\\nodejs\\node.exe' -WorkingDirectory '${home}' -Argument '` +
      `"C:\\my clone\\mcp-proxmox.mjs" report --settings "${home}\\lab.env" --out "${home}\\lab.html" --previous "${home}\\lab.html" ` +
      `--remind 7d --heartbeat 7d --send "curl.exe -fsS -K mcp-proxmox.curl --data-binary @-"'`,
  );
});
