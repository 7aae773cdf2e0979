import { expect, test } from 'vitest';
import { type Gaps, NO_GAPS, truncationGaps } from '../../api/reading.ts';
import type { TimelineEvent } from '../../models/incidents/timeline.ts';
import { timelineHeadline } from './timeline-headline.ts';

const SPAN = { from: 0, to: 100_000 };
const ROUTINE: TimelineEvent = { time: 5, source: 'task', grade: 'info', node: 'n1', vmid: undefined, what: 'backup ran' };

test('an empty timeline is an all-clear only if the journal and everything else was read', () => {
  const isClear = (gaps: Gaps, hasJournal: boolean) =>
    timelineHeadline([], SPAN, { incidents: [], gaps, hasJournal }).startsWith('0 events');
  expect([isClear(NO_GAPS, true), isClear(NO_GAPS, false)]).toEqual([true, false]);
  expect(isClear({ ...NO_GAPS, coverage: 'partial' }, true)).toBe(false);
});

test('routine events are no all-clear for a period that was read only in part', () => {
  const headlineOf = (gaps: Gaps) => timelineHeadline([ROUTINE], SPAN, { incidents: [], gaps, hasJournal: true });
  expect(headlineOf(truncationGaps(true, 'the journal of n1 begins later'))).not.toBe(headlineOf(NO_GAPS));
});
