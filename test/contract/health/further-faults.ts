import type { GivenFacts } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

/**
 * Gives cases their `second`: the facts of `fires`, with more added. A list grows, a map gets or replaces entries, and any other fact is
 * replaced.
 */
export function withFurtherFaults(cases: Cases, further: Readonly<Record<string, GivenFacts>>): Cases {
  const entries = Object.entries(cases).map(([id, one]) => {
    const more = further[id];
    return [id, more === undefined ? one : { ...one, second: added(one.fires, more) }];
  });
  return Object.fromEntries(entries);
}

function added(facts: Readonly<Record<string, unknown>>, more: GivenFacts): GivenFacts {
  const joined = Object.entries(more).map(([name, value]) => {
    const known = facts[name];
    if (Array.isArray(known) && Array.isArray(value)) return [name, [...known, ...value]];
    return [name, known instanceof Map && value instanceof Map ? new Map([...known, ...value]) : value];
  });
  return { ...facts, ...Object.fromEntries(joined) };
}
