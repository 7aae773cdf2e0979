import { expect, test } from 'vitest';
import { journalEntry } from '../../test/support/journal-entry.ts';
import { createTemplateSorter } from './templates.ts';

const wordFor = (n: number): string => [...String(n)].map((digit) => 'ghijklmnop'[Number(digit)]).join('');

function sorterAfter(count: number, line: (n: number) => string) {
  const sort = createTemplateSorter();
  const templates = new Set(Array.from({ length: count }, (_, n) => sort(journalEntry(0, line(n)))));
  return { size: templates.size, sort: (next: string) => sort(journalEntry(0, next)) };
}

test('lines that differ in figures, ids and paths are one template', () => {
  expect(sorterAfter(50, (n) => `pmxcfs[1]: job ${n}f3 took ${n}.5 s on /var/${wordFor(n)}`).size).toBe(1);
});

test('devices that differ only in a hexadecimal letter stay apart', () => {
  expect(sorterAfter(2, (n) => `kernel: igb 0000:0${'ab'[n]}:00.0: read at 0x1${'cd'[n]} failed`).size).toBe(2);
});

test('endless variety is counted together, and leaves room for trouble', () => {
  const { size, sort } = sorterAfter(500, (n) => `myapp[1]: ${wordFor(n)}`);
  expect(size).toBe(301);
  expect(sort('myapp[1]: read failed')).not.toBe(sort('myapp[1]: write failed'));
});

test('endless addresses leave room for other shapes', () => {
  const { size, sort } = sorterAfter(400, (n) => `kernel: martian source 10.0.${n >> 8}.${n & 255}`);
  expect(size).toBe(301);
  expect(sort('kernel: I/O error, dev sda, sector 8').fault).toEqual({ kind: 'disk', device: 'sda', volume: 'sda' });
});
