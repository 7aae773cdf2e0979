import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { excerptOf, excerptText } from './log-excerpt.ts';

const WORDING = { harmless: [], vague: [], errors: [] };
const log = (...texts: string[]) => texts.map((text, i) => ({ n: i + 1, text }));
const excerpt = (...texts: string[]) => excerptOf(log(...texts), WORDING).map(({ text }) => text);
const many = (count: number, line: (i: number) => string) => Array.from({ length: count }, (_, i) => line(i));
const progress = many(100, (i) => `INFO: ${i}% (${i * 90} ${i < 10 ? 'MiB' : 'GiB'} of 32 GiB) in 1m ${i}s`);
const steps = many(20, (i) => `step ${String.fromCharCode(103 + i)}`);

describe('an excerpt', () => {
  test('has an error from the middle with what precedes it, and no progress', () => {
    const lines = ['opening', 'the tape is elsewhere', ...progress, 'ERROR: write failed', ...progress, 'TASK ERROR: job errors'];
    expect(excerpt(...lines)).toEqual(['opening', 'the tape is elsewhere', 'ERROR: write failed', 'TASK ERROR: job errors']);
  });

  test('has the step before an error even if an earlier guest logged it too', () => {
    const lines = excerptOf(log('freezing', ...steps, 'freezing', 'ERROR: got timeout', 'end'), WORDING);
    expect(lines.map(({ n }) => n)).toEqual([21, 22, 23, 24]);
  });

  test('has the warnings', () => {
    expect(excerpt('WARN: enable nesting', ...steps, 'TASK WARNINGS: 1')).toEqual([
      'WARN: enable nesting',
      ...steps.slice(-2),
      'TASK WARNINGS: 1',
    ]);
  });

  test('keeps the one error that is unlike hundreds of others', () => {
    const chunks = (from: number) => many(300, (i) => `can't verify chunk ${from + i}`);
    const lines = excerpt(...chunks(0), 'read failed: Input/output error', ...chunks(300), 'TASK ERROR: verification failed');
    expect(lines).toContain('read failed: Input/output error');
    expect(lines).toHaveLength(12);
  });

  test('has a repeated line once', () => {
    expect(excerpt(...many(50, (i) => `2026-01-10 10:00:${10 + i} access denied`), 'end')).toHaveLength(2);
  });

  test('keeps a percentage that is not progress, and how far a task got', () => {
    expect(excerpt('the pool is 100% full', ...progress)).toEqual(['the pool is 100% full', progress.at(-1)]);
  });

  test('shortens a long line in the middle', () => {
    expect(excerpt(`copy failed: ${'x '.repeat(900)}disk full`)[0]).toMatch(/^copy failed: .{200,280}disk full$/);
  });

  test('has at most 12 lines, in order, and always the last', () => {
    const line = fc.constantFrom(...steps, ...steps.map((s) => `${s} is invalid`), ...steps.map((s) => `WARN: ${s}`), '3%');
    const holds = (texts: string[]): void => {
      const numbers = excerptOf(log(...texts), WORDING).map(({ n }) => n);
      expect(numbers.length).toBeLessThanOrEqual(12);
      expect(numbers).toEqual([...new Set(numbers)].sort((a, b) => a - b));
      expect(numbers.at(-1)).toBe(texts.length);
    };
    fc.assert(fc.property(fc.array(line, { minLength: 1, size: 'medium' }), holds), { seed: 1 });
  });

  test('is not quoted if it only repeats the result', () => {
    expect(excerptText(log('TASK ERROR: no such storage'))).toBeUndefined();
  });
});
