import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { followAccepted } from '../../config/follow-accepted.ts';
import { editEntries, readEntries } from './edit-file.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'accept-'));
  path = join(folder, 'accepted.json');
});
afterEach(() => rmSync(folder, { recursive: true }));

const entry = (on: string) => ({ id: 'PVE-B13', on, reason: 'r' });
const line = (on: string) => JSON.stringify(entry(on));
const add = (...names: string[]) => editEntries(path, { add: names.map(entry), removes: () => false });
const names = async () => (await readEntries(path)).map(({ on }) => on);

const OWN = `// mine\n{ "accepted": [\n  // first\n  ${line('a')}, // after a\n  ${line('b')} /* b, c */ ,\n  ${line('c')} // last\n] }\n`;

test.each([
  ['line feeds', OWN],
  ['Windows line ends and a byte order mark', `\uFEFF${OWN.replaceAll('\n', '\r\n')}`],
  ['a trailing comma', OWN.replace(' // last', ', // last')],
])('a file with %s keeps its comments and other entries', async (_, text) => {
  for (const gone of ['a', 'b', 'c', 'abc']) {
    writeFileSync(path, text);
    await editEntries(path, { add: [entry('d'), entry('e')], removes: ({ on = '' }) => gone.includes(on) });
    expect(await names()).toEqual([...'abcde'].filter((name) => !gone.includes(name)));
    expect(readFileSync(path, 'utf8').match(/\/\/ [\w ]+\w|\/\*.*\*\//g)).toEqual([
      '// mine',
      '// first',
      '// after a',
      '/* b, c */',
      '// last',
    ]);
  }
  expect(readdirSync(folder)).toEqual(['accepted.json']);
});

test.each([
  ['broken JSON', Buffer.from('{ "accepted": [')],
  ['an unknown list', Buffer.from('{ "acepted": [] }')],
  ['a comment that never ends', Buffer.from('/* mine')],
])('a file with %s is left as it is', async (_, bytes) => {
  writeFileSync(path, bytes);
  await expect(add('a')).rejects.toMatchObject({ name: 'UnusableFile' });
  expect(readFileSync(path)).toEqual(bytes);
  expect(readdirSync(folder)).toEqual(['accepted.json']);
});

test.each([
  ['a wrong date', '{ "id": "PVE-B13", "on": "x", "reason": "r", "until": "31.02.2027" }', 'x'],
  ['an unknown field', '{ "id": "PVE-B13", "on": "x", "reason": "r", "untl": 1 }', 'x'],
  ['no reason', '{ "id": "PVE-B13", "on": "x" }', 'x'],
  ['a repeated field', '{ "id": "PVE-B13", "on": "y", "on": "x", "reason": "r" }', 'x'],
  ['no fields', 'null', undefined],
])('an entry with %s is skipped and named, and stays in the file', async (_, bad, on) => {
  writeFileSync(path, `{ "accepted": [${line('a')}, ${bad}, ${line('b')}, ${line('c')}] }`);
  await editEntries(path, { add: [entry('d')], removes: (one) => one.on === 'b' });
  const { acceptances, skipped, fault } = await followAccepted(path, (read) => read)();
  expect([acceptances.map((one) => one.on), fault]).toEqual([['a', 'c', 'd'], undefined]);
  expect(skipped?.map((one) => [one.position, one.on])).toEqual([[2, on]]);
  expect(readFileSync(path, 'utf8')).toContain(bad);
});

test.each(['// mine', '/* mine */\n'])('a file that holds only %j has no entries, and keeps it', async (text) => {
  writeFileSync(path, text);
  expect(await followAccepted(path, (read) => read)()).toEqual({ acceptances: [], skipped: [] });
  await add('a');
  expect([await names(), readFileSync(path, 'utf8').startsWith(text)]).toEqual([['a'], true]);
});

test('an entry that would be skipped is not written', async () => {
  await expect(add('x'.repeat(201))).rejects.toMatchObject({ name: 'UnusableFile' });
  expect(readdirSync(folder)).toEqual([]);
});

test('thousands of entries are removed in one pass, with their lines', async () => {
  await add('kept');
  const before = readFileSync(path, 'utf8');
  await add(...Array.from({ length: 3_000 }, (_, index) => `n${index}`));
  await editEntries(path, { add: [], removes: ({ on }) => on !== 'kept' });
  expect(readFileSync(path, 'utf8')).toBe(before);
});

test('a file saved as "ANSI" is read, but not rewritten without its accents', async () => {
  const bytes = Buffer.from(`// büro\n{ "accepted": [${line('a')}] }`, 'latin1');
  writeFileSync(path, bytes);
  expect(await names()).toEqual(['a']);
  await expect(add('b')).rejects.toMatchObject({ name: 'UnusableFile', why: expect.stringContaining('UTF-8') });
  expect(readFileSync(path)).toEqual(bytes);
});

test.each([
  ['UTF-16', '// büro €', 'utf16le'],
  ['UTF-8 that an editor has damaged already', '// b\uFFFDro', 'utf8'],
])('a file in %s is edited, and keeps its comment', async (_, comment, encoding) => {
  writeFileSync(path, Buffer.from(`\uFEFF${comment}\n{ "accepted": [] }`, encoding));
  await add('a');
  expect(await names()).toEqual(['a']);
  expect(readFileSync(path, 'utf8')).toContain(`${comment}\n`);
});

test('commands that run at once lose no entry', async () => {
  await Promise.all([add('a'), add('b'), add('c')]);
  expect((await names()).sort()).toEqual(['a', 'b', 'c']);
});

test('a running server picks up new entries, and keeps the last good ones while the file is broken', async () => {
  const current = followAccepted(path, (read) => read);
  expect(await current()).toEqual({ acceptances: [] });
  await add('a');
  expect(await current()).toEqual({ acceptances: [entry('a')], skipped: [] });
  writeFileSync(path, '{');
  expect(await current()).toEqual({ acceptances: [entry('a')], fault: expect.any(String) });
  writeFileSync(path, '{ "accepted": [{ "id": "PVE-B13", "on": 100, "reason": "r" }] }');
  expect(await current()).toEqual({ acceptances: [entry('100')], skipped: [] });
  rmSync(path);
  expect(await current()).toEqual({ acceptances: [] });
});
