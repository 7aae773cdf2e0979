import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { vi } from 'vitest';
import { runCommand } from '../../src/cli/commands.ts';

/** The build output directory, with a trailing slash. */
export const DIST = fileURLToPath(new URL('../../dist/', import.meta.url));

export interface CliResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the built program as a shell would, with only PATH and HOME from this process's environment. */
export function runCli(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  script = 'mcp-proxmox.mjs',
  input?: string,
): Promise<CliResult> {
  return new Promise((resolve, reject) => {
    const home = env['HOME'] ?? process.env['HOME'] ?? '/';
    const child = spawn(process.execPath, [DIST + script, ...args], {
      env: { PATH: process.env['PATH'] ?? '', HOME: home, USERPROFILE: home, ...env },
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    child.stdin.end(input);
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, stdout, stderr }));
  });
}

/** Like `runCli`, but in-process, for tests that don't need a child process. Calls must not overlap. */
export async function runCliInProcess(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<CliResult> {
  const before = process.env;
  const said = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((stream) =>
    vi.spyOn(process[stream], 'write').mockImplementation((text) => {
      said[stream] += text;
      return true;
    }),
  );
  const streams = [process.stdout, process.stderr];
  const listeners = streams.flatMap((stream) => stream.listeners('error'));
  process.env = { PATH: before['PATH'], HOME: before['HOME'], ...env };
  try {
    const code = await runCommand(args);
    return { code, ...said };
  } finally {
    process.env = before;
    for (const spy of spies) spy.mockRestore();
    // Removes the listeners that the command added.
    for (const stream of streams) {
      // Node's types declare listeners only as `Function`, hence the cast.
      for (const added of stream.listeners('error').filter((listener) => !listeners.includes(listener)))
        stream.off('error', added as () => void);
    }
  }
}

/** An environment in which Node.js reports another version. */
export function asNodeVersion(version: string): Record<string, string> {
  return { NODE_OPTIONS: `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})` };
}
