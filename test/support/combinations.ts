import { z } from 'zod';
import { AREAS } from '../../src/findings/check.ts';
import type { Tool } from '../../src/toolkit/define-tool.ts';
import type { Args } from './examples.ts';
import { spread } from './spread.ts';

const Property = z.looseObject({
  type: z.string().optional(),
  enum: z.array(z.union([z.string(), z.number()])).optional(),
  items: z.looseObject({ enum: z.array(z.string()).optional() }).optional(),
});

/** If a list parameter has more values than this, `someCalls` passes them all together instead of one at a time. */
const MANY = 12;

/** Returns calls that exercise all of a tool's parameters: every example call, plus variations that each change one parameter. */
export function everyCall(tool: Tool, examples: readonly Args[]): Args[] {
  const variations = variationsOf(tool).flat();
  // A health check takes hundreds of requests, and its examples differ only in parameters that are varied here anyway.
  const bases = representatives(examples, 1).slice(0, tool.name === 'check_health' ? 1 : undefined);
  const varied = bases.flatMap((base) => variations.map((variation) => ({ ...base, ...variation })));
  return [...varied, ...examples];
}

/** Returns a smaller set of calls than `everyCall`. It still tries each parameter value, but with only one of the examples. */
export function someCalls(tool: Tool, examples: readonly Args[]): Args[] {
  const shapes = representatives(examples, 1);
  const variations = variationsOf(tool).flatMap((ofOne) => (ofOne.length > MANY ? ofOne.slice(-1) : ofOne));
  const baseOf = (variation: Args): Args | undefined =>
    shapes.find((shape) => Object.keys(variation).every((name) => Object.hasOwn(shape, name))) ?? shapes[0];
  return [...variations.map((variation) => ({ ...baseOf(variation), ...variation })), ...shapes];
}

/**
 * Derives the values to try for each parameter from the tool's schema. A parameter that takes a list of enum values is tried with
 * each value alone, then with all of them.
 */
function variationsOf(tool: Tool): Args[][] {
  const { properties } = z
    .object({ properties: z.record(z.string(), Property).default({}) })
    .parse(z.toJSONSchema(tool.schema, { io: 'input' }));
  return Object.entries(properties).map(([name, property]) => {
    if (property.enum !== undefined) return property.enum.map((value) => ({ [name]: value }));
    if (property.items?.enum !== undefined) {
      const all = property.items.enum;
      return [...all.map((value) => ({ [name]: [value] })), { [name]: all }];
    }
    if (property.type === 'boolean') return [{ [name]: true }, { [name]: false }];
    // A nonexistent name exercises the extra lookups that tools make before reporting "not found".
    if (name === 'name' || name === 'snapshot') return [{ [name]: 'not-there' }];
    if (name === 'limit') return [{ limit: 1 }];
    if (name === 'since') return [{ since: '7d' }, { since: '2000-01-01T00:00:00Z' }];
    if (name === 'until') return [{ until: '1h' }];
    return [];
  });
}

/**
 * Returns one or two typical calls: the first example, and one with different parameters. Skips `deep` calls, which send many
 * similar requests.
 */
export function typical(examples: readonly Args[]): Args[] {
  return representatives(
    examples.filter((args) => args['deep'] !== true),
    1,
  ).slice(0, 2);
}

/**
 * Returns calls that together read what the `typical` ones read, for tests that repeat a call for each of its reads. A health check
 * is split into its areas, so that each repetition reads little.
 */
export function typicalInParts(tool: Tool, examples: readonly Args[]): Args[] {
  return tool.name === 'check_health' ? AREAS.map((area) => ({ area: [area] })) : typical(examples);
}

/** Picks a few evenly spaced examples for each set of parameters. */
export function representatives(examples: readonly Args[], perShape: number): Args[] {
  const shapes = new Map<string, Args[]>();
  for (const args of examples) {
    const shape = Object.keys(args).sort().join(',');
    shapes.set(shape, [...(shapes.get(shape) ?? []), args]);
  }
  return [...shapes.values()].flatMap((same) => spread(same, perShape));
}
