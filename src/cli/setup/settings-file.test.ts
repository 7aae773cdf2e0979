import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSettingsFile } from './settings-file.ts';

function read(text, encoding) {
  const path = join(mkdtempSync(join(tmpdir(), 'settings-')), 'env');
  writeFileSync(path, Buffer.from(text, encoding));
  return readSettingsFile(path);
}

test('setup refuses a file whose accents it would lose', async () => {
  await expect(read('# Büro\nA=1\n', 'latin1')).rejects.toMatchObject({ why: expect.stringContaining('UTF-8') });
});

test('setup takes a file in UTF-16 whole', async () => {
  expect(await read('\uFEFF# Büro\nA=1\n', 'utf16le')).toMatchObject({ text: '# Büro\nA=1\n', env: { A: '1' } });
});
