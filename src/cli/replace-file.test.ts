import * as fs from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { createFile, replaceFile } from './replace-file.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'replace-'));
  path = join(folder, 'file');
  fs.writeFileSync(path, 'old');
});
afterEach(() => fs.rmSync(folder, { recursive: true }));

test.skipIf(process.platform === 'win32')('the mode stays, whatever the umask', async () => {
  fs.chmodSync(path, 0o666);
  await replaceFile(path, 'new');
  expect([fs.readFileSync(path, 'utf8'), fs.statSync(path).mode & 0o777, fs.readdirSync(folder)]).toEqual([
    'new',
    0o666,
    ['file'],
  ]);
});

test.runIf(process.getuid?.() === 0)("root doesn't take over another user's file", async () => {
  fs.chownSync(path, 1234, 4321);
  await replaceFile(path, 'new');
  expect(fs.statSync(path)).toMatchObject({ uid: 1234, gid: 4321 });
});

test('the old file is never written to, so a failure leaves it whole', async () => {
  const sameFile = join(folder, 'same');
  fs.linkSync(path, sameFile);
  await replaceFile(path, 'new');
  expect([path, sameFile].map((name) => fs.readFileSync(name, 'utf8'))).toEqual(['new', 'old']);
});

test('a read-only file is refused', async () => {
  fs.chmodSync(path, 0o444);
  await expect(replaceFile(path, 'new')).rejects.toMatchObject({ name: 'UnusableFile' });
  expect([fs.readFileSync(path, 'utf8'), fs.readdirSync(folder)]).toEqual(['old', ['file']]);
});

test.skipIf(process.platform === 'win32').each(['file', 'missing'])('a link to "%s" stays a link', async (target) => {
  const link = join(folder, 'link');
  fs.symlinkSync(target, link);
  await replaceFile(link, 'new');
  expect([fs.readlinkSync(link), fs.readFileSync(join(folder, target), 'utf8')]).toEqual([target, 'new']);
});

test.skipIf(process.platform === 'win32').each([
  ['uid', 0o600, false],
  ['gid', 0o640, false],
  ['gid', 0o604, false],
  ['gid', 0o600, true],
  ['gid', 0o644, true],
])("if the %s can't be kept, a file with mode %d is written: %s", async (id, mode, isWritten) => {
  const handle = await open(path);
  await handle.close();
  const chown = vi.spyOn(Object.getPrototypeOf(handle), 'chown').mockRejectedValue(Object.assign(new Error(), { code: 'EPERM' }));
  onTestFinished(() => chown.mockRestore());
  const copy = join(folder, 'copy');
  const original = { path, stats: { ...fs.statSync(path), [id]: 4321, mode } };
  const error = await createFile(copy, 'new', original, {}).catch(({ why }) => why);
  const refusal = expect.stringContaining(id === 'uid' ? 'its owner' : 'its group');
  expect([error, fs.existsSync(copy)]).toEqual([isWritten ? undefined : refusal, isWritten]);
});
