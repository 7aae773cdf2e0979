import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anyAnswer, anyColumns, anyGaps, anyRow, repeating, times, words } from '../../test/support/any-answer.ts';
import { summed } from '../../test/support/summed.ts';
import type { Answer, RenderOptions } from './answer.ts';
import { decodeCursor, encodeCursor, type Position } from './cursor.ts';
import { outputSchema } from './output-schema.ts';
import { renderAnswer } from './render.ts';
import type { Cell, Columns, OutputSpec, Paged, SortKey } from './spec.ts';
import { columnKey, sectionKey } from './structured-shape.ts';

const runs = (numRuns: number) => ({ seed: 1, numRuns, unbiased: true });
const anyLimit = (most: number) => fc.option(fc.integer({ min: 1, max: most }), { nil: undefined, freq: 2 });

const scope = { tool: 'list_things', args: {}, identity: 'someone' };
const cursorFor = (after: SortKey, before: number) => encodeCursor({ ...scope, after, before, asked: 1_800_000_000 });
const base = { now: 1.8e12, redacted: 0, cursorFor };

describe('any answer', () => {
  it('stays within the length limit and matches its schema, in both forms', () => {
    const property = fc.property(
      anyAnswer,
      fc.constantFrom(1000, 1500, 3000, 10_000, 40_000),
      fc.nat(2),
      anyLimit(50),
      ({ output, answer }, maxChars, redacted, limit) => {
        const options = { ...base, maxChars, redacted, limit };

        const { text } = renderAnswer(output, answer, { ...options, form: 'text' });
        expect(text.length, 'text').toBeLessThanOrEqual(maxChars);
        expect(text, 'whole characters').not.toMatch(/\p{Surrogate}/u);
        if (summed(answer.gaps).coverage !== 'complete') expect(text, 'coverage').toMatch(/^(Problem|Hidden|Coverage)/m);
        if (answer.gaps.problems.length > 0) expect(text, 'problems').toMatch(/^Problem/m);
        if (answer.gaps.hidden.length > 0) expect(text, 'hidden').toMatch(/^Hidden/m);

        const rendered = renderAnswer(output, answer, { ...options, form: 'structured' });
        expect(rendered.text.length, 'structured').toBeLessThanOrEqual(maxChars);
        expect(JSON.parse(rendered.text), 'same').toEqual(rendered.structured);
        const { coverage, coverage_why, problems, hidden, shown = {} } = rendered.structured ?? {};
        const silent = JSON.stringify([coverage_why ?? null, problems, hidden, shown]) === '[null,[],[],{}]';
        expect(silent && coverage !== 'complete', 'silent').toBe(false);
        const parsed = outputSchema(output).safeParse(rendered.structured);
        expect(parsed.error, 'schema').toBeUndefined();
      },
    );
    fc.assert(property, runs(120));
  });

  it('keeps the text within the length limit, however small', () => {
    const property = fc.property(anyAnswer, ({ output, answer }) => {
      for (const maxChars of [0, 1, 10, 50, 137, 400, 700]) {
        const { text } = renderAnswer(output, answer, { ...base, maxChars, form: 'text' });
        expect(text.length).toBeLessThanOrEqual(maxChars);
      }
    });
    fc.assert(property, runs(40));
  });

  it('has only declared keys in its rows', () => {
    const property = fc.property(anyAnswer, ({ output, answer }) => {
      const { structured } = renderAnswer(output, answer, { ...base, maxChars: 40_000, form: 'structured' });
      for (const [name, section] of Object.entries(output)) {
        const rows = structured?.[sectionKey(name)];
        if (section.form !== 'table' || !Array.isArray(rows)) continue;
        const allowed = Object.entries(section.columns).map(([key, { kind }]) => columnKey(key, kind));
        for (const each of rows) expect(allowed).toEqual(expect.arrayContaining(Object.keys(each)));
      }
    });
    fc.assert(property, runs(60));
  });
});

/** Extracts the row ids and the cursor from a text or structured answer. */
function readPage(rendered: { text: string; structured?: Record<string, unknown> }): {
  ids: string[];
  cursor: string | undefined;
} {
  const { structured, text } = rendered;
  if (structured === undefined) {
    const ids = [...text.matchAll(/^(id-\d+)(?:\t|$)/gm)].map((match) => match[1] ?? '');
    return { ids, cursor: /cursor="([\w-]+)"$/.exec(text)?.[1] };
  }
  const rows = structured.things;
  const ids = Array.isArray(rows) ? rows.map((each) => String(each.id)) : [];
  return { ids, cursor: typeof structured.cursor === 'string' ? structured.cursor : undefined };
}

function follow(output: OutputSpec, answer: Answer, options: Omit<RenderOptions, 'after'>): string[] {
  const seen: string[] = [];
  let at: Partial<Position> = {};
  for (let page = 0; page < 2000; page += 1) {
    const rendered = renderAnswer(output, answer, { ...options, after: at.after, before: at.before });
    expect(rendered.text.length).toBeLessThanOrEqual(options.maxChars);
    const { ids, cursor } = readPage(rendered);
    seen.push(...ids);
    if (cursor === undefined) return seen;
    expect(ids.length).toBeGreaterThan(0);
    at = decodeCursor(cursor, scope);
    expect(at.before).toBe(seen.length);
  }
  throw new Error('the cursors do not end');
}

