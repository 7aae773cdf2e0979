import { describe, expect, it } from 'vitest';
import { NO_GAPS } from '../api/reading.ts';
import type { Answer, Rendered, RenderOptions } from './answer.ts';
import { decodeCursor, encodeCursor } from './cursor.ts';
import { renderAnswer } from './render.ts';
import { entries, list, type OutputSpec, prose, record, table, text, verbatim, whole } from './spec.ts';
import { withoutCursor } from './text-lines.ts';

const output: OutputSpec = {
  state: record({ level: text(), members: list() }),
  sets: table({ name: text(), items: list(), value: verbatim(text()), command: whole(text()) }),
  options: entries(),
  log: prose(),
};
const scope = { tool: 'get_things', args: {}, identity: 'someone' };
const REST = /get_things cursor=\\?"([\w-]+)/;

const items = (count: number, prefix = 'item') => Array.from({ length: count }, (_, index) => `${prefix}${index}x`);
const rowsOf = (count: number, itemCount = 1) => items(count, 'set').map((name) => ({ name, items: items(itemCount, name) }));

function render(sections: Answer['sections'], options: Partial<RenderOptions> = {}, cursor?: string): Rendered {
  const offerRest: RenderOptions['offerRest'] = (rest) => {
    const created = encodeCursor({ ...scope, after: [], before: 0, asked: 0, rest });
    return { cursor: created, call: `get_things cursor="${created}"` };
  };
  const rest = cursor === undefined ? undefined : decodeCursor(cursor, scope).rest;
  const base = { form: 'text', maxChars: 3_000, now: 0, redacted: 0, cursorFor: () => 'page' } as const;
  return renderAnswer(output, { headline: 'Things.', sections, gaps: NO_GAPS }, { ...base, offerRest, rest, ...options });
}

function restCursorOf({ text, structured }: Rendered): string | undefined {
  const cursor = structured?.['cursor'];
  return REST.exec(text)?.[1] ?? (typeof cursor === 'string' && cursor !== 'page' ? cursor : undefined);
}

function follow(sections: Answer['sections'], options: Partial<RenderOptions>): Rendered[] {
  const pages = [render(sections, options)];
  for (const page of pages) {
    expect(page.text.length).toBeLessThanOrEqual(options.maxChars ?? 3_000);
    expect(pages.length).toBeLessThan(200);
    const cursor = restCursorOf(page);
    if (cursor !== undefined) pages.push(render(sections, options, cursor));
  }
  return pages;
}

const wordsIn = (pages: readonly Rendered[]) => pages.flatMap(({ text }) => text.match(/(?:set|item)\w+x/g) ?? []);

describe.each(['text', 'structured'] as const)('as %s', (form) => {
  it('offers no rest if nothing is cut', () => {
    expect(follow({ sets: rowsOf(3) }, { form })).toHaveLength(1);
  });

  it('continues a table where it was cut, and repeats no row', () => {
    const sets = items(600, 'set').map((name) => ({ name }));
    expect(wordsIn(follow({ sets }, { form }))).toEqual(items(600, 'set'));
  });

  const long = items(300);
  it.each([
    ['a list in a cell', { sets: [{ name: 'a' }, { name: 'b', items: long }, { name: 'c' }] }],
    ['an exact value', { sets: [{ name: 'a', value: long.join(' ') }] }],
    ['a list in a record', { state: { level: 'a', members: long } }],
    ['an entry', { options: { a: long.join(), b: 'short' } }],
    ['many entries', { options: Object.fromEntries(long.map((item) => [item, 1])) }],
    ['a line of prose', { log: `first\n${long.join(' ')}\nlast` }],
    ['many lines', { log: long.join(' \n') }],
    [
      'several sections',
      { state: { members: long.slice(0, 100) }, sets: [{ items: long.slice(100, 200) }], log: long.slice(200).join(' \n') },
    ],
    ['a cell of the paged table', { sets: { rows: [{ name: 'a', items: long }], key: () => [1] } }],
  ])('leads to all of %s, within the smallest limit', (_, sections) => {
    expect(new Set(wordsIn(follow(sections, { form, maxChars: 1_000 })))).toEqual(new Set(long));
  });

  it('shows a value whole at once if its section or column was asked for', () => {
    const rows = rowsOf(3, 150);
    const all = rows.flatMap((row) => [row.name, ...row.items]);
    const maxChars = 10_000;
    expect(wordsIn([render({ sets: rows }, { form, maxChars })])).not.toEqual(all);
    expect(wordsIn([render({ sets: rows }, { form, maxChars, wholeValues: true })])).toEqual(all);
    const sets = { rows, key: ({ name }) => [name] };
    expect(wordsIn([render({ sets }, { form, maxChars, fields: ['name', 'items'] })])).toEqual(all);
  });

  it('never shows half a command', () => {
    const pages = follow({ sets: [{ name: 'a', command: long.join(' ') }] }, { form });
    expect(wordsIn(pages)).toEqual([]);
    expect(pages.at(-1)?.text).toContain('(too long to show)');
  });

  it.each([
    ['has grown', { sets: rowsOf(301) }],
    ['can no longer be read', {}],
  ])('says so if a list %s since the first page', (_, changed) => {
    const cursor = restCursorOf(render({ sets: rowsOf(300) }, { form }));
    expect(render({ sets: rowsOf(300) }, { form }, cursor).text).not.toContain('repeated or missing');
    expect(render(changed, { form }, cursor).text).toContain('repeated or missing');
  });
});

it('shows the cells of a short table whole', () => {
  expect(wordsIn([render({ sets: [{ items: items(40) }] })])).toEqual(items(40));
});

it("keeps the key cursor for the paged table's rows", () => {
  const sets = { rows: rowsOf(2, 900), key: ({ name }) => [name] };
  const { structured } = render({ sets }, { form: 'structured', limit: 1 });
  expect(structured).toMatchObject({ cursor: 'page', next: [expect.stringMatching(REST)] });
});

it('shows the last piece of a value that has shrunk since the previous page', () => {
  const rest = [{ section: 'log', from: 0, piece: 5, to: 1, of: 1 }];
  expect(wordsIn([render({ log: 'item1x' }, { rest })])).toEqual(['item1x']);
});

it("doesn't repeat the answer's steps with its rest", () => {
  const answer = { headline: 'Things.', sections: { sets: rowsOf(3) }, gaps: NO_GAPS, next: ['list_others'] };
  const rest = [{ section: 'sets', from: 1, piece: 0, to: undefined, of: 3 }];
  const { text } = renderAnswer(output, answer, {
    form: 'text',
    maxChars: 3_000,
    now: 0,
    redacted: 0,
    cursorFor: () => '',
    rest,
  });
  expect(text).not.toContain('list_others');
});

it('can be shown without its cursors', () => {
  const { text } = render({ sets: { rows: rowsOf(2, 900), key: ({ name }) => [name] } }, { limit: 1 });
  expect(text.match(/cursor=/g)).toHaveLength(2);
  expect(withoutCursor(text)).not.toContain('cursor=');
});
