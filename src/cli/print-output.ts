/** Writes a command's result to standard output, and notices if it doesn't arrive whole. */

import { fstatSync, writeFileSync } from 'node:fs';
import { EXIT } from './exit-codes.ts';
import { UnusableFile } from './replace-file.ts';

/**
 * Prints a result that may be redirected to a file. `process.stdout` takes a partial write to a file for a whole one, so a full
 * disk would cut an export short without an error. `writeFileSync` goes on writing, and then gets that error.
 */
export function printOutput(text: string): void {
  const { fd } = process.stdout;
  // Code that runs a command in its own process, as tests do, captures the output by replacing `write`.
  const isCaptured = Object.hasOwn(process.stdout, 'write');
  if (isCaptured || !fstatSync(fd).isFile()) {
    process.stdout.write(text);
    return;
  }
  try {
    writeFileSync(fd, text);
  } catch (thrown) {
    if (!(thrown instanceof Error)) throw thrown;
    throw toOutputError(thrown);
  }
}

/** Ends the program if standard output fails. A pipe that closes early, as after `| head`, leaves the command its own exit code. */
export function exitOnFailedOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') return;
    process.stderr.write(`mcp-proxmox: ${toOutputError(error).message}\n`);
    process.exit(EXIT.failed);
  });
  // With `2>&1`, standard error goes into that pipe too.
  process.stderr.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
  });
}

function toOutputError(cause: Error): UnusableFile {
  return new UnusableFile('the output', `is incomplete, because it couldn't be written (${cause.message})`, { cause });
}
