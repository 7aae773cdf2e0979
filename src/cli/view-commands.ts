import { type Command, Option } from 'commander';
import { expandTilde } from '../config/read-file.ts';
import type { ExitCode } from './exit-codes.ts';
import type { ReportFlags } from './report/flags.ts';
import type { ViewFlags } from './view.ts';

export function withClusterOptions(command: Command, clusterHelp = 'the cluster to show, if several are configured'): Command {
  return command
    .option('--demo', 'use the demo cluster; needs no settings')
    .option('--fault <name>', 'with --demo: simulate an outage; --fault list shows the choices')
    .option('--settings <path>', 'read the settings from this file')
    .option('--config <path>', 'JSON file with one or more clusters')
    .option('--cluster <name>', clusterHelp);
}

/**
 * Removes possible secrets from an error message. Commander's errors quote what was typed, and the command of `--send` may
 * hold a key. If its quotation marks are missing, any later word can be a part of it.
 */
export function withoutSendCommand(error: string, argv: readonly string[]): string {
  const sendIndex = argv.findIndex((word) => /^--send\b/.test(word));
  const isBareFlag = (word: string): boolean => /^--[a-z-]+$/.test(word);
  const sensitiveWords = sendIndex < 0 ? [] : argv.slice(sendIndex).filter((word) => !isBareFlag(word));
  const quotesSensitiveWord = sensitiveWords.some((word) => error.includes(`'${word}'`));
  // The flag may be misspelt, as in `--sned=...`, so the value of an unknown option is dropped too.
  if (!quotesSensitiveWord) return error.replace(/(unknown option '--[\w-]+)=.*'/s, "$1'");
  return "error: an argument from --send on is wrong; it isn't shown, because it may hold a key. Put the whole command in quotation marks\n";
}

/** Adds the `view` and `report` commands. Their code is only loaded when they run. */
export function addViewCommands(program: Command, setExitCode: (code: ExitCode) => void): void {
  withClusterOptions(program.command('view'))
    .summary('Show the cluster in a browser.')
    .description('Show the cluster or backup server in a browser on this machine.')
    .option('--port <number>', 'port on 127.0.0.1; 0 picks a free port', '0')
    .option('--no-open', 'print the URL without opening a browser')
    .action(async (flags: ViewFlags) => {
      const { runView } = await import('./view.ts');
      setExitCode(await runView(flags));
    });

  withClusterOptions(program.command('report'), 'report on this cluster only; by default, on each')
    .summary('Write a report and say what changed, by mail or on a phone.')
    .description('Write the state of the cluster or backup server as one HTML page, for cron and mail.')
    .option('--out <file>', 'write the page to this file, and a summary to standard output', expandTilde)
    .option('--previous <file>', 'compare with an earlier report: what is new, worse or resolved', expandTilde)
    .option('--if-changed', 'with --previous: print nothing and exit with 0 unless something has changed')
    .option('--remind <age>', 'with --previous: announce critical findings again if they stay open this long, e.g. 7d')
    .option('--send <command>', 'give the news to this command on standard input; if it fails, it is tried again')
    .option('--brief', 'keep each message under 4,000 bytes, for a phone')
    .option('--test', 'with --send: send a test message, and change nothing')
    .option('--heartbeat <age>', 'with --previous: send a heartbeat after this long without a message, e.g. 7d')
    .option('--json', 'print the summary and its changes as JSON')
    .addOption(
      new Option('--fail-on <what>', 'what gives exit code 4; by default critical, if a summary is printed').choices([
        'critical',
        'warning',
        'new',
        'never',
      ]),
    )
    .option('--deep', 'allow 30 minutes instead of 5, for a very large or slow cluster')
    .addHelpText(
      'after',
      '\nWith several clusters, the first uses the files of --out and --previous, and the others add their names, as in report.lab.html.\n' +
        '\nThe command of --send gets a title in MCP_PROXMOX_TITLE, and a priority from 2 to 5 in MCP_PROXMOX_PRIORITY.\n' +
        '\nExit codes: 0 written; 4 written, with a critical finding or what --fail-on names; 1 failed, or not delivered; 2 invalid settings; 3 no answer. With several clusters: 2 if any gave 2, else 1, else 3, else 4.',
    )
    .action(async (flags: ReportFlags) => {
      const { runReport } = await import('./report/report.ts');
      setExitCode(await runReport(flags));
    });
}
