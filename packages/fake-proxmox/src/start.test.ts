import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Agent, request } from 'undici';
import { expect, test } from 'vitest';
import { start } from './start.ts';

test('the printed command gets a response', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'fake-proxmox-'));
  const started = await start(['--port', '0', '--release', '8.4'], folder);
  try {
    const [, caFile = '', token = '', url = ''] =
      /curl --cacert '(.*)' -H 'Authorization: (.*)' (\S+)/.exec(started?.introduction ?? '') ?? [];
    const dispatcher = new Agent({ connect: { ca: await readFile(caFile, 'utf8') } });
    const answer = await request(url, { dispatcher, headers: { authorization: token } });
    expect(await answer.body.json()).toMatchObject({ data: expect.arrayContaining([expect.objectContaining({ node: 'pve1' })]) });
    await dispatcher.close();
  } finally {
    await started?.cluster.close();
    await rm(folder, { recursive: true });
  }
});

test.each([
  [['--port', 'x'], '"x" is not a whole number'],
  [['--release', '6'], 'use one of 7.4, 8.4'],
  [['--fault', 'fire'], 'node-hangs  '],
  [['--company', '--nodes', '2'], 'leave out --nodes'],
  [['--colour'], 'Unknown option'],
])('%j is refused', async (argv, why) => {
  await expect(start(argv, '')).rejects.toThrow(why);
});
