import { parseArgs } from 'node:util';
import { ConfigErrors } from '../config/config-error.ts';
import type { Settings } from '../config/settings.ts';
import type { AuditLog } from '../server/audit-log.ts';
import type { HttpFlags } from '../server/http/options.ts';
import { serveOverStdio } from '../server/stdio.ts';
import { VERSION } from '../server/version.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { type OpenedSettings, openSettings } from './open-settings.ts';
import { SERVE_FLAGS } from './server-flags.ts';
import { SERVE_USAGE } from './usage.ts';

/** Flags that only matter to the HTTP server. */
const HTTP_ONLY = [
  'no-auth',
  'auth-file',
  'trust-proxy-header',
  'trusted-proxy',
  'allowed-host',
  'allowed-origin',
  'tls-cert',
  'tls-key',
  'caller-proxmox-token',
  'rate-limit',
  'max-concurrent',
  'metrics',
] as const;
/** Flags whose value is optional. */
const OPTIONAL_VALUE: ReadonlySet<string> = new Set(['--http', '--metrics']);

/** Standard output is reserved for the protocol, so messages for the user go to standard error. */
function printLine(line: string): void {
  process.stderr.write(`mcp-proxmox: ${line}\n`);
}

/** Serves until the client disconnects or, over HTTP, until the process is stopped. Doesn't start if the settings are invalid. */
export async function serve(argv: readonly string[]): Promise<ExitCode> {
  const flags = parseFlags(argv);
  if (typeof flags === 'string') {
    printLine(flags);
    return EXIT.usage;
  }
  if (flags.help === true) {
    process.stdout.write(SERVE_USAGE);
    return EXIT.ok;
  }
  if (flags.version === true) {
    process.stdout.write(`${VERSION}\n`);
    return EXIT.ok;
  }
  try {
    const { settings, close } = await settingsOf(flags);
    for (const warning of settings.warnings) printLine(`warning: ${warning}`);
    let serving = false;
    try {
      if (flags.http !== undefined) {
        const { runHttp } = await import('./serve-http.ts');
        return await runHttp(settings, httpFlags(flags, flags.http), printLine);
      }
      const log = await openLog(flags['audit-log'], settings);
      process.stdin.once('end', () => void Promise.all([close(), log?.close()]));
      serveOverStdio(settings, printLine, log?.record);
      serving = true;
      return EXIT.ok;
    } finally {
      // An open demo cluster would keep the process alive.
      if (!serving) await close();
    }
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    printLine(thrown.message);
    if (flags.demo !== true && Object.keys(process.env).every((name) => !name.startsWith('PROXMOX_'))) {
      printLine('No cluster? Try `mcp-proxmox --demo`. To connect yours, run `mcp-proxmox setup`.');
    }
    return EXIT.usage;
  }
}

type ServeFlags = ReturnType<typeof parseStrictly>;

function parseStrictly(argv: readonly string[]) {
  return parseArgs({ args: withValues(argv), options: SERVE_FLAGS, strict: true, allowPositionals: false }).values;
}

function parseFlags(argv: readonly string[]): ServeFlags | string {
  try {
    const flags = parseStrictly(argv);
    const lost = flags.http === undefined ? HTTP_ONLY.filter((name) => flags[name] !== undefined) : [];
    return lost.length === 0 ? flags : `--${lost[0]} works only with --http`;
  } catch (thrown) {
    return `${thrown instanceof Error ? thrown.message : String(thrown)} (mcp-proxmox --help lists the flags)`;
  }
}

/** Supplies an empty value for flags given without one, because the parser only lets boolean flags omit their value. */
function withValues(argv: readonly string[]): string[] {
  const args: string[] = [];
  for (const [i, arg] of argv.entries()) {
    const next = argv[i + 1];
    args.push(OPTIONAL_VALUE.has(arg) && (next === undefined || next.startsWith('-')) ? `${arg}=` : arg);
  }
  return args;
}

function httpFlags(flags: ServeFlags, http: string): HttpFlags {
  return {
    http,
    noAuth: flags['no-auth'],
    authFile: flags['auth-file'],
    trustProxyHeader: flags['trust-proxy-header'],
    trustedProxy: flags['trusted-proxy'],
    allowedHost: flags['allowed-host'],
    allowedOrigin: flags['allowed-origin'],
    tlsCert: flags['tls-cert'],
    tlsKey: flags['tls-key'],
    callerProxmoxToken: flags['caller-proxmox-token'],
    rateLimit: flags['rate-limit'],
    maxConcurrent: flags['max-concurrent'],
    auditLog: flags['audit-log'],
    metrics: flags.metrics,
  };
}

async function openLog(path: string | undefined, settings: Settings): Promise<AuditLog | undefined> {
  if (path === undefined) return undefined;
  const { openAuditLog } = await import('../server/audit-log.ts');
  return openAuditLog(path, settings, printLine);
}

async function settingsOf(flags: ServeFlags): Promise<OpenedSettings> {
  const given = {
    toolsets: flags.toolsets,
    output: flags.output,
    structured: flags.structured,
    envFile: flags.settings ?? flags['env-file'],
    config: flags.config,
  };
  const opened = await openSettings(given, { role: flags.demo === true ? 'auditor' : undefined, fault: flags.fault }, printLine);
  if (flags.demo === true) printLine('serving the demo cluster; nothing in it is real');
  return opened;
}
