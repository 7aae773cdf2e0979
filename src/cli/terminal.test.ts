import { describe, expect, it } from 'vitest';
import { alignColumns, hangingColumns, paintFor, widthOf, wrapWords } from './terminal.ts';

describe('paintFor', () => {
  it('uses colour only on a terminal, and not with NO_COLOR', () => {
    expect(paintFor({ isTTY: true }, {}).good('x')).toBe('\u001b[32mx\u001b[39m');
    expect(paintFor({ isTTY: true }, { NO_COLOR: '1' }).good('x')).toBe('x');
    expect(paintFor({ isTTY: true }, { TERM: 'dumb' }).good('x')).toBe('x');
    expect(paintFor({}, {}).good('x')).toBe('x');
  });
});

describe('layout', () => {
  it('has a default width without a terminal, and a minimum width', () => {
    expect([widthOf({}), widthOf({ columns: 3 }), widthOf({ columns: 200 })]).toEqual([100, 40, 200]);
  });

  it('aligns all columns but the last', () => {
    expect(
      alignColumns([
        ['a', 'bbb', 'c'],
        ['aaaa', 'b', ''],
      ]),
    ).toEqual(['a     bbb  c', 'aaaa  b']);
  });

  it('wraps at spaces, and never splits a long word', () => {
    expect(wrapWords('one two three', 7)).toEqual(['one two', 'three']);
    expect(wrapWords('x 12345678901 y', 5)).toEqual(['x', '12345678901', 'y']);
    expect(wrapWords('', 5)).toEqual([]);
  });

  it('wraps the last column with a hanging indent', () => {
    expect(
      hangingColumns(
        [
          ['ab', 'one two three four five six seven'],
          ['c', ''],
        ],
        34,
      ),
    ).toEqual([['ab  one two three four five six', '    seven'], ['c']]);
  });
});
