import { expect, test } from 'vitest';
import { grepLines } from './grep-lines.ts';
import { compilePattern } from './pattern.ts';

const log = (...lines: string[]) => lines.map((text, at) => ({ n: at + 1, text }));
const LOG = log(
  'INFO: pvedaemon[812] runs as (root)',
  '2026-11-30 06:00:01 ERROR: write to sdb failed (os error 5)',
  'WARN: pvedaemon8 has root on 10.0.0.1',
  'INFO: wrote 10000001 bytes with filter sd[a-z]',
);

test.each<[string, number[]]>([
  ['pvedaemon[812]', [1]],
  ['(?:pvedaemon[812])', [3]],
  ['(root)', [1]],
  ['10.0.0.1', [3]],
  ['(os error|warn', [2, 3]],
  ['error|warn', [2, 3]],
  ['"error|warn"', [2, 3]],
  ['write.*failed', [2]],
  ['sd[bc]', [2]],
  ["'root'", []],
  ['to sd.{,2} failed', [2]],
  ['Nov 30 06:00:01 pve1 ERROR: write', [2]],
  ['2026-11-30T07:00:01+01:00 pve1 ERROR: write', [2]],
  ['(?i)(error|warn):', [2, 3]],
  [String.raw`\(error\|warn\):`, [2, 3]],
  ['(error|warn).*(sdb|sdc)', [2]],
  ['pvedaemon[812]|sd[bc]', [1, 2]],
  ['sd[a-z]', [2, 4]],
  ['[[:digit:]]{8}', [4]],
  ['^ERROR', [2]],
  ['*', [1, 2, 3, 4]],
  ['[sdc]', []],
  ['|', []],
])('%s', async (grep, wanted) => {
  expect((await grepLines(LOG, grep)).lines.map(({ n }) => n)).toEqual(wanted);
});

test('a note says how the search was read, unless it is plain text', async () => {
  const greps = ['root', 'absent', '(root)', 'sd[bc]', 'sd[xy]', 'root|sd[x-', 'a(?!b)', String.raw`(o)\1`, '.{999}', '-i root'];
  const searches = await Promise.all(greps.map((grep) => grepLines(LOG, grep)));
  expect(searches.flatMap(({ notes }) => notes)).toMatchInlineSnapshot(`
    [
      ""(root)" matched as literal text; in (?:…), it is read only as a regular expression.",
      ""sd[bc]" matched as a regular expression.",
      ""sd[xy]" was searched as literal text and as a regular expression.",
      ""sd[x-" was searched only as literal text, because it was not understood as a regular expression (missing closing ]).",
      ""a(?!b)" was searched only as literal text, because it was not understood as a regular expression (look-ahead and look-behind aren't supported).",
      ""(o)\\1" was searched only as literal text, because it was not understood as a regular expression (invalid escape sequence).",
      "".{999}" was searched only as literal text, because it was not understood as a regular expression (its counts are too high).",
      ""-i root" was searched as literal text: grep= has no options, and its only operator is |.",
    ]
  `);
});

test('slashes around alternatives get a note', async () => {
  expect((await grepLines(LOG, '/error|warn/i')).notes).toHaveLength(1);
});

test('a pattern that would backtrack for ever ends', async () => {
  expect((await grepLines(log(`${'a'.repeat(5_000)}!`), '(a+)+$')).lines).toEqual([]);
});

test.each(['needle', 'ne+dle [0-9]'])('%s keeps its match in the middle of a long line', async (grep) => {
  const flags = '-flag '.repeat(300);
  const { lines } = await grepLines(log('other', `command 'kvm ${flags}-Needle 7 ${flags}' failed`), grep);
  expect(lines).toEqual([{ n: 2, text: expect.stringMatching(/^.{0,12}Needle 7 .{0,590}$/) }]);
});

test.each([
  ['Errors?', 'error'],
  ['link (up|down)', 'link'],
  ['link|port', ''],
  ['(read|write) error on sd[abcdefg]', 'error'],
  ['((a|b) error)?', ''],
  [String.raw`\bsda\b`, 'sda'],
  [String.raw`link\(a|b\)`, ''],
])('every match of %s contains "%s"', async (source, word) => {
  expect((await compilePattern(source)).word).toBe(word);
});
