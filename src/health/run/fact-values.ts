/** Collects the evidence for a pass: which objects the checks' facts list, and which of their readings are missing. */

import type { CheckContext } from '../../findings/check.ts';
import { EVERY_OBJECT, type FactValues, type ListedObject, type ObjectValues, VALUE_NAMES } from '../../findings/fact-values.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { entryOf, type FactName, type HealthFacts } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';

interface Around {
  readonly facts: HealthFacts;
  readonly guests: readonly Guest[];
}

export function collectFactValues(checks: readonly Check[], around: Around, by: CheckContext): readonly FactValues[] {
  // A check's findings are about the objects of its first fact.
  const needs = checks.flatMap(({ id, needs, mustList }) =>
    needs.map((fact, index) => ({
      id,
      fact,
      mustList: index === 0 ? (mustList ?? entryOf(fact).passEvidence.mustList) : undefined,
    })),
  );
  const ofFacts = [...groupBy(needs, ({ fact, mustList }) => `${fact} ${mustList}`).values()].map((same) => {
    const [{ fact, mustList }] = same;
    const all = objectsIn(fact, around).map(withMissing);
    const objects = all.filter(({ missing, faults }) => mustList !== undefined || faults !== undefined || missing.length > 0);
    return { checks: same.map(({ id }) => id), mustList, objects };
  });
  return [...ofFacts, ...checks.flatMap((check) => unknownTo(check, around.facts, by))];
}

function objectsIn(fact: FactName, { facts, guests }: Around): readonly ObjectValues[] {
  const { data } = facts[fact];
  if (data === undefined) return [{ name: EVERY_OBJECT, state: undefined }];
  return entryOf(fact).passEvidence.objects(data, { guests, storages: facts.storages.data ?? [] });
}

function withMissing(object: ObjectValues): ListedObject {
  const { name, device, faults } = object;
  return { name, device, faults, missing: VALUE_NAMES.filter((reading) => reading in object && isMissing(object[reading])) };
}

function isMissing(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(isMissing);
  return value === undefined || value === false || value === 'unknown';
}

function unknownTo(check: Check, facts: HealthFacts, by: CheckContext): readonly FactValues[] {
  const targets = [...check.unknown(facts, by), ...check.undecided(facts).map(({ on }) => on)];
  const objects = targets.map(({ name, device }): ListedObject => ({ name, device, missing: ['state'] }));
  return objects.length === 0 ? [] : [{ checks: [check.id], objects }];
}
