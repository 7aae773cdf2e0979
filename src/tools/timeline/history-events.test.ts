import { expect, test } from 'vitest';
import { between, END, historyOf, hoursBefore, type Minutes, taskOf } from '../../../test/support/histories.ts';
import { askLive, now } from '../../../test/support/live-cluster.ts';
import { isoMinute } from '../../answer/units.ts';
import { rowsOf } from '../../api/lenient.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { HOUR } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { type History, historyEvents, peakToCompare } from './history-events.ts';

const MIB = 2 ** 20;
const VM = { kind: 'guest', node: 'pve1', vmid: 140, type: 'qemu' } as const;

const hours = (from: number, to: number): Period => ({ from: END - from * HOUR, to: END - to * HOUR });
const ofNode = (node: string, minutes: Minutes): History => ({
  target: { kind: 'node', node },
  points: historyOf('week', minutes),
});
const sending =
  (isBusy: (ago: number) => boolean): Minutes =>
  (ago) => ({ cpu: 0.05, netout: isBusy(ago) ? 100 * MIB : MIB });
const once = sending((ago) => between(ago, 30, 26));
const nightly = sending((ago) => between(ago % 24, 5, 4));

function eventsOf(history: History, span: Period, tasks: readonly Task[] = []) {
  return historyEvents(history, span, { tasks, nodeBoots: [], logged: [] });
}

test('a row that stands at the start of the period has the time at which it began', () => {
  const hasStart = (span: Period) =>
    eventsOf(ofNode('pve1', once), span).map(({ what }) => what.includes(isoMinute(END - 30 * HOUR)));
  expect([hasStart(hours(28, 20)), hasStart(hours(32, 20))]).toEqual([[true], [false]]);
});

test('an event is named for its series and its shape', () => {
  const names = (minutes: Minutes) => eventsOf(ofNode('pve1', minutes), hours(40, 0)).map(({ name }) => name);
  expect(names(once)).toEqual(['outgoing traffic peaked']);
  expect(names(sending((ago) => ago < 30))).toEqual(['outgoing traffic rose']);
  expect(names((ago) => (between(ago, 30, 26) ? undefined : { cpu: 0.05 }))).toEqual(['a gap in the metrics']);
});

test('a rhythm stands at its first time in the period', () => {
  expect(eventsOf(ofNode('pve1', nightly), hours(40, 0)).map(({ time }) => hoursBefore(time))).toEqual([29]);
});

test("a node's peak is worth comparing with its guests, unless it is daily or a task accounts for it", () => {
  const histories = [ofNode('pve2', nightly), ofNode('pve1', once), { ...ofNode('pve1', once), target: VM }];
  expect(peakToCompare(histories, hours(40, 0), [])).toEqual({ node: 'pve1', period: hours(30.5, 25.5) });
  expect(peakToCompare(histories, hours(20, 0), [])).toBeUndefined();
  expect(peakToCompare(histories, hours(40, 0), [taskOf('vzdump', undefined, 30, 26)])).toBeUndefined();
});

test('the beginning of a history stands at its time, and an empty history has none', () => {
  const since = (start: number): History => ({
    target: VM,
    points: historyOf('day', (ago) => (ago < start ? { cpu: 0.05 } : undefined)),
  });
  expect(eventsOf(since(2), hours(6, 0)).map(({ time }) => hoursBefore(time))).toEqual([expect.closeTo(2, 1)]);
  expect(eventsOf(since(2), hours(6, 4)).map(({ time }) => hoursBefore(time))).toEqual([6]);
  expect(eventsOf(since(0), hours(6, 0))).toMatchObject([{ what: expect.not.stringMatching(/before/) }]);
});

test.each([
  [true, 1],
  [false, 0],
])("a guest's gap is said to be its node's too: %s", async (isOfNode, mentions) => {
  const rows = (hasGap: boolean) =>
    Array.from({ length: 60 }, (_, at) => ({
      time: now() - 3600 + at * 60,
      cpu: hasGap && at > 20 && at < 30 ? undefined : 0.1,
    }));
  const responses = { '/nodes/{node}/qemu/{vmid}/rrddata': rows(true), '/nodes/{node}/rrddata': rows(isOfNode) };
  const { answer } = await askLive({ vms: [{}], responses }, 'get_incident_timeline', { vmid: 100, since: '50m' });
  const gaps = rowsOf(answer['events']).filter(({ source }) => source === 'metrics');
  expect(gaps.map(({ what }) => String(what).split('node n1').length - 1)).toEqual([mentions]);
});
