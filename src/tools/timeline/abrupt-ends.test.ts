import { expect, test } from 'vitest';
import { digestOfRows } from '../../../test/support/digest.ts';
import type { BootEvent } from '../../models/incidents/timeline.ts';
import { describeAbruptEndPatterns } from './abrupt-ends.ts';

function end(lastSeen: number, node = 'n1', previousEnd: 'abrupt' | 'clean' = 'abrupt'): BootEvent {
  const time = lastSeen + 200;
  return { kind: 'boot', time, lastSeen, source: 'boot', level: 'error', node, vmid: undefined, what: '', previousEnd };
}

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
