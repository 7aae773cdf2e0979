import { ConfigErrors } from '../config/config-error.ts';
import type { ConfigFlags } from '../config/flags.ts';
import type { Settings } from '../config/settings.ts';
import type { AuditLog } from '../server/audit-log.ts';
import type { HttpFlags } from '../server/http/options.ts';
import { serveOverStdio } from '../server/stdio.ts';
import { ownCommand } from '../util/words/own-command.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { type OpenedSettings, openSettings } from './open-settings.ts';
import { linePrinter } from './print-line.ts';

/** The flags of serve-command.ts. A flag whose value is optional is `true` without one. */
export interface ServeFlags extends ConfigFlags, Omit<HttpFlags, 'http' | 'metrics' | 'noAuth'> {
  readonly http?: string | true;
  readonly metrics?: string | true;
  readonly auth: boolean;
  readonly settings?: string;
  readonly demo?: boolean;
  readonly fault?: string;
}

const printLine = linePrinter();

/**
 * Starts the server, unless the settings are invalid. Over HTTP, returns when the process is told to stop. Over stdio,
 * returns at once, and the server runs until the client disconnects.
 */
export async function serve(flags: ServeFlags): Promise<ExitCode> {
  try {
    const { settings, close } = await openServeSettings(flags);
    for (const warning of settings.warnings) printLine(`warning: ${warning}`);
    let isServingStdio = false;
    try {
      if (flags.http !== undefined) {
        const { runHttp } = await import('./serve-http.ts');
        return await runHttp(settings, toHttpFlags(flags), printLine);
      }
      const log = await openLog(flags.auditLog, settings);
      process.stdin.once('end', () => void Promise.all([close(), log?.close()]));
      serveOverStdio(settings, printLine, log?.record);
      if (process.stdin.isTTY)
        printLine(`waiting for an MCP client; Ctrl+C stops it. For the commands, run: ${ownCommand('--help')}`);
      isServingStdio = true;
      return EXIT.ok;
    } finally {
      // An open demo cluster would keep the process alive. A stdio server still needs it, and closes it when its input ends.
      if (!isServingStdio) await close();
    }
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    printLine(thrown.message);
    const settingsFlag = flags.demo ?? flags.settings ?? flags.envFile ?? flags.config;
    if (settingsFlag === undefined && !hasProxmoxVariables()) {
      printLine(`No cluster? Add --demo to try a made-up one. To connect yours, run: ${ownCommand('setup')}`);
    }
    return EXIT.usage;
  }
}

function hasProxmoxVariables(): boolean {
  return Object.keys(process.env).some((name) => /^(?:PROXMOX|PBS)_/.test(name));
}

/** Converts Commander's values. `--http` or `--metrics` without an address becomes an empty string, meaning the default. */
function toHttpFlags({ http, metrics, auth, ...otherFlags }: ServeFlags): HttpFlags {
  return { ...otherFlags, http: typeof http === 'string' ? http : '', metrics: metrics === true ? '' : metrics, noAuth: !auth };
}

async function openLog(path: string | undefined, settings: Settings): Promise<AuditLog | undefined> {
  if (path === undefined) return undefined;
  const { openAuditLog } = await import('../server/audit-log.ts');
  return openAuditLog(path, settings, printLine);
}

async function openServeSettings(flags: ServeFlags): Promise<OpenedSettings> {
  const configFlags = { ...flags, envFile: flags.settings ?? flags.envFile };
  const opened = await openSettings(
    configFlags,
    { role: flags.demo === true ? 'recommended' : undefined, fault: flags.fault },
    printLine,
  );
  if (flags.demo === true) printLine('serving the demo cluster; nothing in it is real');
  return opened;
}
