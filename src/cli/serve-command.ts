import { Command, Option } from 'commander';
import { expandTilde } from '../config/read-file.ts';
import { VARIABLES } from '../config/variables.ts';
import { VERSION } from '../server/version.ts';

const HTTP_HEADING = 'With --http:';
const AUTH_HEADING = 'With --http, choose who can connect:';
const collectRepeated = (value: string, earlier: readonly string[] = []): readonly string[] => [...earlier, value];

/**
 * Defines `serve`, the default command, and its flags. It is separate from serve.ts, so that shell completion needn't load
 * the server.
 */
export function serveCommand(): Command {
  const command = new Command('serve')
    .summary('Serve an MCP client or, with --http, a team.')
    .description('Read-only MCP server for Proxmox VE. Serves one client over stdin and stdout or, with --http, a team.')
    .version(VERSION)
    .option(
      '--settings <file>',
      'read the settings from this file (also: --env-file); default: the one that setup wrote, unless variables name a connection',
    )
    // Node itself also reads this flag, and won't start if the file is missing.
    .addOption(new Option('--env-file <file>').hideHelp())
    .option('--config <file>', 'JSON file with one or more clusters')
    .option('--toolsets <list>', 'toolsets to enable: default, all, small, or names separated by commas')
    .option('--output <format>', 'text (default) or structured')
    .option('--structured', 'short for --output structured')
    .option('--audit-log <file>', 'write one JSON line per call; "-" means stderr, the default with --http', expandTilde)
    .option('--demo', 'use the demo cluster; needs no settings')
    .option('--fault <name>', 'with --demo: simulate an outage; --fault list shows the choices')
    .option('--http [host:port]', 'serve at /mcp (default 127.0.0.1:8765)')
    .optionsGroup(AUTH_HEADING)
    .option('--auth-file <file>', 'callers and the hashes of their tokens (see the http-token command)')
    .option('--oauth-issuer <url>', 'with --auth-file: also accept logins at this identity provider')
    .option('--public-url <url>', 'with --oauth-issuer: the URL that clients use, such as https://mcp.example.com/mcp')
    .option('--oauth-audience <name>', "the tokens' aud claim, if it isn't the public URL")
    .option('--oauth-scope <name>', 'a scope that clients should ask for; can be repeated', collectRepeated)
    .option('--trust-proxy-header <name>', "take the caller's name from this header, set by a proxy at --trusted-proxy")
    .option('--trusted-proxy <address>', 'address or range of such a proxy; can be repeated', collectRepeated)
    .option('--no-auth', 'no authentication; loopback addresses only')
    .optionsGroup(HTTP_HEADING)
    .option('--allowed-host <name>', 'a name under which clients reach this server; can be repeated', collectRepeated)
    .option('--allowed-origin <origin>', 'a web page that can call this server; can be repeated', collectRepeated)
    .option('--tls-cert <file>', 'serve HTTPS with this certificate chain', expandTilde)
    .option('--tls-key <file>', "the certificate's key", expandTilde)
    .option('--caller-proxmox-token', 'callers can send their own Proxmox token (X-Proxmox-Token)')
    .option('--rate-limit <n>', 'requests per minute per caller (default 600)')
    .option('--max-concurrent <n>', 'concurrent requests per caller (default 32)')
    .option('--metrics [host:port]', 'Prometheus metrics at /metrics, on a loopback address (default 127.0.0.1:9765)');
  return command.addHelpText('after', () => `\n${command.createHelp().boxWrap(`Environment: ${VARIABLES.join(', ')}`, 100)}`);
}

/** Returns a flag that was given although it works only with `--http`. */
export function strayHttpFlag(command: Command): string | undefined {
  if (command.getOptionValue('http') !== undefined) return undefined;
  return command.options.find(
    (option) =>
      [HTTP_HEADING, AUTH_HEADING].includes(option.helpGroupHeading ?? '') &&
      command.getOptionValueSource(option.attributeName()) === 'cli',
  )?.long;
}
