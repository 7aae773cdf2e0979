import { expect, test } from 'vitest';
import { NOW, task } from '../../../test/support/health-facts.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { mergeEvents } from '../../models/incidents/timeline.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { shortenTimeline } from './brief.ts';
import { taskEvents } from './task-events.ts';
import { timelineTables } from './timeline-tables.ts';

const SPAN = { from: NOW - 86_400, to: NOW };

function taskOn(type: string, vmid: number, minutesAgo: number, part: Partial<Task> = {}): Task {
  const start = NOW - 60 * minutesAgo;
  const upid = `UPID:n1:00000001:00000001:${start.toString(16)}:${type}:${vmid}:anna@pve:`;
  return task(type, { upid, id: String(vmid), user: 'anna@pve', start, end: start + 5, ...part });
}

const consoles = (count: number) => Array.from({ length: count }, (_, at) => taskOn('vncproxy', 200 + at, 1 + at));

function shownOf(tasks: readonly Task[]) {
  const events = mergeEvents(SPAN, taskEvents(tasks, SPAN));
  const answer = { headline: '', sections: timelineTables(events, [], 'info'), gaps: NO_GAPS };
  return shortenTimeline(answer, events, [], NOW * 1000).shown;
}

test('many console sessions share one row, so that earlier changes are shown', () => {
  const shown = shownOf([...consoles(100), taskOn('qmdestroy', 100, 600), taskOn('qmconfig', 101, 500)]);
  expect(shown).toMatchObject([
    { vmid: 100 },
    { vmid: 101 },
    { time: NOW - 60, vmid: undefined, what: expect.stringMatching(/^100 console sessions .* by anna@pve, on 299, /) },
  ]);
});

test("the nodes' nightly tasks give way to an earlier change", () => {
  const updates = Array.from({ length: 60 }, (_, at) =>
    task('aptupdate', { node: `n${at}`, upid: `UPID:n${at}:00000001:00000001:00000001:aptupdate::root@pam:` }),
  );
  expect(shownOf([...updates, taskOn('qmdestroy', 100, 600)])[0]).toMatchObject({ vmid: 100 });
});

test('a few sessions keep their rows', () => {
  expect(shownOf(consoles(3)).map(({ vmid }) => vmid)).toEqual([202, 201, 200]);
});

test("a console that failed isn't counted among the sessions", () => {
  const failed = taskOn('vncproxy', 100, 30, { state: 'failed', status: 'Failed to run vncproxy.' });
  expect(shownOf([...consoles(5), failed]).at(-1)?.what).toMatch(/^5 console sessions/);
});

test("the row counts each of a guest's repeated sessions", () => {
  const repeated = Array.from({ length: 20 }, (_, at) => taskOn('vncproxy', 100, 10 + at));
  expect(shownOf([...consoles(4), ...repeated]).at(-1)?.what).toMatch(/^24 console sessions/);
});

test("the row names a node's shell before the guests, since its changes leave no task", () => {
  const shell = task('vncshell', { upid: 'UPID:n1:00000001:00000001:00000001:vncshell::root@pam:', start: NOW - 30, end: NOW });
  expect(shownOf([shell, ...consoles(20)]).at(-1)?.what).toMatch(/, on n1, 219, /);
});

test.each([
  ['the same node', 'n1', false],
  ['another node', 'n2', true],
])('in a crowded timeline, a simultaneous error on %s (%s) has its own row: %s', (_, node, isShown) => {
  const logged = (node, time, example) => ({
    kind: 'journal',
    time,
    source: 'journal',
    level: 'error',
    node,
    what: example,
    lines: { program: 'kernel', example, vmids: [], names: [], alike: [], related: [], count: 1 },
  });
  const leads = Array.from({ length: 22 }, (_, at) =>
    logged('n1', NOW - 3_600 * (at + 1), `part ${at} failed ${'x'.repeat(150)}`),
  );
  const error = logged(node, leads[0].time + 1, 'another part failed');
  const incidents = leads.map((lead, at) => ({
    lead,
    level: 'error',
    from: lead.time,
    to: lead.time,
    episodes: [],
    events: at === 0 ? [lead, error] : [lead],
  }));
  const events = [...leads.toReversed(), error];
  const answer = { headline: '', sections: timelineTables(events, [], 'info'), gaps: NO_GAPS };
  expect(shortenTimeline(answer, events, incidents, NOW * 1000).shown.includes(error)).toBe(isShown);
});
