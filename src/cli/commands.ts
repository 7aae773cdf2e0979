import { Command, CommanderError, Help, Option } from 'commander';
import { ConfigErrors } from '../config/config-error.ts';
import { closest } from '../config/suggest.ts';
import { VERSION } from '../server/version.ts';
import { ownCommand } from '../util/words/own-command.ts';
import { addAcceptCommand } from './accept/command.ts';
import type { CheckFlags } from './check.ts';
import type { DemoFlags } from './demo.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import type { HttpTokenFlags } from './http-token.ts';
import { exitOnFailedOutput } from './print-output.ts';
import { UnusableFile } from './replace-file.ts';
import type { ServeFlags } from './serve.ts';
import { serveCommand, strayHttpFlag } from './serve-command.ts';
import { addShellCommands } from './shell-commands.ts';
import { addViewCommands, withoutSendCommand } from './view-commands.ts';

const DEMO_ROLES = ['auditor', 'noacl', 'scoped', 'full', 'backup-one', 'blind-one', 'logs'];

/** The commands that `--help` lists first. */
const HELP_ORDER = ['setup', 'demo', 'view', 'report', 'accept', 'check', 'call', 'tools', 'client-config', 'serve'];

/** Commands that ignore the settings. They still take --settings, so that an alias or a script can give it to every command. */
const COMMANDS_WITHOUT_SETTINGS = ['demo', 'http-token', 'unblock', 'completion'];

type SetExitCode = (code: ExitCode) => void;

/** Runs the command given in `argv`. A command's code is only loaded when it runs. */
export async function runCommand(argv: readonly string[]): Promise<ExitCode> {
  exitOnFailedOutput();
  let exitCode: ExitCode = EXIT.ok;
  const program = buildProgram(argv, (code) => {
    exitCode = code;
  });
  try {
    await program.parseAsync(withDefaultCommand(argv), { from: 'user' });
  } catch (thrown) {
    if (thrown instanceof UnusableFile || thrown instanceof ConfigErrors) {
      process.stderr.write(`mcp-proxmox: ${thrown.message}\n`);
      return thrown instanceof ConfigErrors ? EXIT.usage : EXIT.failed;
    }
    if (!(thrown instanceof CommanderError)) throw thrown;
    return thrown.exitCode === 0 ? EXIT.ok : EXIT.usage;
  }
  return exitCode;
}

function buildProgram(argv: readonly string[], setExitCode: SetExitCode): Command {
  const program = new Command('mcp-proxmox')
    .description('Read-only MCP server for Proxmox VE and Proxmox Backup Server.')
    .configureHelp({ visibleCommands: listCommandsForHelp, subcommandTerm: (command) => command.name() })
    .addHelpText(
      'after',
      `\nEach command has its own --help. Without a command, it serves an MCP client, as serve does.\nStart with: ${ownCommand('setup')}\nIs everything OK? ${ownCommand('call check_health')}`,
    )
    .version(VERSION)
    .configureOutput({ outputError: (error, write) => write(withoutSendCommand(error, argv)) })
    .showHelpAfterError('(--help shows the flags)')
    .exitOverride();

  addServeCommand(program, setExitCode);
  addCheckCommand(program, setExitCode);
  addDemoCommand(program, setExitCode);
  addHttpTokenCommand(program, setExitCode);
  addUnblockCommand(program, setExitCode);
  addViewCommands(program, setExitCode);
  addAcceptCommand(program, setExitCode);
  addShellCommands(program, setExitCode);
  for (const command of program.commands)
    if (COMMANDS_WITHOUT_SETTINGS.includes(command.name())) command.addOption(new Option('--settings <path>').hideHelp());
  program.on('command:*', ([word = '']: string[]) => program.error(describeUnknownCommand(word, program)));
  return program;
}

function addServeCommand(program: Command, setExitCode: SetExitCode): void {
  const serving = serveCommand().copyInheritedSettings(program);
  program.addCommand(serving);
  serving.action(async (flags: ServeFlags) => {
    const strayFlag = strayHttpFlag(serving);
    if (strayFlag !== undefined) serving.error(`mcp-proxmox: ${strayFlag} works only with --http`);
    const { serve } = await import('./serve.ts');
    setExitCode(await serve(flags));
  });
}

