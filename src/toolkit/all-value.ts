/** Models fill a filter that they don't need with "all". */

export type Arguments = Readonly<Record<string, unknown>>;

/** Whether a value is the word "all", or a list that has it. */
export function isAll(value: unknown): boolean {
  return [value].flat().some((item) => typeof item === 'string' && item.trim().toLowerCase() === 'all');
}

/** Drops the filters that are set to "all", in their order, except where something really has that name. */
export async function dropAllFilters(
  args: Arguments,
  filters: readonly string[],
  isAllAName: (filter: string, args: Arguments) => Promise<boolean> | undefined,
): Promise<Arguments> {
  const kept = { ...args };
  for (const filter of filters.filter((key) => isAll(args[key]))) {
    if (!(await isAllAName(filter, kept))) delete kept[filter];
  }
  return kept;
}
