import { expect, test } from 'vitest';
import { digestOfRows } from '../../../test/support/digest.ts';
import type { BootEvent } from '../../models/incidents/timeline.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { describeAbruptEndPatterns, withTasksBefore } from './abrupt-ends.ts';

function end(lastSeen: number, node = 'n1', previousEnd: 'abrupt' | 'clean' = 'abrupt'): BootEvent {
  const time = lastSeen + 200;
  return { kind: 'boot', time, lastSeen, source: 'boot', level: 'error', node, vmid: undefined, what: '', previousEnd };
}

function task(start: number, more: Partial<Task> = {}): Task {
  return {
    upid: `${start}`,
    node: 'n1',
    type: 'qmstart',
    id: '140',
    user: 'a@pve',
    start,
    end: start + 2,
    state: 'ok',
    status: 'OK',
    ...more,
  };
}

test("an abrupt end names the tasks of its node's last minutes, and no others", () => {
  const isNamed = (one: Task, boot = end(10_000)) => withTasksBefore(boot, [one]).what.includes('140');
  expect([task(9_700), task(2_000, { type: 'vzdump', end: 9_990 })].map((one) => isNamed(one))).toEqual([true, true]);
  const others = [task(2_000), task(10_300), task(9_700, { node: 'n2' }), task(9_700, { type: 'vncproxy' })];
  expect(others.filter((one) => isNamed(one))).toEqual([]);
  expect(isNamed(task(9_700), end(10_000, 'n1', 'clean'))).toBe(false);
});

test('nodes are named together only if they went down together', () => {
  expect(describeAbruptEndPatterns([end(10_000), end(10_020, 'n2')])).toEqual([expect.stringMatching(/n1.*n2/)]);
  expect(describeAbruptEndPatterns([end(10_000), end(20_000, 'n2')])).toEqual([]);
  const unlogged = [end(10_000), end(10_020, 'n2')].map((boot) => ({ ...boot, lastSeen: undefined }));
  expect(describeAbruptEndPatterns(unlogged)).toEqual([expect.not.stringContaining('down')]);
});

test('the watchdog is named only if it expired on that node, at that time', () => {
  const clauses = (line: string, node: string, later: number) => {
    const [lines] = digestOfRows([[900, `watchdog-mux[2]: client watchdog ${line}`]]).unusual;
    if (lines === undefined) throw new Error('The line is no news.');
    const logged = {
      kind: 'journal',
      time: lines.first,
      source: 'journal',
      level: 'error',
      node,
      vmid: undefined,
      what: '',
      lines,
    } as const;
    return describeAbruptEndPatterns([logged, end(lines.first + later)]).length;
  };
  expect(clauses('expired', 'n1', 5)).toBe(1);
  expect([clauses('expired', 'n2', 5), clauses('expired', 'n1', 600), clauses('is about to expire', 'n1', 5)]).toEqual([0, 0, 0]);
});
