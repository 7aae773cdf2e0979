import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serveCommand } from './serve-command.ts';

const parse = (...words: string[]) => serveCommand().parse(words, { from: 'user' }).opts();

test.each([
  ['--audit-log', 'auditLog'],
  ['--tls-cert', 'tlsCert'],
  ['--tls-key', 'tlsKey'],
])('%s takes ~/ for the home folder', (flag, key) => {
  expect(parse(flag, '~/lab/file')[key]).toBe(join(homedir(), 'lab', 'file'));
});

test('--audit-log keeps "-", which means standard error', () => {
  expect(parse('--audit-log', '-').auditLog).toBe('-');
});
