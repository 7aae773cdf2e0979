/** Builds the mcp-proxmox commands that messages tell the user to run, in the way that this user starts the program. */
import { argumentFor, wordFor } from './shell-word.ts';

export interface Invocation {
  /** What the user types to start this program, already quoted. */
  readonly program: string;
  /** The flags that chose this run's settings, already quoted. */
  readonly settingsFlags: readonly string[];
  /** The words before the program that choose this run's state folder, already quoted. */
  readonly statePrefix: readonly string[];
  readonly platform: string;
  /** True if the callers connect over HTTP, and so can't change this machine's settings. */
  readonly isRemote?: boolean;
}

/** Reveals nothing about this machine. It is what remote callers, generated docs and tests see. */
export const ANYWHERE: Invocation = { program: 'mcp-proxmox', settingsFlags: [], statePrefix: [], platform: 'linux' };

let invocation = ANYWHERE;

/**
 * Records how the program was started. The entry point calls this before it imports a subcommand's modules, because they can
 * build commands while they load.
 */
export function setInvocation(actual: Invocation): void {
  invocation = actual;
}

/**
 * Returns a command line such as `mcp-proxmox check`.
 *
 * @param rest what follows the program's name, with values quoted by `ownWord`
 */
export function ownCommand(rest: string): string {
  return `${invocation.program} ${rest}`;
}

/** Like `ownCommand`, for a command that must reach the same cluster as this run. */
export function clusterCommand(rest: string): string {
  return [ownCommand(rest), ...invocation.settingsFlags].join(' ');
}

/** Like `ownCommand`, for a command that must use the same state folder as this run. */
export function stateCommand(rest: string): string {
  return [...invocation.statePrefix, ownCommand(rest)].join(' ');
}

/** Quotes a value for the user's own shell, if it needs that. */
export function ownWord(word: string): string {
  return wordFor(invocation.platform, word);
}

/** Quotes the value of a tool's argument for the user's own shell, if it needs that. */
export function argumentWord(value: string): string {
  return argumentFor(invocation.platform, value);
}

/** Returns the command that runs `setup` on this run's settings file. */
export function setupCommand(): string {
  const file = flagValue('--settings');
  return ownCommand(file === undefined ? 'setup' : `setup --settings ${file}`);
}

/** Returns the quoted path that `--config` gave. Undefined for remote callers, whose invocation has no flags. */
export function configFileWord(): string | undefined {
  return flagValue('--config');
}

export function isServingRemotely(): boolean {
  return invocation.isRemote === true;
}

function flagValue(flag: string): string | undefined {
  const index = invocation.settingsFlags.indexOf(flag);
  return index === -1 ? undefined : invocation.settingsFlags[index + 1];
}
