import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { CLUSTER, type Finding } from '../../findings/finding.ts';
import { groupsOf } from '../../findings/groups.ts';
import { rowEach } from './finding-rows.ts';

const SHARED = 'x'.repeat(90);

function rowsFor(faults: readonly string[], more: (fault: string) => Partial<Finding> = () => ({})): number {
  const findings = faults.map((fault) => ({ on: CLUSTER, fault, evidence: `${SHARED}: ${fault}`, ...more(fault) }));
  return rowEach(groupsOf(verdictOn([finds('B02', 'backups', 'warning', ...findings)]).findings)).length;
}

test('faults that share their words share an explained row, unless it would lose one of them, or its command', () => {
  const long = ['a', 'b', 'c', 'd', 'e'].map((letter) => letter.repeat(25));
  expect(rowsFor(['a', 'b', 'c'])).toBe(1);
  expect(rowsFor(long)).toBe(5);
  expect(rowsFor(['a', 'b', 'c'], (fault) => ({ command: `cat ${fault}` }))).toBe(3);
});
