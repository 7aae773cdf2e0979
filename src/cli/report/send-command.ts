/**
 * Runs the owner's command for `report --send`. The command may hold a key and may repeat it in its output, so neither is ever
 * saved, and only a test on a terminal shows its errors. The message's text goes only to its standard input.
 */

import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { codeOf } from '../../config/read-file.ts';
import type { Environment } from '../../config/variables.ts';
import type { Secret } from '../../redact/secret.ts';
import { abortAfter, systemClock } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { type Message, withoutTildeEscapes } from './message.ts';
import { runStoppable } from './stopping.ts';

export interface SendFailure {
  /** What went wrong, worded to follow "the command", e.g. `exited with code 1`. */
  readonly what: string;
  readonly hasHung: boolean;
}

/** Resolves to undefined if the message was delivered. */
export type Send = (message: Message) => Promise<SendFailure | undefined>;

/** What the shell's own exit codes mean. */
const SHELL_CODES: Readonly<Record<number, string>> = {
  126: ": a program in it can't be run",
  127: ': a program in it was not found, so give its full path',
};

/** @param secrets those of all configured servers, or undefined if they aren't known */
export function createCommandSender(command: string, secrets: readonly Secret[] | undefined, showsErrors = false): Send {
  return async ({ text, title, priority }) => {
    const env = { ...withoutTokens(process.env, secrets), MCP_PROXMOX_TITLE: title, MCP_PROXMOX_PRIORITY: String(priority) };
    try {
      let child: ChildProcess | undefined;
      const run = (): Promise<SendFailure | undefined> => {
        child = spawnInShell(command, env, showsErrors);
        return writeAndAwaitExit(child, withoutTildeEscapes(text));
      };
      return await runStoppable(run, async () => child && stop(child));
    } catch (thrown) {
      // Node's own error quotes the command.
      return { what: `couldn't be started (${codeOf(thrown) ?? 'no error code'})`, hasHung: false };
    }
  };
}

export function describeSendFailure({ what }: SendFailure, wereErrorsShown = false): string {
  const line = `not delivered: the command of --send ${what}`;
  return wereErrorsShown ? line : `${line}. Its errors may hold a key, so only --test on a terminal shows them`;
}

/**
 * Returns a sender that retries after a failure. All its messages share one set of retries. A command that has hung may have
 * delivered, and isn't run again.
 */
export function withResends(send: Send): Send {
  const pauses = [...LIMIT_MS.beforeResend];
  return async function attempt(message): ReturnType<Send> {
    const failure = await send(message);
    if (failure === undefined || failure.hasHung) return failure;
    const pause = pauses.shift();
    if (pause === undefined) return failure;
    await systemClock.sleep(pause);
    return attempt(message);
  };
}

function spawnInShell(command: string, env: Environment, showsErrors: boolean): ChildProcess {
  const stdio: StdioOptions = ['pipe', 'ignore', showsErrors ? 'inherit' : 'ignore'];
  if (process.platform === 'win32') return spawn(command, { env, stdio, shell: true, windowsHide: true });
  // Node's pipe is a socket, which a command can't open as /dev/stdin. `cat` puts a real pipe in between.
  const words = ['-c', 'command -p cat | /bin/sh -c "$1"', 'sh', command];
  // In a process group of its own, it can be stopped with all its children.
  return spawn('/bin/sh', words, { env, stdio, detached: true });
}

async function writeAndAwaitExit(child: ChildProcess, message: string): Promise<SendFailure | undefined> {
  // The pipe breaks if the command leaves its input unread. Its exit code alone says whether it has done its job.
  child.stdin?.on('error', () => undefined).end(message);
  const timeout = abortAfter(systemClock, LIMIT_MS.sendCommand);
  try {
    await once(child, 'exit', { signal: timeout });
  } catch (thrown) {
    if (!timeout.aborted) throw thrown;
    stop(child);
    return { what: `took over ${LIMIT_MS.sendCommand / 1000} s`, hasHung: true };
  }
  const { exitCode, signalCode } = child;
  if (exitCode === 0) return undefined;
  const what = exitCode === null ? `was ended by ${signalCode}` : `exited with code ${exitCode}${SHELL_CODES[exitCode] ?? ''}`;
  return { what, hasHung: false };
}

/** Ends the command and its children. The report doesn't wait for one that it can't end, such as a command run with sudo. */
function stop(child: ChildProcess): void {
  child.stdin?.destroy();
  child.unref();
  if (child.pid === undefined) return;
  if (process.platform === 'win32') {
    spawn('taskkill', ['/pid', String(child.pid), '/t', '/f'], { stdio: 'ignore', windowsHide: true }).once('error', () =>
      child.kill(),
    );
    return;
  }
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch (thrown) {
    if (codeOf(thrown) !== 'ESRCH' && codeOf(thrown) !== 'EPERM') throw thrown;
  }
}

/** Our variables, other Proxmox clients', and the folder in which systemd hands over the settings. */
const PROXMOX_VARIABLE = /^(?:(?:PROXMOX|PBS|PVE)_|CREDENTIALS_DIRECTORY$)/i;
/** Matches a token secret, which is a UUID, or a header line for a reverse proxy, such as `X-Api-Key: abc`. */
const LIKE_A_SECRET = /^\s*(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\s*$|[\w-]{2,}:(?![\d/]))/im;

/**
 * Removes the variables that may hold a Proxmox secret. A configuration file can name any variable, so values are searched
 * too. The other variables stay, because the command's own key may be among them.
 */
function withoutTokens(env: Environment, secrets: readonly Secret[] | undefined): Environment {
  const holdsSecret = (value: string): boolean =>
    secrets === undefined ? LIKE_A_SECRET.test(value) : secrets.some((secret) => value.includes(secret.reveal()));
  return Object.fromEntries(
    Object.entries(env).filter(([name, value = '']) => !PROXMOX_VARIABLE.test(name) && !holdsSecret(value)),
  );
}
