import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { restrictToOwner } from './protect-file.ts';

it.skipIf(process.platform === 'win32')('makes a file accessible only to its owner', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mcp-proxmox-protect-'));
  try {
    const file = join(folder, 'x');
    await writeFile(file, '', { mode: 0o644 });
    await restrictToOwner(file);
    expect((await stat(file)).mode & 0o777).toBe(0o600);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});

it('on Windows, removes inherited permissions and grants access only to the user', async () => {
  const ran: [string, readonly string[]][] = [];
  await restrictToOwner('C:\\x y.env', 'win32', async (program, args) => void ran.push([program, args]));
  expect(ran).toHaveLength(1);
  const [program, args] = ran[0] ?? [];
  expect(program).toMatch(/System32.icacls\.exe$/);
  expect(args?.slice(0, 3)).toEqual(['C:\\x y.env', '/inheritance:r', '/grant:r']);
  expect(args?.[3]).toMatch(new RegExp(`${userInfo().username}:F$`));
});

it('fails when the permissions cannot be set', async () => {
  await expect(restrictToOwner('x', 'win32', () => Promise.reject(new Error('no')))).rejects.toThrow('no');
});
