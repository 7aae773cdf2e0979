/** Runs every health check against hand-written data. Each check must report real problems without raising false alarms. */
import { describe, expect, test } from 'vitest';
import { HEALTH_THRESHOLDS } from '../../../src/config/health-thresholds.ts';
import { AREAS, checkContext } from '../../../src/findings/check.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import type { Check } from '../../../src/health/engine/define-check.ts';
import { factsOf, type GivenFacts, NOW } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

const context = checkContext(NOW * 1000, {});

function judge(check: Check, given: GivenFacts) {
  return check.judge(factsOf(given), context);
}

test('every check has a case, and every case has a check', () => {
  const advice =
    "add the check's case to test/contract/health/cases-*.ts, or the case's check to its topic's list in src/health/";
  expect(Object.keys(CASES).sort(), advice).toEqual(healthChecks.map((c) => c.id).sort());
});

test('ids are unique and begin with their area', () => {
  const ids = healthChecks.map((c) => c.id);
  expect(new Set(ids).size).toBe(ids.length);
  expect(ids.filter((id) => !/^(?:PVE|PBS)-[A-Z]\d\d$/.test(id))).toEqual([]);
  expect(new Set(healthChecks.map((c) => c.area))).toEqual(new Set(AREAS));
  const letters = new Map<string, Set<string>>();
  for (const { id, area } of healthChecks) letters.set(id.slice(0, 5), (letters.get(id.slice(0, 5)) ?? new Set()).add(area));
  expect([...letters].filter(([, areas]) => areas.size > 1)).toEqual([]);
});

describe.each(healthChecks.map((check) => [check.id, check] as const))('%s', (id, check) => {
  const found = CASES[id];
  if (found === undefined) return;

  test(`${check.what}: fires`, () => {
    const findings = judge(check, found.fires) ?? [];
    // Cluster-wide checks are skipped when the caller asks about a specific node or guest, so their findings must never refer to a
    // node or guest.
    if (check.about === 'cluster') expect(findings.flatMap((f) => f.on.node ?? f.on.nodes ?? f.on.vmid ?? [])).toEqual([]);
    // A call for one guest runs only the checks whose findings can refer to a guest.
    expect(findings.some(({ on }) => on.vmid !== undefined || (on.vmids ?? []).length > 0)).toBe(check.about === 'guest');
    const on = findings.map((f) =>
      f.severity === undefined || f.severity === check.severity ? f.on.name : `${f.on.name}:${f.severity}`,
    );
    expect(on.sort()).toEqual([...found.on].sort());
    expect(findings.filter((f) => f.evidence === '' || /undefined|NaN|\[object/.test(f.evidence))).toEqual([]);
  });

  test.each(found.near.map((near, index) => [index, near] as const))('near miss %i', (_index, near) => {
    expect(judge(check, near)).toEqual([]);
  });

  test('gives a reason that is short enough for a table cell', () => {
    expect(check.what.length).toBeLessThanOrEqual(60);
    expect(String(check.why).length).toBeLessThanOrEqual(140);
    expect(String(check.command)).not.toMatch(/\/nodes\/<node>.*<storage>.*<vmid>/);
    for (const threshold of check.thresholds) expect(Object.keys(HEALTH_THRESHOLDS)).toContain(threshold);
  });
});

test("a check isn't evaluated if a required fact is unknown", () => {
  const check = healthChecks.find(({ needs }) => needs.length > 1) ?? expect.unreachable();
  const { fires } = CASES[check.id] ?? expect.unreachable();
  for (const name of check.needs) expect(judge(check, { ...fires, [name]: undefined }), name).toBeUndefined();
});

test('every threshold belongs to a check', () => {
  const used = new Set<string>(healthChecks.flatMap((c) => c.thresholds));
  expect(Object.keys(HEALTH_THRESHOLDS).filter((name) => !used.has(name))).toEqual([]);
});

test('an administrator can change a threshold', () => {
  const check = healthChecks.find((c) => c.id === 'PVE-S03');
  const facts = factsOf(CASES['PVE-S03']?.fires ?? {});
  expect(check?.judge(facts, checkContext(NOW * 1000, { 'storage-warning': 99, 'storage-critical': 99.5 }))).toEqual([]);
});
