/** "Resolved" needs a pass. Each check's firing case loses a fact, its objects or one value, and then is really repaired. */
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { factDefinitionOf } from '../../../src/health/all-facts.ts';
import { NO_PROOF_OF_FIX } from '../../../src/health/engine/proof-of-fix.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { factsOf, type GivenFacts, NOW } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';
import { isReading, REMOVAL_REPAIRS } from './not-readings.ts';

const MAX_DEPTH = 5;

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** The path to every value. The items of a list or map share their paths. */
function pathsIn(value: unknown, path: readonly string[], found = new Set<string>()): ReadonlySet<string> {
  if (value === undefined || typeof value === 'function') return found;
  found.add(path.join('.'));
  if (value instanceof Map || Array.isArray(value)) for (const item of value.values()) pathsIn(item, path, found);
  if (isRecord(value) && path.length < MAX_DEPTH) for (const key in value) pathsIn(value[key], [...path, key], found);
  return found;
}

function without(value: unknown, path: readonly string[]): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return undefined;
  if (value instanceof Map) return new Map([...value].map(([name, item]) => [name, without(item, path)]));
  if (Array.isArray(value)) return value.map((item) => without(item, path));
  return isRecord(value) ? { ...value, [key]: without(value[key], rest) } : value;
}

/** The fact without its objects. A node's own entry stays, because a node that doesn't answer is a failed read. */
function emptied(fact: unknown): unknown {
  if (Array.isArray(fact)) return [];
  if (!(fact instanceof Map)) return fact;
  const ofNodes = [...fact].filter(([key]) => typeof key === 'string');
  return new Map(ofNodes.map(([node, data]) => [node, Array.isArray(data) ? [] : data]));
}

test('every fact that a check needs has its readings', () => {
  expect(
    healthChecks.flatMap(({ needs }) => needs).filter((fact) => factDefinitionOf(fact).proofOfFix === NO_PROOF_OF_FIX),
  ).toEqual([]);
});

describe.each(healthChecks)('$id', (check) => {
  const { fires, near, repaired } = CASES[check.id] ?? expect.unreachable();
  const changes = changesAfter([check], fires);
  const resolves = (given: GivenFacts): boolean => changes(given).some(({ kind }) => kind === 'resolved');
  const facts = [...check.needs, ...check.also, ...check.uses];
  const judge = (given: GivenFacts) => check.judge(factsOf(given), checkContext(NOW * 1000, {}));
  const findings = judge(fires);

  function resolvesWithout(path: string): boolean {
    try {
      // The cast is wrong for a value that its type promises. No reader omits those, so the code may trip over them.
      const given = without(fires, path.split('.')) as GivenFacts;
      // Most losses leave the findings exactly as they were, and judging costs far less than comparing two reports.
      return !isDeepStrictEqual(judge(given), findings) && resolves(given);
    } catch (thrown) {
      if (thrown instanceof TypeError || thrown instanceof RangeError) return false;
      throw thrown;
    }
  }

  test("isn't resolved by losing a fact", () => {
    expect(facts.filter((fact) => resolves({ ...fires, [fact]: undefined }))).toEqual([]);
  });

  test("isn't resolved by losing its object, unless that is the repair", () => {
    const lists = check.needs.slice(0, 1).filter((fact) => !REMOVAL_REPAIRS.has(fact) && isReading(check.id, fact));
    expect(lists.filter((fact) => resolves({ ...fires, [fact]: emptied(fires[fact]) }))).toEqual([]);
  });

  test("isn't resolved by losing one value", () => {
    const paths = facts.flatMap((fact) => [...pathsIn(fires[fact], [fact])]).filter((path) => isReading(check.id, path));
    const advice =
      "add these values to their fact's `proofOfFix`; if removing one is the fix, list it in test/contract/health/not-readings.ts";
    expect(paths.filter(resolvesWithout), advice).toEqual([]);
  });

  test('is resolved by a repair, unless it reports events or ends with a loss', () => {
    const hasRepair = check.resolves !== 'silently' && check.id !== CHECK.guestRunsFromReplica;
    expect((repaired === undefined ? near : [repaired]).some(resolves)).toBe(hasRepair);
  });
});
