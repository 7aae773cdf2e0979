import { expect, test } from 'vitest';
import { columns, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import type { Answer } from './answers.ts';
import { tasksPart } from './tasks-part.ts';
import { toText } from './tree.ts';

const headingOf = (answer: Answer): string => toText(visible(tasksPart(LIVE_PAGE, { answer }), 'h2'));

test.each([
  ['no https://repo.example/debian/dists/InRelease 401 [IP: 192.0.2.1 443]', 'no repo.example 401'],
  ["no 'http://mirror.example:8080/a.iso' here", "no 'mirror.example:8080' here"],
  ["no volume 'nas:iso/a.iso' [ide0]", "no volume 'nas:iso/a.iso' [ide0]"],
])('the reason %j is shown as %j', (why, shown) => {
  const part = tasksPart(LIVE_PAGE, { answer: { tasks: { type: ['aptupdate'], state: ['failed'], why: [why] } } });
  expect(toText(part).slice(-shown.length)).toBe(shown);
});

test('a task that failed seven times and then succeeded counts as seven', () => {
  const tasks = columns({ type: 'vzdump', state: 'failed', times: 7, succeeded_later: '2026-12-25T03:00:00Z' });
  expect(headingOf({ tasks, runs: { failed: 7 } })).toBe('7 failed in 14 days');
});

test('a task that ended with an unknown status is counted and listed', () => {
  const answer = { coverage: 'complete', tasks: columns({ type: 'vzdump', state: 'unknown' }), runs: { without_result: 1 } };
  expect(headingOf(answer)).toBe('1 ended with an unknown status in 14 days');
  expect(visible(tasksPart(LIVE_PAGE, { answer }), 'li').map(toText)).toEqual([
    expect.stringMatching(/^Backup.*with an unknown status$/),
  ]);
});

test("an all-clear says if the nodes' lists don't reach back that far", () => {
  const part = tasksPart(LIVE_PAGE, { answer: { coverage: 'complete', runs: { failed: 0, has_dropped: true } } });
  expect(toText(part)).toBe('Tasks none failed in 14 days; the oldest are no longer listed');
});
