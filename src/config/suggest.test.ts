import { expect, test } from 'vitest';
import { closest, editDistance } from './suggest.ts';

test('swapping two neighbouring letters counts as one edit', () => {
  expect(editDistance('', 'abc')).toBe(3);
  expect(editDistance('abc', 'abc')).toBe(0);
  expect(editDistance('flase', 'false')).toBe(1);
  expect(editDistance('kitten', 'sitting')).toBe(3);
  expect(editDistance('VERIFY_SSL', 'VERIFY_TLS')).toBe(2);
});

test('longer words tolerate more typos than short ones', () => {
  expect(closest('URI', ['URL', 'TIMEOUT'])).toBe('URL');
  expect(closest('HOST', ['URL', 'TIMEOUT'])).toBeUndefined();
  expect(closest('frewal', ['firewall', 'metrics'])).toBe('firewall');
  expect(closest('x'.repeat(100_000), ['firewall'])).toBeUndefined();
});

test('a word that differs only in case always matches, however short', () => {
  expect(closest('PVE1', ['pve2', 'pve1'])).toBe('pve1');
  expect(closest('A', ['b', 'a'])).toBe('a');
});
