import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { failRestore, homeFor, startBareNode } from '../../support/mornings.ts';
import { runCli } from '../../support/run-cli.ts';

const hasCurl = spawnSync('curl', ['--version']).status === 0;

test.runIf(hasCurl)(
  'through curl, to a server that fails once, an alarm arrives in the same run and not in the next',
  async () => {
    const demo = await startBareNode();
    onTestFinished(() => demo.close());
    const requests: (readonly [number, string | undefined, string | undefined])[] = [];
    const server = createServer(async (request, response) => {
      const status = requests.length === 0 ? 503 : 200;
      requests.push([status, request.headers.authorization, (await text(request)).split('\n')[0]]);
      response.writeHead(status).end();
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { folder, page, env } = homeFor(demo);
    const address = join(folder, 'ntfy.curl');
    writeFileSync(address, `url = http://127.0.0.1:${server.address().port}/proxmox\nheader = "Authorization: Bearer tk_1"\n`);
    const series = ['report', '--out', page, '--previous', page];
    const morning = () => runCli([...series, '--send', `curl -fsS -K "${address}" --data-binary @-`], env);
    await runCli(series, env);
    failRestore(demo);
    const alarm = ['Bearer tk_1', 'demo: Restore failed (pve1)'];

    expect([await morning(), requests]).toEqual([
      { code: 0, stdout: '', stderr: '' },
      [
        [503, ...alarm],
        [200, ...alarm],
      ],
    ]);
    expect(readFileSync(page, 'utf8').split('<body')[1]).toContain('qmrestore');
    expect([await morning(), requests.length]).toEqual([{ code: 0, stdout: '', stderr: '' }, 2]);
  },
);

test('an alarm for a pipe ends with its last sentence, and not with the name of a file', async () => {
  const demo = await startBareNode();
  onTestFinished(() => demo.close());
  const { folder, page, env } = homeFor(demo);
  mkdirSync(join(folder, '.config'));
  const lines = Object.entries(env).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(join(folder, '.config/mcp-proxmox.env'), lines.join(''), { mode: 0o600 });
  const morning = () =>
    runCli(['report', '--out', page, '--previous', page, '--if-changed'], { HOME: folder, USERPROFILE: folder });
  await morning();
  failRestore(demo);
  expect(await morning()).toMatchObject({ stdout: expect.stringMatching(/\nCompared with [^\n]*\n$/), stderr: '' });
});
