import { expect, it } from 'vitest';
import { wordFor } from './shell-word.ts';

it.each([
  ['101:scsi1', '101:scsi1'],
  ['--settings', '--settings'],
  ['', '""'],
  ['last night', '"last night"'],
  ["it's", `"it's"`],
  ['a,b', '"a,b"'],
  ['@home', '"@home"'],
  ['a&b|c>d^e;f', '"a&b|c>d^e;f"'],
  ['C:\\Program Files (x86)\\', '"C:\\Program Files (x86)\\\\"'],
  ['\\\\nas\\backup$\\a', '"\\\\nas\\backup$\\a"'],
])('on Windows, %j is written %s', (word, written) => {
  expect(wordFor('win32', word)).toBe(written);
});

it.each([
  ['$(calc)', '"?(calc)"'],
  ['$env:PATH', '"?env:PATH"'],
  ['a" & calc', '"a? & calc"'],
  ['a”; calc', '"a?; calc"'],
  ['a`', '"a?"'],
  ['%PATH%', '"?PATH?"'],
  ['a\r\ncalc', '"a??calc"'],
])("on Windows, %j can't leave its quotes or be expanded", (word, written) => {
  expect(wordFor('win32', word)).toBe(written);
});
