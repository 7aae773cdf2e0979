import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { onObject } from '../../findings/finding.ts';
import { problemGroups } from '../../findings/groups.ts';
import type { Severity } from '../../findings/severity.ts';
import type { Unchecked } from '../../health/engine/missing-data.ts';
import { guestVerdictOf, isComplete, notLookedAt, verdictOf } from './headline.ts';

function found(id: string, names: readonly string[], severity: Severity = 'critical') {
  const check = finds(id, 'disks', severity, ...names.map((name) => ({ on: onObject(name), evidence: 'for a reason' })));
  return problemGroups(verdictOn([check]).findings);
}
const DISK = found('D01', ['pve1 $& /dev/sdb']);
const LAST_VOTE = found('Q03', ['cluster'], 'warning');

test('the verdict reports an outage or the top priority, and warns if quorum is at risk', () => {
  expect(verdictOf([...DISK, ...LAST_VOTE], ['pve3 is offline'])).toMatchInlineSnapshot(
    `"pve3 is offline. If one more node fails, the cluster loses quorum."`,
  );
  expect(verdictOf(DISK)).toBe('Trouble D01: pve1 $& /dev/sdb.');
  expect(verdictOf(found('S03', ['a', 'b', 'c', 'd', 'e']))).toMatchInlineSnapshot(`"Nearly full: a, b, c and 2 more."`);
  expect(verdictOf(LAST_VOTE)).toMatchInlineSnapshot(`"If one more node fails, the cluster loses quorum."`);
});

test("a guest's verdict describes its problem", () => {
  expect(guestVerdictOf(found('G24', ['100']))).toBe('Trouble G24: for a reason.');
});

test('info findings are not problems, and the verdict covers only the data that was read', () => {
  for (const verdict of [verdictOf(found('Q06', ['pve1'], 'info')), verdictOf([]), guestVerdictOf([])])
    expect(verdict).toMatchInlineSnapshot(`"No problems found in the available data."`);
});

const lacking = (...parts: Partial<Unchecked>[]) => ({
  ...verdictOn([]),
  unchecked: parts.map((part) => ({
    check: finds('D01', 'disks', 'warning'),
    why: '',
    whole: false,
    what: 'disks',
    isUnread: false,
    ...part,
  })),
});

test.each<[Partial<Unchecked>, string]>([
  [{ isDown: true, nodes: ['n3'] }, 'n3'],
  [{ skipped: 'budget', guests: 40 }, 'details of 40 guests'],
  [{ skipped: 'off', whole: true, isUnread: true }, 'disks'],
  [{ skipped: 'unable' }, 'disks (partly)'],
  [{ kind: 'timeout', nodes: ['n1'] }, 'disks (n1)'],
])('%j is named as not looked at', (part, name) => {
  expect([isComplete(lacking(part)), notLookedAt(lacking(part), 3)]).toEqual([false, `not checked: ${name}`]);
});

test("something that doesn't apply leaves the check complete", () => {
  const verdict = lacking({ skipped: 'asked' });
  expect([isComplete(verdict), notLookedAt(verdict, 3)]).toEqual([true, undefined]);
});
