import { expect, test } from 'vitest';
import { shortNotes } from './short-notes.ts';

test('HTML is reduced to its words', () => {
  const html =
    "<div align='center'>\n  <a href='https://example.com'><img src='x.png'/></a>\n  <h2 style='margin: 0'>Wiki &amp; blog</h2>\n</div>";
  expect(shortNotes(html)).toBe('Wiki & blog');
});

test('a placeholder is not a tag', () => {
  expect(shortNotes('ssh <user>@host')).toBe('ssh <user>@host');
});

test('a secret that only shows without the markup is hidden', () => {
  expect(shortNotes('<td>password:</td><td>Tr0ub4dor-x91</td>')).toBe('password: [redacted]');
});

test('hides the key in a link that has an entity before it', () => {
  const shown = shortNotes('https://files.example.com/x?q=&quot;a&quot;&s=Wm4Kp9Zt2Qx7Lr5Bv8');
  expect(shown).toBe('https://files.example.com/x?q="a"&s=[redacted]');
});

test("a password's label isn't hidden with the link before it", () => {
  const shown = shortNotes('https://a.example.com/Wm4Kp9Zt2Qx7&nbsp;password is <b>Tr0ub4dor-x91</b>');
  expect(shown).toBe('https://a.example.com/[redacted] password is [redacted]');
});
