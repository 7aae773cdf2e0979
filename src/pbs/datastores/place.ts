/** A namespace of a datastore. Backup groups with the same name, such as `vm/100`, in different places are unrelated. */
export interface Place {
  readonly datastore: string;
  /** Empty for the root namespace. */
  readonly namespace: string;
}

/** `main/office`, or `main` for the root namespace. Unique on a server, because a datastore's name has no slash. */
export function placeText({ datastore, namespace }: Place): string {
  return namespace === '' ? datastore : `${datastore}/${namespace}`;
}

export function aclPathOf(place: Place): string {
  return `/datastore/${placeText(place)}`;
}

/** What a job works on: a namespace and those below it. */
export interface JobScope extends Place {
  /** How many levels below the namespace are included; undefined means all. */
  readonly maxDepth: number | undefined;
}

/**
 * Returns the levels from the scope's namespace down to the place: `['b', 'c']` from `a` to `a/b/c`. Returns undefined if
 * the place is outside the scope.
 */
export function levelsBelow(scope: JobScope, place: Place): readonly string[] | undefined {
  if (scope.datastore !== place.datastore) return undefined;
  const scopeLevels = levelsOf(scope.namespace);
  const placeLevels = levelsOf(place.namespace);
  if (scopeLevels.some((level, index) => placeLevels[index] !== level)) return undefined;
  const extraLevels = placeLevels.slice(scopeLevels.length);
  return scope.maxDepth === undefined || extraLevels.length <= scope.maxDepth ? extraLevels : undefined;
}

export function covers(scope: JobScope, place: Place): boolean {
  return levelsBelow(scope, place) !== undefined;
}

export function descend({ datastore, namespace }: Place, levels: readonly string[]): Place {
  return { datastore, namespace: [...levelsOf(namespace), ...levels].join('/') };
}

function levelsOf(namespace: string): readonly string[] {
  return namespace === '' ? [] : namespace.split('/');
}
