import { expect, test } from 'vitest';
import type { Acceptance } from '../config/settings.ts';
import { currentFindingsOf } from './current-findings.ts';
import { CLUSTER } from './finding.ts';

function acceptedBy(more: Partial<Acceptance>) {
  const entry = { id: 'PVE-G01', reason: 'known', ...more };
  const check = { id: 'PVE-G01', area: 'guests', severity: 'warning', what: '', why: '', thresholds: [] } as const;
  const found = { check, severity: check.severity, finding: { on: CLUSTER, evidence: '' } };
  return currentFindingsOf({ findings: [], accepted: [{ ...found, entry, reason: entry.reason }] })[0];
}

test('another reason or expiry is no new acceptance, but another severity is', () => {
  const keys = [{}, { reason: 'other', until: '2030-01-01' }, { severity: 'critical' } as const].map(
    (more) => acceptedBy(more)?.acceptedBy,
  );
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, false]);
});

test('a finding knows whether a tag accepts it', () => {
  expect([acceptedBy({ tag: 'lab' })?.isByTag, acceptedBy({})?.isByTag]).toEqual([true, false]);
});
