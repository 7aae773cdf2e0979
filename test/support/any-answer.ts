/** Generators of awkward answers, for property tests. */
import fc from 'fast-check';
import type { Answer } from '../../src/answer/answer.ts';
import type { Cell, Columns, Kind, OutputSpec } from '../../src/answer/spec.ts';
import type { ErrorKind } from '../../src/api/errors.ts';
import type { Gaps } from '../../src/api/reading.ts';

const KINDS: readonly Kind[] = ['text', 'int', 'number', 'bytes', 'percent', 'duration', 'time', 'rate', 'bool', 'list'];
const ERRORS: readonly ErrorKind[] = ['timeout', 'forbidden', 'node-unreachable', 'upstream'];
const BITS = [
  'a',
  'Zz',
  ' ',
  '\n',
  '\t',
  '"',
  '\\',
  '\u0000',
  '\u001b[31m',
  'é',
  '😀',
  '\ud83d',
  '\u202e',
  'Problem: ',
  '## ',
  '[redacted]',
  '0',
];

export const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));

const oneIn = <T, U>(chances: number, rare: fc.Arbitrary<T>, usual: fc.Arbitrary<U>) =>
  fc.oneof({ arbitrary: usual, weight: chances - 1 }, { arbitrary: rare, weight: 1 });

/** A list of any length from a few drawn items, which repeat: drawing each item of a long list would take most of the time. */
export function repeating<T>(item: fc.Arbitrary<T>, length: fc.Arbitrary<number>): fc.Arbitrary<T[]> {
  return fc.tuple(fc.array(item, { minLength: 1, maxLength: 7 }), length).map(([items, count]) =>
    times(Math.ceil(count / items.length), () => items)
      .flat()
      .slice(0, count),
  );
}

/** Usually short, occasionally as long as `most`. */
const listOf = <T>(item: fc.Arbitrary<T>, most: number) => repeating(item, oneIn(10, fc.nat(most), fc.nat(11)));
const noneOr = <T>(list: fc.Arbitrary<T[]>) => fc.oneof(fc.constant<T[]>([]), list);
const sometimes = <T>(chances: number, value: fc.Arbitrary<T>) => oneIn(chances, value, fc.constant(undefined));

export const words = (most: number) => listOf(fc.constantFrom(...BITS), most).map((bits) => bits.join(''));

const anyNumber = fc.oneof(
  { arbitrary: fc.constantFrom(0, 1, -1, 1.8e9, 2 ** 64, 1e300, 1e-9, Number.NaN, Number.POSITIVE_INFINITY), weight: 9 },
  fc.nat(1e6).map((n) => n / 1e6),
  fc.nat(1e9).map((n) => n / 1e3),
);
const VALUES: Partial<Record<Kind, fc.Arbitrary<Cell>>> = {
  text: words(3000),
  bool: fc.boolean(),
  list: listOf(words(100), 300),
};
const anyCell = (kind: Kind): fc.Arbitrary<Cell> => oneIn(5, fc.constantFrom(undefined, null), VALUES[kind] ?? anyNumber);

export const anyColumns: fc.Arbitrary<Columns> = fc
  .array(fc.constantFrom(...KINDS), { minLength: 1, maxLength: 14, size: 'max' })
  .map((kinds) => Object.fromEntries(kinds.map((kind, i) => [`col${i}`, { kind }])));

export const anyRow = (columns: Columns): fc.Arbitrary<Record<string, Cell>> =>
  fc.record(Object.fromEntries(Object.entries(columns).map(([key, { kind }]) => [key, anyCell(kind)])));

const anyProblem = fc.record({
  place: oneIn(10, fc.constant(undefined), fc.record({ vmid: sometimes(3, fc.nat(900)), storage: sometimes(5, words(50)) })),
  kind: fc.constantFrom(...ERRORS),
  message: fc.oneof(fc.constant('no answer'), words(1000)),
  needs: sometimes(
    5,
    words(300).map((privilege) => ({ privilege, path: '/' })),
  ),
});

export const anyGaps: fc.Arbitrary<Gaps> = fc.record({
  omissions: noneOr(fc.tuple(fc.record({ cause: fc.constantFrom('unread', 'unsure'), why: sometimes(3, words(2000)) }))),
  problems: noneOr(listOf(anyProblem, 600)).map((problems) =>
    problems.map(({ place, ...rest }, i) => {
      const { vmid, storage } = place ?? {};
      const where = {
        node: `pve${i % 500}`,
        ...(vmid === undefined ? {} : { vmid }),
        ...(storage === undefined ? {} : { storage }),
      };
      return { ...rest, where: place === undefined ? {} : where };
    }),
  ),
  hidden: noneOr(listOf(words(400), 600)).map((whats) =>
    whats.map((what, i) => ({ what, privilege: 'Sys.Audit', path: `/nodes/${i}` })),
  ),
});

interface Section {
  readonly spec: OutputSpec[string];
  readonly data: NonNullable<Answer['sections'][string]>;
}

const anyTable = anyColumns.chain((columns) =>
  fc.tuple(listOf(anyRow(columns), 400), fc.boolean()).map(
    ([rows, isPaged]): Section => ({
      spec: { form: 'table', columns },
      data: isPaged ? { rows, key: (row) => [String(row.col0 ?? '')] } : rows,
    }),
  ),
);
const anyRecord = anyColumns.chain((columns) =>
  anyRow(columns).map((data): Section => ({ spec: { form: 'record', columns }, data })),
);
const anyEntries = listOf(fc.tuple(words(200), fc.oneof(...KINDS.map(anyCell))), 300).map(
  (entries): Section => ({
    spec: { form: 'entries' },
    data: Object.fromEntries(entries.map(([key, cell], i) => [`${key}${i}`, cell])),
  }),
);
const anyProse = listOf(words(600), 600).map((lines): Section => ({ spec: { form: 'prose' }, data: lines.join('\n') }));

/** An answer with up to seven sections of any form, and its declaration. */
export const anyAnswer: fc.Arbitrary<{ output: OutputSpec; answer: Answer }> = fc
  .record({
    parts: fc.array(fc.oneof(anyTable, anyRecord, anyEntries, anyProse), { maxLength: 7 }),
    headline: words(20_000),
    subline: words(20_000),
    gaps: anyGaps,
    notes: listOf(words(800), 80),
    next: listOf(words(800), 80),
  })
  .map(({ parts, ...frame }) => {
    // One section has the name of a key in the answer's frame.
    const named = parts.map((part, i) => ({ ...part, name: i === 3 ? 'notes' : `section${i}` }));
    return {
      output: Object.fromEntries(named.map(({ name, spec }) => [name, spec])),
      answer: { ...frame, sections: Object.fromEntries(named.map(({ name, data }) => [name, data])) },
    };
  });
