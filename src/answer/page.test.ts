import { describe, expect, it } from 'vitest';
import { describeProgress, inOrder, pageOf, progressOf } from './page.ts';
import type { SortKey } from './spec.ts';

interface Row {
  readonly a: number;
  readonly b: string;
}

const key = ({ a, b }: Row): SortKey => (a < 0 ? [a] : [a, b]);
/** Uses few distinct values, so that there are many duplicate keys and some identical rows. */
const rows: readonly Row[] = Array.from({ length: 60 }, (_, i) => ({
  a: ((i * 7) % 5) - 1,
  b: ['x', 'yy', 'long'.repeat(40)][(i * 11) % 3] ?? '',
}));

describe('paging pre-sorted rows', () => {
  const ordered = inOrder(rows, key);

  it('keeps every row when sorting', () => {
    const texts = (all: readonly Row[]) => all.map((row) => JSON.stringify(row)).sort();
    expect(texts(ordered)).toEqual(texts(rows));
  });

  it.each([1, 2, 7, 59, 60, 61, undefined])('matches paging unsorted rows, on every page: limit %s', (limit) => {
    let after: SortKey | undefined;
    const seen: Row[] = [];
    for (let turn = 0; turn <= rows.length; turn += 1) {
      const slow = pageOf({ rows, key }, { after, limit });
      const fast = pageOf({ rows: ordered, key, ordered: true }, { after, limit });
      expect(fast).toEqual({ ...slow, unfinished: undefined });
      seen.push(...fast.rows.map(({ row }) => row));
      after = fast.rows.at(-1)?.key;
      if (after === undefined || fast.rows.length === fast.available) break;
    }
    expect(seen).toEqual(ordered);
  });

  it('gives the same page after any key, even one that matches no row', () => {
    const positions: SortKey[] = [[-5], [-1], [-1, 3], [0], [0, 'x', 2], [0, 'z'], [1, 'yy'], [9], ['text'], [0, 'x', 2, 2]];
    for (const after of positions) {
      for (const limit of [1, 5]) {
        const slow = pageOf({ rows, key }, { after, limit });
        expect(pageOf({ rows: ordered, key, ordered: true }, { after, limit })).toEqual({ ...slow, unfinished: undefined });
      }
    }
  });

  it('examines only a few rows', () => {
    const many = Array.from({ length: 5_000 }, (_, a) => ({ a, b: '' }));
    let looks = 0;
    const counted = (row: Row): SortKey => {
      looks += 1;
      return key(row);
    };
    const page = pageOf({ rows: many, key: counted, ordered: true }, { after: [2_500, ''], limit: 20 });
    expect(page).toMatchObject({ before: 2_501, available: 2_499, of: 5_000 });
    expect(looks).toBeLessThan(80);
  });
});

it.each([false, true])('names the rows in the total: ordered %s', (ordered) => {
  const page = pageOf({ rows: [1, 2, 3], key: (row) => [row], ordered, rowsName: 'alarms' }, { limit: 1 });
  expect(describeProgress(progressOf(page, 1), 'findings')).toBe('Showing 1 of the 3 alarms.');
});