function addCheckCommand(program: Command, setExitCode: SetExitCode): void {
  program
    .command('check')
    .summary('Check the connection, the certificate and the token.')
    .description('Check the connection, the certificate and the token of each cluster and backup server. Changes nothing.')
    .option('--check-write-denied', 'fail if the token has any write privilege; also sends ten harmless write requests')
    .option('--optional', 'also show the commands that grant optional privileges')
    .option('--json', 'print the report as JSON')
    .option('--settings <path>', 'read the settings from this file (also: --env-file)')
    .addOption(new Option('--env-file <path>').hideHelp())
    .option('--config <path>', 'JSON file with one or more clusters')
    .option('--cluster <name>', 'only this configured cluster, and no backup server')
    .addOption(
      new Option('--demo [token]', 'check the demo cluster, with one of its tokens').choices(DEMO_ROLES).preset('auditor'),
    )
    .option('--fault <name>', 'with --demo: simulate an outage; --fault list shows the choices')
    .addHelpText(
      'after',
      '\nExit codes: 0 all good; 1 the token sees too little or can do too much, or a request or a backup server failed; 2 invalid settings; 3 no answer, or the token was refused.',
    )
    .action(async (flags: CheckFlags & { settings?: string }) => {
      const { runCheck } = await import('./check.ts');
      setExitCode(await runCheck({ ...flags, envFile: flags.settings ?? flags.envFile }));
    });
}

function addDemoCommand(program: Command, setExitCode: SetExitCode): void {
  program
    .command('demo')
    .summary('Show a few answers about a made-up cluster.')
    .description('Start the demo cluster, ask the real server a few questions about it, and show the answers.')
    .option('--full', 'show the whole answers')
    .option('--fault <name>', 'simulate an outage; --fault list shows the choices')
    .action(async (flags: DemoFlags) => {
      const { runDemo } = await import('./demo.ts');
      setExitCode(await runDemo(flags));
    });
}

function addHttpTokenCommand(program: Command, setExitCode: SetExitCode): void {
  program
    .command('http-token <name>')
    .summary('Create a token for a caller of serve --http.')
    .description('Create a bearer token for a caller of `serve --http`, and its entry for the --auth-file.')
    .option('--clusters <list>', 'clusters the caller can query, separated by commas')
    .option('--toolsets <list>', 'toolsets the caller can use, separated by commas')
    .option('--expires <when>', 'date such as 2027-01-31, or a period such as 90d')
    .action(async (name: string, flags: HttpTokenFlags) => {
      const { runHttpToken } = await import('./http-token.ts');
      setExitCode(runHttpToken(name, flags));
    });
}

function addUnblockCommand(program: Command, setExitCode: SetExitCode): void {
  program
    .command('unblock')
    .summary('Read a node or backup server again after a hang.')
    .description(
      "Forget the requests that a server never answered, so that it is read again. Changes only local files. If something still hangs, the next requests can take the server's last worker, which stops logins or backups.",
    )
    .argument('[name]', "a node's name, or backup-server; without it, list what is blocked")
    .action(async (name: string | undefined) => {
      const { runUnblock } = await import('./unblock.ts');
      setExitCode(runUnblock(name));
    });
}

/** Puts `serve` first if no command is given, as MCP clients expect. A leading `--help` still lists all commands. */
function withDefaultCommand(argv: readonly string[]): readonly string[] {
  const [first] = argv;
  if (first === '--help') return argv;
  return first === undefined || first.startsWith('--') ? ['serve', ...argv] : argv;
}

function describeUnknownCommand(word: string, program: Command): string {
  const names = listCommandsForHelp(program).map((command) => command.name());
  // A word with an underscore, such as `list_guests`, is probably a tool's name.
  const tool = word.includes('_') ? word : 'check_health';
  return `error: unknown command '${word}'. Try: ${ownCommand(closest(word, names) ?? `call ${tool}`)}`;
}

function listCommandsForHelp(parent: Command): Command[] {
  const visible = new Help().visibleCommands(parent);
  const leadingCommands = HELP_ORDER.flatMap((name) => visible.filter((command) => command.name() === name));
  return [...new Set([...leadingCommands, ...visible])];
}
