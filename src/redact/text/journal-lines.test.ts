import { readdirSync, readFileSync } from 'node:fs';
import { inspect } from 'node:util';
import { describe, expect, test } from 'vitest';
import { journalLines, journalMessages, redactPve } from '../../../test/support/redact-pve.ts';
import { SealedText } from '../sealed-text.ts';
import { createScrubber } from './scrub-text.ts';

const SECRET = 'Zq7vXk2Lp9RwT4mN';

type Line = readonly [program: string, message: string];

const FORMS: [string, (line: Line) => unknown][] = [
  ['text', ([program, message]) => `Nov 30 07:00:01 pve1 ${program}[77]: ${message}`],
  ['structured', ([id, msg]) => ({ t: 1_796_022_001_000_000, id, pid: 77, p: 6, msg })],
];

describe.each(FORMS)('%s', (_name, form) => {
  const shown = (...lines: Line[]) => journalMessages(lines.map(form));

  test.each<[...Line, string]>([
    ['sudo', `COMMAND=/bin/x --password ${SECRET}`, 'COMMAND=/bin/x --password [redacted]'],
    ['hook', `curl https://ping.example.org/${SECRET} failed`, 'curl https://ping.example.org/[redacted] failed'],
    ['hook', `pass\u200bword: ${SECRET}`, 'password: [redacted]'],
    ['hook', `first line\ntoken=${SECRET}`, 'first line\ntoken=[redacted]'],
    // Only the program's name shows that these are about a log-in.
    ['sshd', 'Invalid user nightowl', 'Invalid user [redacted]'],
    ['su', 'user nightowl does not exist', 'user [redacted] does not exist'],
    ['dpkg', 'Invalid user nightowl', 'Invalid user nightowl'],
  ])('%s: %s', (program, message, expected) => {
    expect(shown([program, message])).toEqual([expected]);
  });

  test('a private key is hidden across entries', () => {
    const key = ['start', '-----BEGIN PRIVATE KEY-----', SECRET, '-----END PRIVATE KEY-----', 'end'];
    expect(shown(...key.map((line): Line => ['x', line]))).toEqual(['start', '[redacted]', '[redacted]', '[redacted]', 'end']);
  });

  test("the program's name is redacted, and so is the token's own secret", () => {
    expect(journalLines([form([`token=${SECRET}`, 'x'])])[0]?.program).toBe('token=[redacted]');
    expect(journalMessages([form(['a', 'got nightowl'])], createScrubber(['nightowl']))).toEqual(['got [redacted]']);
  });

  test('no way of printing a line shows its raw text', () => {
    const [line] = journalLines([form(['a', `password=${SECRET}`])]);
    const printed = [JSON.stringify(line), inspect(line, { showHidden: true, depth: 9 }), inspect(structuredClone(line))].join();
    expect(printed).toContain('password=[redacted]');
    expect(printed).not.toContain(SECRET);
  });
});

test('whatever is neither a line, a cursor nor a reboot is dropped', () => {
  const odd = [{ ty: 'host', h: SECRET }, { ty: 'cursor', c: `password=${SECRET}` }, { ty: 'reboot', why: SECRET }, null, 7];
  expect(redactPve('/nodes/{node}/journal', { data: odd }).value.data).toEqual([{ mark: 'reboot' }]);
  expect(JSON.stringify(journalLines([{ msg: 'a', extra: SECRET, t: SECRET, pid: SECRET, p: SECRET }]))).not.toContain(SECRET);
});

test('a structured entry with the PID 0 has none, like a line of the kernel', () => {
  expect(journalLines([{ id: 'kernel', pid: 0, msg: 'a' }])).toMatchObject([{ program: 'kernel', pid: undefined }]);
});

describe('sealed text', () => {
  test('a search finds what is shown, and no part of a secret', () => {
    const [line] = journalLines([`Login with password=${SECRET}`]);
    const found = ['login', '[redacted]', 'dact', SECRET.toLowerCase(), 'password=z', 'other'].map((word) =>
      line?.message.includes(word),
    );
    expect(found).toEqual([true, true, true, false, false, false]);
  });

  test('only the sorting into templates passes a function that sees raw text, as SECURITY.md says', () => {
    const src = new URL('../..', import.meta.url);
    const users = readdirSync(src, { recursive: true, encoding: 'utf8' })
      .map((name) => name.replaceAll('\\', '/'))
      .filter((name) => /(?<!\.test)\.ts$/.test(name))
      .filter((name) => readFileSync(new URL(name, src), 'utf8').includes('.sorter('));
    expect(users).toEqual(['logs/templates.ts']);
  });

  test('sorting by shape and a search without a match redact nothing; reading redacts once', () => {
    const redacted: string[] = [];
    const texts = ['port 1', 'link 1', 'port 2'].map((raw) => new SealedText(raw, (text) => String(redacted.push(text))));
    expect(texts.map(SealedText.sorter((text) => text.replace(/\d/g, '')))).toEqual([0, 1, 0]);
    expect(texts.some((text) => text.includes('disk'))).toBe(false);
    expect([texts[0]?.text, texts[0]?.text]).toEqual(['1', '1']);
    expect(redacted).toEqual(['port 1']);
  });
});
