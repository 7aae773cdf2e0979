import { describe, expect, it } from 'vitest';
import { allocate, buildUpTo, fitToBudget, type Part } from './budget.ts';

const claim = (full: number, min = 0, weight = 1) => ({ full, min, weight });

describe('allocate', () => {
  it.each([
    ['everything fits', 100, [claim(10), claim(20)], [10, 20]],
    ['small claims get everything, big ones share the rest', 100, [claim(1000), claim(10), claim(1000)], [45, 10, 45]],
    ['space is shared by weight', 90, [claim(1000, 0, 2), claim(1000, 0, 1)], [60, 30]],
    ['minimums are allocated first', 100, [claim(1000, 60), claim(1000, 0)], [80, 20]],
    ["minimums are allocated even if they don't fit", 10, [claim(50, 20), claim(50, 20)], [20, 20]],
    ['no claims', 10, [], []],
  ])('%s', (_, room, claims, grants) => expect(allocate(room, claims)).toEqual(grants));

  it('never allocates more than is available, provided the minimums fit', () => {
    for (let n = 1; n < 12; n += 1) {
      const claims = Array.from({ length: n }, (_, i) => claim((i * 7919) % 500, (i * 31) % 20, (i % 4) + 1));
      const sum = allocate(400, claims).reduce((a, b) => a + b, 0);
      expect(sum).toBeLessThanOrEqual(400);
    }
  });
});

describe('fitted', () => {
  /** Builds a part with equal-length lines and a 5-character truncation notice. */
  const part = (lines: number, length: number, other: Partial<Part> = {}): Part => ({
    weight: 1,
    fixedChars: 0,
    sizes: Array.from({ length: lines }, () => length),
    units: lines,
    minUnits: 0,
    noticeChars: () => 5,
    ...other,
  });
  /** Builds dummy text as long as the rendered answer would be. `frame` is the length of the fixed text around the parts. */
  const compose = (parts: readonly Part[], frame: (shown: readonly number[]) => number) => (shown: readonly number[]) => {
    const sizes = parts.map((each, index) => {
      const count = shown[index] ?? 0;
      return (
        each.fixedChars +
        each.sizes.slice(0, count).reduce((a, b) => a + b, 0) +
        (count < each.units ? each.noticeChars(count) : 0)
      );
    });
    return { text: 'x'.repeat(frame(shown) + sizes.reduce((a, b) => a + b, 0)), shown };
  };

  it.each<[string, number, Part[], number, number[]]>([
    ['everything that fits, to the last character', 110, [part(10, 10)], 10, [10]],
    ['only whole units, leaving room for the note about the missing ones', 109, [part(10, 10)], 10, [9]],
    ['all of a small part beside a huge one', 100, [part(2, 10), part(50, 10)], 0, [2, 7]],
    ['more of the part with the higher weight', 100, [part(50, 10, { weight: 2 }), part(50, 10)], 0, [6, 3]],
    ['the minimum, however little room there is', 30, [part(5, 40, { minUnits: 1 }), part(5, 10)], 0, [1, 0]],
    ['the units that were built, and counts the others as missing', 1000, [part(10, 10, { units: 99 })], 0, [10]],
  ])('shows %s', (_, room, parts, frame, shown) => {
    expect(
      fitToBudget(
        parts,
        room,
        compose(parts, () => frame),
      ).shown,
    ).toEqual(shown);
  });

  it('allows for the surrounding text, which grows when parts are truncated', () => {
    const parts = [part(100, 10), part(100, 7, { weight: 3, fixedChars: 20 })];
    for (let room = 150; room < 2000; room += 37) {
      const draft = fitToBudget(
        parts,
        room,
        compose(parts, (shown) => 30 + shown.filter((count) => count < 100).length * 45),
      );
      expect(draft.text.length).toBeLessThanOrEqual(room);
      expect(draft.text.length, 'little is wasted').toBeGreaterThan(Math.min(room, 1750) - 40);
    }
  });

  it('builds no more than could fit', () => {
    expect(
      buildUpTo(
        25,
        [1, 2, 3, 4, 5],
        (n) => 'x'.repeat(n * 5),
        (text) => text.length,
      ),
    ).toHaveLength(3);
  });
});
