import { Argument, type Command, Option } from 'commander';
import { expandTilde } from '../config/read-file.ts';
import { CLIENT_IDS } from './clients/clients.ts';
import type { ClientConfigFlags } from './configure-client.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { SHELLS, type Shell } from './shell/completion-scripts.ts';
import type { ToolsFlags } from './shell/tools.ts';

/** Registers the commands for shell use and client configuration. Each command's code is loaded on demand. */
export function addShellCommands(program: Command, setExitCode: (code: ExitCode) => void): void {
  // Commander doesn't know a tool's parameters, so everything after `call` is passed through.
  program.enablePositionalOptions();
  program
    .command('call')
    .description('Call one tool: call <tool> --param value')
    .helpOption(false)
    .allowUnknownOption()
    .passThroughOptions()
    .argument('[words...]')
    .action(async (words: string[]) => {
      const { runCall } = await import('./shell/call.ts');
      setExitCode(await runCall(words));
    });

  program
    .command('tools')
    .description('List the tools.')
    .option('--json', 'print them with their schemas, as MCP lists them')
    .option('--toolsets <list>', 'default, all, small, or names separated by commas')
    .option('--settings <path>', 'read the settings from this file')
    .action(async (flags: ToolsFlags) => {
      const { runTools } = await import('./shell/tools.ts');
      setExitCode(await runTools(flags));
    });

  program
    .command('setup')
    .summary('Connect a cluster and a client, step by step.')
    .description('Connect a cluster and a client, step by step. Asks before it writes anything.')
    .option('--settings <path>', 'the settings file to create or update (default: ~/.config/mcp-proxmox.env)')
    .action(async (flags: { readonly settings?: string }) => {
      const { runSetup } = await import('./setup/setup.ts');
      setExitCode(await runSetup(flags.settings));
    });

  program
    .command('client-config')
    .summary('Add this server to an MCP client.')
    .description("Print the entry that starts this server in a client, or add it to the client's file.")
    .addArgument(new Argument('<client>', 'which client').choices(CLIENT_IDS))
    .option('--demo', 'use the demo cluster')
    .option('--settings <path>', 'the settings file (default: ~/.config/mcp-proxmox.env)')
    .addOption(
      new Option('--secret <how>', 'where the client takes the settings from: a file, its environment, or a prompt').choices([
        'file',
        'env',
        'prompt',
      ]),
    )
    .option('--url <url>', 'base URL, for --secret env and prompt')
    .option('--token-id <id>', 'user@realm!name, for --secret env and prompt')
    .option('--ca-file <path>', 'CA certificate, for --secret env and prompt')
    .option('--fingerprint <sha256>', 'pinned certificates, for --secret env and prompt')
    .option('--pbs-url <url>', "a backup server's base URL; adds its variables to --secret env and prompt")
    .option('--pbs-token-id <id>', 'its token')
    .option('--pbs-ca-file <path>', 'its CA certificate')
    .option('--pbs-fingerprint <sha256>', 'its pinned certificate')
    .option('--toolsets <list>', 'default, all, small, or names separated by commas')
    .option('--name <name>', 'name of the server in the client')
    .option('--link', 'print only the link that opens the client')
    .option('--write', "add it to the client's file, and keep a backup")
    .option('--dry-run', 'show what --write would change')
    .option('--file <path>', "use this file instead of the client's own", expandTilde)
    .action(async (client: string, flags: ClientConfigFlags) => {
      const { runClientConfig } = await import('./configure-client.ts');
      setExitCode(await runClientConfig(client, flags));
    });

  program
    .command('completion')
    .description('Print a shell completion script.')
    .addArgument(new Argument('<shell>').choices(SHELLS))
    .action(async (shell: Shell) => {
      const { COMPLETION_SCRIPTS } = await import('./shell/completion-scripts.ts');
      process.stdout.write(COMPLETION_SCRIPTS[shell]);
      setExitCode(EXIT.ok);
    });

  program
    .command('__complete', { hidden: true })
    .argument('[words...]')
    .action(async (words: string[]) => {
      const { completions } = await import('./shell/complete.ts');
      for (const word of completions(words, program)) process.stdout.write(`${word}\n`);
      setExitCode(EXIT.ok);
    });
}