describe('following cursors', () => {
  const anyPart = fc.oneof(fc.integer({ min: -2, max: 2 }), words(400));
  const anyList = anyColumns.chain((columns) =>
    fc.record({
      columns: fc.constant(columns),
      cells: repeating(anyRow(columns), fc.nat(200)),
      prefixes: fc.array(fc.tuple(anyPart, anyPart), { minLength: 1, maxLength: 12 }),
      hasDuplicates: fc.constantFrom(false, false, false, false, true),
    }),
  );
  const anyFrame = fc.record({ log: words(5000), gaps: anyGaps, note: words(500) });

  it('reaches every row exactly once, in order, in both forms', () => {
    const property = fc.property(
      anyList,
      anyFrame,
      fc.constantFrom(1000, 2000, 4000, 10_000),
      anyLimit(40),
      (list, { log, gaps, note }, maxChars, limit) => {
        const of: Columns = { id: { kind: 'text' }, ...list.columns };
        const output: OutputSpec = { things: { form: 'table', columns: of }, log: { form: 'prose' } };
        const things = list.cells.map((more, i) => {
          // Many keys share a prefix; the index makes them unique.
          const prefix = list.prefixes[i % list.prefixes.length] ?? [];
          return { id: `id-${i}`, order: list.hasDuplicates ? prefix.slice(0, 1) : [...prefix, i], more };
        });
        const orders = new Map(things.map((thing) => [thing.id, thing.order]));
        const rows = things.map((thing) => ({ ...thing.more, id: thing.id }));
        const paged: Paged<Readonly<Record<string, Cell>>> = {
          rows,
          key: (each) => orders.get(String(each.id)) ?? [],
        };
        const answer: Answer = { headline: 'things', sections: { things: paged, log }, gaps, notes: [note] };
        for (const form of ['text', 'structured'] as const) {
          const seen = follow(output, answer, { ...base, maxChars, limit, form });
          expect(seen.length, form).toBe(things.length);
          expect(new Set(seen).size, form).toBe(things.length);
          const shuffled = { ...answer, sections: { ...answer.sections, things: { ...paged, rows: [...paged.rows].reverse() } } };
          expect(follow(output, shuffled, { ...base, maxChars, limit, form }), 'shuffled').toEqual(seen);
        }
      },
    );
    fc.assert(property, runs(20));
  });

  it('neither skips nor repeats rows if the data changes between pages', () => {
    const output: OutputSpec = { things: { form: 'table', columns: { id: { kind: 'text' } } } };
    const answer = (ids: readonly number[]): Answer => ({
      headline: 'things',
      sections: { things: { rows: ids.map((id) => ({ id: `id-${id}` })), key: (each) => [Number(String(each.id).slice(3))] } },
      gaps: { problems: [], hidden: [], omissions: [] },
    });
    const options = { ...base, maxChars: 1000, form: 'text', limit: 2 } as const;
    const first = readPage(renderAnswer(output, answer([1, 3, 5, 7]), options));
    expect(first.ids).toEqual(['id-1', 'id-3']);
    const { after } = decodeCursor(first.cursor ?? '', scope);
    // Before the second page is fetched, row 3 is removed and rows 2 and 4 are added.
    expect(readPage(renderAnswer(output, answer([1, 2, 4, 5, 7]), { ...options, after })).ids).toEqual(['id-4', 'id-5']);
  });
});

describe('the same answer', () => {
  const anyTable = anyColumns.chain((of) => fc.record({ of: fc.constant(of), cells: repeating(anyRow(of), fc.constant(200)) }));

  it('renders as the same text, whatever the order of rows, problems and keys', () => {
    const property = fc.property(
      anyTable,
      repeating(words(50), fc.constant(30)),
      anyGaps,
      fc.infiniteStream(fc.nat()),
      ({ of, cells }, values, missing, places) => {
        const output: OutputSpec = {
          things: { form: 'table', columns: { id: { kind: 'text' }, ...of } },
          config: { form: 'entries' },
        };
        const rows = cells.map((row, i): Record<string, Cell> => ({ ...row, id: `id-${i}` }));
        const entries = values.map((value, i) => [`key${i}`, value] as const);
        const build = (turn: <T>(list: readonly T[]) => readonly T[]): Answer => ({
          headline: 'things',
          sections: {
            things: { rows: turn(rows), key: (each) => [String(each.col0 ?? ''), String(each.id)] },
            config: Object.fromEntries(turn(entries)),
          },
          gaps: { ...missing, problems: turn(missing.problems), hidden: turn(missing.hidden) },
        });
        const shuffle = <T>(items: readonly T[]) =>
          items
            .map((item) => ({ item, at: places.next().value }))
            .sort((a, b) => a.at - b.at)
            .map(({ item }) => item);
        for (const form of ['text', 'structured'] as const) {
          const options = { ...base, form, maxChars: 4000 };
          expect(renderAnswer(output, build(shuffle), options).text, form).toBe(
            renderAnswer(
              output,
              build((list) => list),
              options,
            ).text,
          );
        }
      },
    );
    fc.assert(property, runs(40));
  });
});

it('rendering ten thousand rows reads little more than is shown', () => {
  const output: OutputSpec = { things: { form: 'table', columns: { id: { kind: 'int' }, name: { kind: 'text' } } } };
  let reads = 0;
  const rows = times(10_000, (id) => ({
    id,
    get name() {
      reads += 1;
      return `thing ${id}`;
    },
  }));
  const answer: Answer = {
    headline: 'x',
    sections: { things: { rows, key: (each) => [Number(each.id)] } },
    gaps: { problems: [], hidden: [], omissions: [] },
  };
  for (const form of ['text', 'structured'] as const) renderAnswer(output, answer, { ...base, form, maxChars: 10_000 });
  expect(reads).toBeGreaterThan(200);
  expect(reads).toBeLessThan(2000);
});
