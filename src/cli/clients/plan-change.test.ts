import { mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { findClient } from './clients.ts';
import { planChange } from './plan-change.ts';

const snippet = { name: 'proxmox', entry: { command: 'node', args: [] }, inputs: [] };
const newPath = () => join(mkdtempSync(join(tmpdir(), 'plan-')), 'file');
const plan = (id: string, file: string) => planChange(findClient(id) ?? expect.unreachable(), snippet, file);

it.each([
  ['cursor', Buffer.from('{"a": "José"}', 'latin1')],
  ['codex', Buffer.from('\uFEFFmodel = "x"', 'utf16le')],
])("%s: a file that isn't UTF-8 is refused", async (id, bytes) => {
  const file = newPath();
  writeFileSync(file, bytes);
  expect(await plan(id, file)).toEqual({ kind: 'refused', why: expect.stringContaining('save it as UTF-8') });
});

it.skipIf(process.platform === 'win32')('a link without a target is not replaced', async () => {
  const file = newPath();
  symlinkSync(newPath(), file);
  expect(await plan('cursor', file)).toEqual({ kind: 'refused', why: expect.stringContaining('link') });
});
