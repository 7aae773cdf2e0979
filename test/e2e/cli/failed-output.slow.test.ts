/** Output that doesn't arrive whole fails the command, unless its reader has merely stopped reading. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { DIST } from '../../support/run-cli.ts';
import { serveLab } from '../../support/served-lab.ts';

/** Starts the program on a node with a failing disk. With `shellLine`, a shell runs it, and `"$@"` stands for the program. */
async function start(args, shellLine = undefined) {
  const lab = new HomeLab();
  for (let vmid = 100; vmid < 160; vmid += 1) lab.addGuest(vmid);
  lab.disks[0].health = 'FAILED!';
  const cwd = mkdtempSync(join(tmpdir(), 'output-'));
  const program = [process.execPath, `${DIST}mcp-proxmox.mjs`, ...args];
  const [command, ...words] = shellLine === undefined ? program : ['/bin/sh', '-c', shellLine, 'sh', ...program];
  const child = spawn(command, words, { cwd, env: { ...(await serveLab(lab)), HOME: cwd, USERPROFILE: cwd } });
  const ended = Promise.all([once(child, 'close'), text(child.stderr)]).then(([[code], stderr]) => ({ code, stderr }));
  return { child, ended, file: join(cwd, 'out') };
}

const CSV = ['call', 'list_guests', '--output', 'csv'];
const ONE_LINE = /^mcp-proxmox: the output is incomplete.*\n$/;

// A limit on the size of files gives a short write, as a full disk does.
it
  .skipIf(process.platform === 'win32')
  .each([[CSV], [['call', 'list_guests', '--output', 'json']], [['call', 'list_guests']], [['tools', '--json']], [['report']]])(
  '%j fails if its file has no room',
  async (args) => {
    const { ended } = await start(args, 'ulimit -f 1; exec "$@" > out');
    expect(await ended).toEqual({ code: 1, stderr: expect.stringMatching(ONE_LINE) });
  },
);

it.skipIf(!existsSync('/dev/full'))('a device without room fails it too', async () => {
  const { ended } = await start(['tools'], 'exec "$@" > /dev/full');
  expect(await ended).toEqual({ code: 1, stderr: expect.stringMatching(ONE_LINE) });
});

it.skipIf(process.platform === 'win32')('an export follows what its file already holds', async () => {
  const { ended, file } = await start(CSV, 'echo earlier > out; exec "$@" >> out');
  const { code } = await ended;
  const [first, _header, ...rows] = readFileSync(file, 'utf8').trimEnd().split('\n');
  expect([code, first, rows.length]).toEqual([0, 'earlier', 60]);
});

it.each([
  [['report', '--json', '--fail-on', 'critical'], 4],
  [['tools'], 0],
])('%j keeps its exit code %i if the pipe is closed', async (args, code) => {
  const { child, ended } = await start(args);
  child.stdout.destroy();
  expect(await ended).toEqual({ code, stderr: '' });
});

it('so does a command whose standard error is closed too', async () => {
  const { child, ended } = await start(['call', 'list_guests', 'limit=soon']);
  child.stderr.destroy();
  ended.catch(() => undefined);
  expect(await once(child, 'exit')).toEqual([2, null]);
});

it('the server ends when its client has stopped reading', async () => {
  const { child, ended } = await start(['serve']);
  child.stdout.destroy();
  child.stdin.write('not JSON\n');
  expect((await ended).code).toBe(0);
});
