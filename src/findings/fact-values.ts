/** The evidence for a pass: the objects that a fact lists, and the values that it has for each. */

/** The kinds of value that a fact can hold for an object. Every check needs its `state`. */
export const VALUE_NAMES = [
  'state',
  'health',
  'errors',
  'wear',
  'temperature',
  'space',
  'memory',
  'load',
  'age',
  'result',
  'counts',
  'address',
] as const;
export type ValueName = (typeof VALUE_NAMES)[number];

/** The name for readings that all objects of a fact depend on. */
export const EVERY_OBJECT = '*';

export interface ListedObject {
  /** As in a finding's target. The readings of a node, guest or backup server also count for its parts. */
  readonly name: string;
  readonly device?: string | undefined;
  readonly missing: readonly ValueName[];
  /** Set if each fault has a reading of its own: the faults that were measured. */
  readonly faults?: readonly string[] | undefined;
}

/** An object with its values. A reading is missing if it is undefined, false or `unknown`, or is a list that holds one of these. */
export type ObjectValues = Omit<ListedObject, 'missing'> & { readonly [K in ValueName]?: unknown };

/** What one fact holds about its objects. */
export interface FactValues {
  /** Ids of the checks that need the fact. */
  readonly checks: readonly string[];
  /** What a pass needs to find among `objects`. Unset where removal is a repair; complete objects may then be left out. */
  readonly mustList?: 'object' | 'node' | undefined;
  readonly objects: readonly ListedObject[];
}
