/** The `group-filter` of sync and tape jobs: `type:vm`, `group:ct/200` or `regex:^vm/1`, each optionally after `exclude:`. */
import { anyOf } from '../../util/collections/truth.ts';
import { regexMatches } from '../../util/words/rust-regex.ts';

/**
 * Decides for each group, such as `vm/100`, whether the filters select it: any include must match, and no exclude. The verdict is
 * undefined if it depends on a filter that can't be evaluated here.
 */
export function filterVerdicts(filters: readonly string[], groups: readonly string[]): ReadonlyMap<string, boolean | undefined> {
  const parsedFilters = filters.map((filter) => ({
    excludes: filter.startsWith('exclude:'),
    matches: evaluateFilter(filter.replace(/^(?:ex|in)clude:/, ''), groups),
  }));
  const includes = parsedFilters.filter((filter) => !filter.excludes);
  const excludes = parsedFilters.filter((filter) => filter.excludes);
  return new Map(
    groups.map((group, index) => {
      const included = includes.length === 0 || anyOf(includes.map(({ matches }) => matches?.[index]));
      const excluded = anyOf(excludes.map(({ matches }) => matches?.[index]));
      if (included === false || excluded === true) return [group, false];
      return [group, included === undefined || excluded === undefined ? undefined : true];
    }),
  );
}

/** Returns for each name whether the filter matches it, or undefined if the filter can't be evaluated. */
function evaluateFilter(filter: string, names: readonly string[]): readonly boolean[] | undefined {
  const [, kind, value = ''] = /^(type|group|regex):(.*)$/s.exec(filter) ?? [];
  if (kind === 'type') return names.map((name) => name.startsWith(`${value}/`));
  if (kind === 'group') return names.map((name) => name === value);
  return kind === 'regex' ? regexMatches(value, names) : undefined;
}
