import { createInterface } from 'node:readline/promises';
import { oneLine } from '../../redact/plain-text.ts';
import { UsageError } from '../shell/tool-words.ts';

const MAX_LINE_CHARS = 1_000;

/**
 * Prints lines without control characters, keeping an indent. They hold text from the cluster, which mustn't control the
 * terminal.
 */
export function show(lines: readonly string[]): void {
  for (const line of lines) process.stdout.write(`${line.startsWith(' ') ? '  ' : ''}${oneLine(line, MAX_LINE_CHARS)}\n`);
}

/**
 * Asks a yes-or-no question, and throws without a terminal. The error doesn't mention `--yes`, since an assistant may be
 * reading it.
 */
export async function askForConfirmation(question: string): Promise<boolean> {
  if (process.stdin.isTTY !== true || process.stdout.isTTY !== true)
    throw new UsageError('nothing was accepted: the owner must confirm this, so run the command in a terminal');
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  // Ctrl+C and Ctrl+D close the prompt, which counts as no.
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')));
  try {
    const answer = await Promise.race([closed, terminal.question(`${question} [y/N] `)]);
    return /^y(?:es)?$/i.test(answer.trim());
  } finally {
    terminal.close();
  }
}
