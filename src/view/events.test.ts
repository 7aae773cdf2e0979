import { expect, test } from 'vitest';
import { columns, drawnAt, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import type { Answer } from './answers.ts';
import { drawCard } from './card.ts';
import { toText } from './tree.ts';

const at = (clock: string): string => `2026-11-30T${clock}:00Z`;

function eventsIn(drawn: ReturnType<typeof drawnAt>): readonly string[] {
  const times = visible(drawn, 'dt').map(toText);
  return visible(drawn, 'dd').map((words, index) => `${times[index]} | ${toText(words)}`);
}

const cardOf = (answer: Answer) => drawCard(LIVE_PAGE, { card: 'guest', answer }, false);

test("a guest's card has its last change, and its tasks, history and journal, newest first", () => {
  const Guest = {
    last_change: { summary: 'started by HA' },
    notable_tasks: columns({ start: at('10:00'), type: 'qmstart', state: 'failed', status: 'exit 1', why: 'no memory' }),
    history: columns({ time: at('08:45'), event: 'its history ends' }),
    journal: columns({ time: at('08:46'), line: 'kernel: killed' }),
  };
  expect(eventsIn(cardOf(Guest))).toEqual([
    '30 Nov, 10:00 UTC | Start began (failed) no memory',
    '30 Nov, 08:46 UTC | kernel: killed',
    '30 Nov, 08:45 UTC | Its history ends',
  ]);
  expect(visible(cardOf(Guest), 'h2').map(toText)).toContain('started by HA');
});

test('where nothing is known to have happened, there is no list', () => {
  expect(visible([cardOf({}), drawnAt('metrics/guest/100', {})], 'dl')).toEqual([]);
});

test('the charts come with what stands out in them', () => {
  const Metrics = { observations: columns({ time: at('02:00'), what: 'a peak', tasks_then: ['a backup'] }) };
  expect(eventsIn(drawnAt('metrics/node/pve1', { Metrics }))).toEqual([
    '30 Nov, 02:00 UTC | A peak Tasks that ran at that time: a backup',
  ]);
});

test.each([
  [{ timeframe: 'week' }, ['Week']],
  [{ since: '3d' }, []],
  [{ until: at('02:00') }, []],
])('metrics that were asked for with %j mark the time frames %j', (asked, marked) => {
  const drawn = drawnAt('metrics/node/pve1', { Metrics: { asked } });
  expect(
    visible(drawn, 'a')
      .filter(({ attributes }) => attributes['aria-current'] === 'true')
      .map(toText),
  ).toEqual(marked);
});

test("a URL in a task's reason keeps only its host", () => {
  const task = { start: at('10:00'), type: 'qmstart', state: 'failed', why: 'no https://repo.example/a/b' };
  expect(eventsIn(cardOf({ notable_tasks: columns(task) }))[0]).toMatch(/no repo\.example$/);
});
