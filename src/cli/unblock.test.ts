import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openWorkers } from '../../test/support/node-workers.ts';
import { UnusableFile } from './replace-file.ts';
import { unblock } from './unblock.ts';

async function blocked() {
  const lab = await openWorkers();
  lab.hang(/disks/);
  const server = lab.start();
  for (const path of ['disks/lvm', 'disks/zfs']) await Promise.all([server.ask(path), lab.pass(35)]);
  lab.recover();
  return { lab, server, run: (name?: string) => unblock(lab.stateFolder, name, lab.clock) };
}

test('the command that an error names unblocks a running server, and says what it risks', async () => {
  const { server, run } = await blocked();
  const [, name] = /run mcp-proxmox unblock (\w+)/.exec((await server.ask('disks/lvm')).message);
  expect(run(name)).toEqual({ code: 0, lines: expect.arrayContaining([expect.stringMatching(/^Risk: .*last worker/)]) });
  expect(await server.ask('disks/lvm')).toBe('read');
});

test('it says how to give a node new workers, in case a request still hangs', async () => {
  const { run } = await blocked();
  expect(run('pve1').lines.at(-1)).toContain('systemctl reload pvedaemon');
});

test.each([
  [undefined, 0],
  ['pve2', 2],
])('with the name %s, it only lists the blocks', async (name, code) => {
  const { lab, run } = await blocked();
  expect(run(name)).toEqual({ code, lines: expect.arrayContaining(['mcp-proxmox unblock pve1']) });
  expect(lab.files()).toHaveLength(2);
});

test("it leaves a pending request, another node's loss and other files alone", async () => {
  const { lab, server, run } = await blocked();
  const before = lab.files();
  server.session.ledger.add('pve1', {});
  server.session.ledger.add('pve2', {}).end('failed');
  writeFileSync(join(lab.stateFolder, 'other.json'), '{"node":"pve1","sentAt":1}');
  const kept = lab.files().filter((file) => !before.includes(file));
  run('pve1');
  expect([kept.length, lab.files()]).toEqual([3, kept]);
});

test('nodes of the same name at two addresses are unblocked one at a time', async () => {
  const { lab, run } = await blocked();
  lab.start({ url: 'https://127.0.0.2:8006' }).session.ledger.add('pve1', {}).end('failed');
  const { code, lines } = run('pve1');
  expect([code, lab.files().length]).toEqual([2, 3]);
  const names = lines.join('\n').match(/pve1@\w+/g);
  expect(names.map((name) => [run(name).code, lab.files().length])).toEqual([
    [0, 1],
    [0, 0],
  ]);
});

test("a missing folder holds no block, but one that can't be read is an error", async () => {
  const { stateFolder, clock } = await openWorkers();
  expect(unblock(join(stateFolder, 'none'), 'pve1', clock).code).toBe(0);
  expect(() => unblock(import.meta.filename, 'pve1', clock)).toThrow(UnusableFile);
});
