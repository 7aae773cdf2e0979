import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { CLUSTER, type Finding, onNode, related } from '../../findings/finding.ts';
import { groupsOf, problemGroups } from '../../findings/groups.ts';
import { rowContext, textRows } from './finding-rows.ts';
import { splitGroupsByObject } from './split-groups.ts';

const SHARED = 'x'.repeat(90);

function rowsFor(faults: readonly string[], more: (fault: string) => Partial<Finding> = () => ({})): number {
  const findings = faults.map((fault) => ({ on: CLUSTER, fault, evidence: `${SHARED}: ${fault}`, ...more(fault) }));
  return splitGroupsByObject(groupsOf(verdictOn([finds('B02', 'backups', 'warning', ...findings)]).findings)).length;
}

test('faults that share their words share an explained row, unless it would lose one of them, or its command', () => {
  const long = ['a', 'b', 'c', 'd', 'e'].map((letter) => letter.repeat(25));
  expect(rowsFor(['a', 'b', 'c'])).toBe(1);
  expect(rowsFor(long)).toBe(5);
  expect(rowsFor(['a', 'b', 'c'], (fault) => ({ command: `cat ${fault}` }))).toBe(3);
});

test.each<[Partial<Finding>, number | undefined]>([
  [{}, undefined],
  [{ happened: 'Disk slow' }, 1],
  [{ on: onNode('b') }, 1],
])('a related finding is left out only if it restates its row (%#)', (own, count) => {
  const head = { on: onNode('a'), happened: 'Disk lost', evidence: 'x' };
  const other = { ...head, ...own, causedBy: related({ check: 'PVE-D01' }) };
  const { findings } = verdictOn([finds('D01', 'disks', 'critical', head), finds('D02', 'disks', 'warning', other)]);
  expect(textRows(problemGroups(findings), rowContext([]), 200).map((row) => row.related?.length)).toEqual([count]);
});
