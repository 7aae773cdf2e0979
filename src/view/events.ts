/** What happened, as a list of times and sentences. */

import { capitalise } from '../util/words/capitalise.ts';
import { type Answer, type Row, record, rows, text, texts, time } from './answers.ts';
import { muted, mutedLine } from './elements.ts';
import { count, shortTime } from './format.ts';
import { localSentence } from './local-time.ts';
import { part, type ViewContext } from './parts.ts';
import { taskFailureReason, taskName } from './tasks-part.ts';
import { type Child, h } from './tree.ts';

interface EventRow {
  readonly at: number;
  readonly words: Child;
}

/** The sections of get_guest's answer that `latelyPart` draws. */
export const LATELY_SECTIONS = ['last_change', 'notable_tasks', 'history', 'journal'];

/** Draws a guest's "Lately" section: its notable tasks, history and journal lines. */
export function latelyPart(context: ViewContext, guest: Answer): Child {
  const lastChange = text(record(guest['last_change']), 'summary');
  const events = [
    ...rows(guest, 'notable_tasks').map((row) => ({ at: time(row, 'start') ?? 0, words: taskWords(row) })),
    ...rows(guest, 'history').map((row) => toEvent(row, capitalise(localSentence(row, 'event')))),
    ...rows(guest, 'journal').map((row) => toEvent(row, h('code', text(row, 'line')))),
  ];
  if (events.length === 0 && lastChange === undefined) return false;
  return part(context, 'Lately', lastChange ?? count(events.length, 'event'), drawEventList(events));
}

/** What stands out in the answer of get_metrics. */
export function observationList(metrics: Answer): Child {
  const events = rows(metrics, 'observations').map((row) => {
    const tasks = texts(row, 'tasks_then').join(', ');
    const guests = text(row, 'guests_then');
    const meanwhile = [
      tasks && `Tasks that ran at that time: ${tasks}`,
      guests && `Guests whose load rose with it: ${guests}`,
    ].filter(Boolean);
    return toEvent(row, [capitalise(localSentence(row, 'what')), meanwhile.map((words) => [' ', mutedLine(words)])]);
  });
  return drawEventList(events);
}

function toEvent(row: Row, words: Child): EventRow {
  return { at: time(row, 'time') ?? 0, words };
}

function taskWords(task: Row): Child {
  const details = [taskFailureReason(task), text(task, 'user'), text(task, 'node')];
  return [`${taskName(task)} began (${text(task, 'state')}) `, muted(details.filter(Boolean).join(' · '))];
}

function drawEventList(events: readonly EventRow[]): Child {
  const newestFirst = [...events].sort((a, b) => b.at - a.at);
  const entries = newestFirst.map(({ at, words }) => [h('dt', shortTime(at)), h('dd', words)]);
  return events.length > 0 && h('dl.dated-list', entries);
}
