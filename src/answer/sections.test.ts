import { expect, it } from 'vitest';
import { NO_GAPS } from '../api/reading.ts';
import { resolveSections, type SectionOptions } from './sections.ts';
import { detail, table, text } from './spec.ts';

const output = { rows: table({ name: text(), owner: detail(text()) }) };
const answer = { headline: '', sections: { rows: { rows: [{ name: 'a', owner: 'b' }], key: () => [0] } }, gaps: NO_GAPS };

it.each<[SectionOptions, string[]]>([
  [{ form: 'text' }, ['name']],
  [{ form: 'text', fields: ['owner'] }, ['name', 'owner']],
  [{ form: 'structured', fields: ['owner'] }, ['owner']],
  [{ fields: ['owner'] }, ['owner']],
  [{ form: 'structured' }, ['name', 'owner']],
  [{}, ['name', 'owner']],
])('with %j, a table with a detail has the columns %j', (options, expected) => {
  const [section] = resolveSections(output, answer, options);
  expect(section?.form === 'table' && section.columns.map(([key]) => key)).toEqual(expected);
});
