import { shellWord } from '../answer/shell-word.ts';

/** How a client starts this program. */
export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
}

/** Builds a server entry in the JSON format that most clients use. */
export function clientEntry(name: string, { command, args }: Launch, flags: readonly string[]): string {
  return JSON.stringify({ mcpServers: { [name]: { command, args: [...args, ...flags] } } }, undefined, 2);
}

/** Builds a command line to paste into a shell. Arguments with special characters are quoted. */
export function commandLine({ command, args }: Launch, flags: readonly string[]): string {
  return [command, ...args, ...flags].map(shellWord).join(' ');
}
