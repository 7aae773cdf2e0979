import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { brokenIn } from '../../api/outage.ts';
import { onNode } from '../../findings/finding.ts';
import { problemGroups } from '../../findings/groups.ts';
import { type Inventory, reportGaps } from '../../pve/inventory/read-inventory.ts';
import { verdictRecord } from './verdict-record.ts';

test.each([
  [{ reports: true, reportedAgo: 84 }, true],
  [{ reports: false, reportedAgo: undefined }, false],
])('with a node that has %j, a critical finding keeps the headline: %s', (reporting, isKept) => {
  // The cast is safe: the gaps rest on these fields of the nodes alone.
  const inventory = { nodes: [{ node: 'n2', status: 'online', ...reporting }] } as unknown as Inventory;
  const outages = brokenIn(reportGaps(inventory).problems);
  const verdict = verdictOn([finds('D01', 'disks', 'critical', { on: onNode('n1'), evidence: 'x' })]);
  const problems = problemGroups(verdict.findings, 'info');
  const saysWith = (given: typeof outages) => verdictRecord({ verdict, outages: given, cluster: undefined }, problems, {}).says;
  expect([outages.length, saysWith(outages) === saysWith([])]).toEqual([1, isKept]);
});

test.each([
  ['warning', true],
  ['info', false],
] as const)('after a failed read, a finding that is a %s keeps the headline: %s', (severity, isKept) => {
  const check = finds('D01', 'disks', severity, { on: onNode('n1'), evidence: 'x' });
  const verdict = verdictOn([check]);
  const failed = { check, why: '', kind: 'timeout', whole: false, what: 'disks', isUnread: false } as const;
  const saysWith = (unchecked: typeof verdict.unchecked) =>
    verdictRecord(
      { verdict: { ...verdict, unchecked }, outages: [], cluster: undefined },
      problemGroups(verdict.findings, 'info'),
      {},
    ).says;
  expect(saysWith([failed]) === saysWith([])).toBe(isKept);
});
