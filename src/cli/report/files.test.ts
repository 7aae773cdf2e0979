import { existsSync, mkdtempSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { page } from '../../view/page.ts';
import { writePage } from './files.ts';

const SAVED = 'test/contract/releases/saved';
const PAGE = page({ title: 'today', cluster: 'lab', body: [] });
const EARLIER = page({ title: 'yesterday', cluster: 'lab', body: [] });

function fileWith(content) {
  const path = join(mkdtempSync(join(tmpdir(), 'out-')), 'report.html');
  writeFileSync(path, content);
  return path;
}

test.each([
  ['settings', 'PROXMOX_TOKEN_SECRET=x\n'],
  ['settings in UTF-16', Buffer.from('\uFEFFPROXMOX_URL=x', 'utf16le')],
  ["another program's page", '<!doctype html><html lang="en"><head><meta charset="utf-8"><title>Start</title>'],
  ['bytes that are no text', Buffer.from([0x1f, 0x8b, 8, 0])],
])('a file with %s is left as it is', async (_, content) => {
  const path = fileWith(content);
  await expect(writePage(path, PAGE)).rejects.toMatchObject({ problems: [{ variable: '--out' }] });
  expect(readFileSync(path)).toEqual(Buffer.from(content));
});

test('a file that is too large for a report is left as it is', async () => {
  const path = fileWith('');
  truncateSync(path, 33 * 2 ** 20);
  await expect(writePage(path, PAGE)).rejects.toMatchObject({ problems: [{ variable: '--out' }] });
});

const savedReports = readdirSync(SAVED)
  .map((release) => `${SAVED}/${release}/report.html`)
  .filter(existsSync);

test.each([
  ['nothing', ''],
  ['zeros', Buffer.alloc(4_096)],
  ['a report', EARLIER],
  ['the first words of a report', EARLIER.slice(0, 30)],
  ['a report in UTF-16', Buffer.from(`\uFEFF${EARLIER}`, 'utf16le')],
  ['a warning before a report', `a warning\n${EARLIER}`],
  ...savedReports.map((path) => [path, readFileSync(path)]),
])('a file with %s is replaced', async (_, content) => {
  const path = fileWith(content);
  await writePage(path, PAGE);
  expect(readFileSync(path, 'utf8')).toBe(PAGE);
});
