import { expect, test } from 'vitest';
import { type Gaps, NO_GAPS, truncationGaps } from '../../api/reading.ts';
import { leadOf, rankEvents } from './rank-events.ts';
import { type Grade, mergeEvents, type TimelineEvent } from './timeline.ts';
import { timelineHeadline } from './timeline-headline.ts';

const SPAN = { from: 0, to: 100_000 };

function event(time: number, source: TimelineEvent['source'], grade: Grade, more: Partial<TimelineEvent> = {}): TimelineEvent {
  return { time, source, grade, node: 'n1', vmid: undefined, what: `${source} ${time}`, ...more };
}

test("the journal's first cause leads, though a task failed earlier", () => {
  const cause = event(50_000, 'kernel', 'error', { place: 0 });
  expect(leadOf([event(10, 'task', 'error'), cause, event(50_001, 'journal', 'error', { place: 1 })])).toBe(cause);
});

test('a warning of the journal leads only ahead of an error that follows it soon', () => {
  const warning = event(50_000, 'journal', 'warning', { place: 0 });
  const [soon, late] = [event(50_600, 'task', 'error'), event(90_000, 'task', 'error')];
  expect(leadOf([warning, soon])).toBe(warning);
  expect(leadOf([warning, late])).toBe(late);
});

test("a failed log-in doesn't lead ahead of a failed task", () => {
  const failed = event(20, 'task', 'error');
  expect(leadOf([event(10, 'log', 'error'), failed])).toBe(failed);
});

test("in one second, the journal's lines keep the digest's order, ahead of other sources", () => {
  const inOrder = [
    event(5, 'journal', 'error', { place: 0 }),
    event(5, 'kernel', 'error', { place: 1 }),
    event(5, 'task', 'error'),
  ];
  expect(mergeEvents(SPAN, inOrder.toReversed())).toEqual(inOrder);
});

test("many failures on one node push out neither another node's, nor a boot, nor an unusual line", () => {
  const flood = Array.from({ length: 50 }, (_, at) => event(at, 'task', 'error'));
  const routine = event(60, 'task', 'info', { isRoutine: true });
  const others = [
    event(70_000, 'task', 'error', { node: 'n2' }),
    event(80_000, 'boot', 'info', { after: 'clean' }),
    event(90_000, 'kernel', 'info', { place: 0 }),
  ];
  const ranked = rankEvents([...flood, routine, ...others]);
  expect(ranked.slice(0, 6)).toEqual(expect.arrayContaining(others));
  expect(ranked.at(-1)).toBe(routine);
});

test('an error gives way only to the infos around the lead or a boot', () => {
  const errors = Array.from({ length: 9 }, (_, at) => event(10_000 * (at + 1), 'task', 'error'));
  const [beforeLead, afterBoot] = [event(9_900, 'task', 'info'), event(55_060, 'boot', 'info')];
  const unrelated = [event(35_000, 'task', 'info'), event(45_000, 'journal', 'info', { place: 1 })];
  const boot = event(55_000, 'boot', 'info', { after: 'clean' });
  const ranked = rankEvents(mergeEvents(SPAN, errors, unrelated, [beforeLead, boot, afterBoot]));
  expect(new Set(ranked.slice(-2))).toEqual(new Set(unrelated));
  expect(ranked.slice(0, -3)).toEqual(expect.arrayContaining([beforeLead, afterBoot]));
});

test('an empty timeline is an all-clear only if the journal and everything else was read', () => {
  const isClear = (context: Parameters<typeof timelineHeadline>[2]) => timelineHeadline([], SPAN, context).startsWith('0 events');
  expect(isClear({ gaps: NO_GAPS, hasJournal: true })).toBe(true);
  expect(isClear({ gaps: NO_GAPS, hasJournal: false })).toBe(false);
  expect(isClear({ gaps: { ...NO_GAPS, coverage: 'partial' }, hasJournal: true })).toBe(false);
});

test('routine events are no all-clear for a period that was read only in part', () => {
  const headlineOf = (gaps: Gaps) => timelineHeadline([event(5, 'task', 'info')], SPAN, { gaps, hasJournal: true });
  expect(headlineOf(truncationGaps(true, 'the journal of n1 begins later'))).not.toBe(headlineOf(NO_GAPS));
});

test("an error far down the journal's digest goes ahead of an unrelated info, and such a warning gets no row", () => {
  const lead = event(50_000, 'kernel', 'error', { place: 0 });
  const [error, warning] = [event(50_001, 'journal', 'error', { place: 12 }), event(50_002, 'journal', 'warning', { place: 13 })];
  const unrelated = event(10, 'task', 'info');
  expect(rankEvents([unrelated, lead, error, warning])).toEqual([lead, error, unrelated]);
});

test("an earlier error that the digest ranked behind its first warning doesn't lead, unless it is another node's", () => {
  const warning = event(50_000, 'kernel', 'warning', { place: 0 });
  const slip = event(10, 'journal', 'error', { place: 1 });
  const elsewhere = { ...slip, node: 'n2' };
  expect([leadOf([slip, warning]), leadOf([elsewhere, warning])]).toEqual([warning, elsewhere]);
});
