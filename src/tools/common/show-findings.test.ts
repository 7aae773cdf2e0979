import { expect, test } from 'vitest';
import { onPart } from '../../findings/finding.ts';
import { isRedundant, otherAlarms } from './show-findings.ts';

const CHECK = { id: 'PVE-W05', area: 'network', what: 'Bond with a member missing' };
const subject = { isNode: true, directDependencies: { node: 'pve1' } };

function findingWith({ check = CHECK, part = 'bond0', headline = 'A bond has lost its connection' } = {}) {
  return { check, severity: 'critical', causes: [], finding: { on: onPart('pve1', part), evidence: 'eno7 is gone', headline } };
}

test.each([
  ['the same check, object and sentence', {}, false],
  ['another check', { check: { ...CHECK, id: 'PVE-W06' } }, true],
  ['another object', { part: 'bond1' }, true],
  ['another sentence', { headline: 'A bond has lost eno8' }, true],
])("the subline leaves out only what repeats the headline's finding: %s", (_, difference, isMentioned) => {
  const findings = [findingWith(), findingWith(difference)];
  expect(otherAlarms({ findings, subject }, [findings[0]]).length > 0).toBe(isMentioned);
});

/** Returns a cause, and a finding of the check `id` that follows from it. */
function causeAndEffect(id, { cause: ofCause = {}, severity = 'critical', effect: ofEffect = {} } = {}) {
  const on = { name: 'pve1', node: 'pve1' };
  const cause = { check: { id: 'PVE-N08' }, severity, causes: [], finding: { on, ...ofCause } };
  return [cause, { check: { id }, severity: 'critical', causes: [cause], finding: { on, ...ofEffect } }];
}

test.each([
  ['a missing heartbeat of a service that is down', 'PVE-H04', {}, true],
  ['a clock that a dead service would sync', 'PVE-N10', {}, true],
  ['one that is worse than its cause', 'PVE-H04', { severity: 'warning' }, false],
  ['one about another object', 'PVE-H04', { effect: { on: { name: 'pve2' } } }, false],
  ['a failed task, whose row has the error', 'PVE-T01', {}, false],
  ['no recovery, for the same disk', 'PVE-H13', { cause: { fault: 'scsi0' }, effect: { fault: 'scsi0' } }, true],
  ['no recovery, for another reason', 'PVE-H13', { cause: { fault: 'scsi0' }, effect: { fault: 'rule' } }, false],
])('one fault gets one row: %s', (_, id, given, isLeftOut) => {
  const findings = causeAndEffect(id, given);
  expect(isRedundant(findings[1], findings)).toBe(isLeftOut);
});

test.each([
  ['PVE-D03', 'disks', 1],
  ['PVE-U04', 'updates', 0],
])("another object's warning %s reaches a guest's opening only if it endangers data", (id, area, count) => {
  const finding = { on: onPart('pve1', 'tank'), evidence: '3 checksum errors' };
  const findings = [{ check: { id, area, what: 'Fault', stake: 'data' }, severity: 'warning', causes: [], finding }];
  const guest = { guest: { vmid: 100, node: 'pve1', type: 'qemu' }, directDependencies: { node: 'pve1' } };
  expect(otherAlarms({ findings, subject: guest }, [])).toHaveLength(count);
});
