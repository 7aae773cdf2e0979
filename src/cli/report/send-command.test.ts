import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DIST, runCli } from '../../../test/support/run-cli.ts';
import { hasTerminal, openTerminal } from '../../../test/support/terminal-session.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { createCommandSender } from './send-command.ts';

const alarm = (text = 'alarm\n') => ({ text, title: 'lab: Critical alarm', priority: 5 });
/** For a process of its own, which `skipPauses` can't reach. */
const NO_PAUSES = `const wait = setTimeout; globalThis.setTimeout = (run, ms) => wait(run, [${LIMIT_MS.beforeResend}].includes(ms) ? 0 : ms)`;

function nodeRunning(script: string): string {
  const file = join(mkdtempSync(join(tmpdir(), 'send-')), 'command.cjs');
  writeFileSync(file, script);
  return `"${process.execPath}" "${file}"`;
}

test.each([
  [0, undefined],
  [3, { what: 'exited with code 3', hasHung: false }],
])('a command that leaves a long message unread is judged by its exit code, %i', async (code, failure) => {
  expect(await createCommandSender(`exit ${code}`, [])(alarm('x'.repeat(2_000_000)))).toEqual(failure);
});

test('the message is only ever input, and has no line that a mail program would run', async () => {
  const expected = ' ~!id\n$(exit 9) "ü" %PATH%\n';
  const command = nodeRunning(`process.exit(require('fs').readFileSync(0, 'utf8') === ${JSON.stringify(expected)} ? 0 : 1)`);
  expect(await createCommandSender(command, [])(alarm(expected.trimStart()))).toBeUndefined();
});

test.skipIf(process.platform === 'win32')('a command can open its input as a file', async () => {
  expect(await createCommandSender('test "$(cat /dev/stdin)" = alarm', [])(alarm())).toBeUndefined();
});

test("a command that can't be started is not repeated", async () => {
  expect(await createCommandSender('tk_s3cr3t\0', [])(alarm())).toEqual({
    what: "couldn't be started (ERR_INVALID_ARG_VALUE)",
    hasHung: false,
  });
});

test.skipIf(!hasTerminal)("only a test on a terminal shows the command's error", async () => {
  const env = { HOME: mkdtempSync(join(tmpdir(), 'send-')) };
  const args = ['report', '--send', 'echo ITS-OUTPUT; echo ITS-ERROR >&2; exit 7'];
  async function onTerminal(...more: string[]): Promise<string> {
    const terminal = openTerminal(
      [
        process.execPath,
        '--import',
        `data:text/javascript,${encodeURIComponent(NO_PAUSES)}`,
        join(DIST, 'mcp-proxmox.mjs'),
        ...args,
        ...more,
      ],
      env,
    );
    await terminal.ended;
    return terminal.text();
  }
  const marksIn = (text: string) => text.match(/ITS-\w+|code 7|only --test/g);
  const page = join(env.HOME, 'report.html');
  expect(marksIn(await onTerminal('--test'))).toEqual(['ITS-ERROR', 'code 7']);
  expect(marksIn(await onTerminal('--out', page, '--previous', page))).toEqual(['code 7', 'only --test']);
  expect(marksIn(JSON.stringify(await runCli([...args, '--test'], env)))).toEqual(['code 7', 'only --test']);
});

test('a test that works says that the message was sent', async () => {
  const { stdout } = await runCli(['report', '--test', '--send', 'exit 0'], { HOME: mkdtempSync(join(tmpdir(), 'send-')) });
  expect(stdout).toBe('The test message was sent. Check that it has arrived.\n');
});

/** A command whose child holds a connection, and ignores a polite signal. */
async function hangingCommand() {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const child = `process.on('SIGTERM', () => {}); require('net').connect(${server.address().port}, '127.0.0.1')`;
  const command = nodeRunning(`require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(child)}])`);
  const started = once(server, 'connection');
  const childEnded = started.then(
    ([socket]) => new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume()),
  );
  return { command, started, childEnded };
}

test('a command that hangs is ended after 60 s, with its children', async () => {
  const { command, started, childEnded } = await hangingCommand();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const sending = createCommandSender(command, [])(alarm());
  await started;
  vi.advanceTimersByTime(60_000);
  expect(await sending).toMatchObject({ hasHung: true });
  await childEnded;
});

test.skipIf(process.platform === 'win32')('a report that is stopped ends the command and its children', async () => {
  const { command, started, childEnded } = await hangingCommand();
  const args = [join(DIST, 'mcp-proxmox.mjs'), 'report', '--test', '--send', command];
  const report = spawn(process.execPath, args, { env: { HOME: mkdtempSync(join(tmpdir(), 'send-')) }, stdio: 'ignore' });
  await started;
  report.kill();
  expect(await once(report, 'exit')).toEqual([null, 'SIGTERM']);
  await childEnded;
});
