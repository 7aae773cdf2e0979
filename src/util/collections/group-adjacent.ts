/** Splits a list into stretches. An item joins the current stretch if it goes with that stretch's first item. */
export function groupAdjacent<T>(items: readonly T[], goTogether: (first: T, item: T) => boolean): readonly [T, ...T[]][] {
  const groups: [T, ...T[]][] = [];
  for (const item of items) {
    const group = groups.at(-1);
    if (group !== undefined && goTogether(group[0], item)) group.push(item);
    else groups.push([item]);
  }
  return groups;
}
