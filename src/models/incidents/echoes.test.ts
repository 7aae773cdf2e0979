import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row } from '../../../test/support/digest.ts';
import { task } from '../../../test/support/health-facts.ts';
import { isEchoOfTask } from './echoes.ts';
import { incidentsIn } from './incidents.ts';
import type { JournalEvent } from './timeline.ts';
import { leadOf } from './worst-incident.ts';

const FAILURE = `start failed: command '/usr/bin/kvm -id 140 ${'-device thing '.repeat(60)}' failed: got timeout`;
const TIMEOUT: Row = [900, `pve-guests[5]: ${FAILURE}`, 3];
const hang = (ago: number): Row => [ago, 'kernel: INFO: task scan:77 blocked for more than 122 seconds.', 3];

function eventsOf(...rows: readonly Row[]): readonly JournalEvent[] {
  const { unusual } = digestOfRows([...ordinaryDays(), ...rows]);
  const common = { kind: 'journal', source: 'journal', node: 'pve1', vmid: undefined } as const;
  return unusual
    .map((lines, place) => ({ ...common, time: lines.first, level: lines.level, what: lines.example ?? '', lines, place }))
    .sort((a, b) => a.time - b.time);
}

test('a long command keeps how it failed', () => {
  expect(eventsOf(TIMEOUT)).toMatchObject([{ what: "start failed: command '/usr/bin/kvm …' failed: got timeout" }]);
});

test("a line that repeats a task's error as it ends is an echo", () => {
  const echoesWith = (status: string, delay: number, node = 'pve1') =>
    eventsOf(TIMEOUT).map((event) =>
      isEchoOfTask(event, [task('qmstart', { node, state: 'failed', status, end: event.time + delay })]),
    );
  expect(echoesWith(FAILURE, 1)).toEqual([true]);
  expect(echoesWith(FAILURE, 1, 'pve2')).toEqual([false]);
  expect([echoesWith(FAILURE, 60), echoesWith('no such volume', 1)].flat()).not.toContain(true);
});

test('a hang leads the timeouts that came before the kernel could report it, and nothing else', () => {
  const leadingFault = (...rows: readonly Row[]) => leadOf(incidentsIn(eventsOf(...rows)))?.lines?.fault;
  expect(leadingFault(TIMEOUT, hang(790))).toBe('hang');
  expect(leadingFault([900, 'kernel: nfs: server nas1 not responding, timed out', 3], hang(790))).toBeUndefined();
  expect(leadingFault([900, "pvestatd[5]: storage 'nas1' is not online", 3], hang(790))).toBeUndefined();
});
