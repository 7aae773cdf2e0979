import { expect, test } from 'vitest';
import { capGaps, unreadGaps } from '../api/make-gaps.ts';
import { NO_GAPS } from '../api/reading.ts';
import type { Answer } from './answer.ts';
import { renderAnswer } from './render.ts';
import { renderViewData } from './render-view-data.ts';
import { extra, int, percent, table, text } from './spec.ts';

const output = { guests: table({ vmid: int(), name: text(), cpu: percent(), days: extra(text()), user: text() }) };
const rows = Array.from({ length: 500 }, (_, i) => ({
  vmid: 100 + i,
  name: i === 1 ? undefined : 'x'.repeat(30),
  cpu: 0.5,
  days: 'bbb',
}));
const answer: Answer<typeof output> = {
  headline: '500 guests',
  sections: { guests: { rows, key: (row) => [row.vmid ?? 0] } },
  gaps: NO_GAPS,
};
const options = { now: 1_700_000_000_000, redacted: 0, cursorFor: () => 'more' };

test('a full answer contains every row in columnar format, including extra columns', () => {
  const whole = renderViewData(output, answer, options);
  expect(whole).toMatchObject({ as_of: '2023-11-14T22:13:20Z', summary: '500 guests', coverage: 'complete', problems: [] });
  const guests = Object(whole['guests']);
  expect(Object.keys(guests)).toEqual(['vmid', 'name', 'cpu_pct', 'days']);
  expect(guests.vmid).toHaveLength(500);
  expect(guests.name.slice(0, 2)).toEqual(['x'.repeat(30), null]);
  expect(guests.cpu_pct[0]).toBe(50);
  expect(whole).not.toHaveProperty('cursor');
});

test('other answers show an extra column only if it is requested by name', () => {
  const seen = (fields?: string[]) => renderAnswer(output, answer, { ...options, form: 'text', maxChars: 2_000, fields }).text;
  expect(seen()).not.toContain('days');
  expect(seen(['vmid', 'days'])).toContain('vmid\tdays');
});

test('the view is told which privileges the recommended token lacks too, whatever was asked for', () => {
  const hidden = ['Sys.Audit', 'Sys.Syslog'].map((privilege) => ({ what: 'data', privilege, path: '/' }));
  const gaps = { problems: [], omissions: [], hidden } as const;
  const rows = renderViewData(output, { ...answer, gaps, gapsToHighlight: gaps }, options)['hidden'];
  expect(rows).toEqual([expect.not.objectContaining({ by_design: true }), expect.objectContaining({ by_design: true })]);
});

test.each([
  [capGaps(true, 'older entries', 'only 3 logs were read'), true],
  [unreadGaps(true, 'not read in time'), undefined],
])('the view is told whether the gaps %j are by design', (gaps, isByDesign) => {
  expect(renderViewData(output, { ...answer, gaps }, options)['by_design']).toBe(isByDesign);
});
