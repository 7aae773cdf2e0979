/** Turns an empty list into undefined, so that the answer leaves out its cell or section. */
export function nonEmpty<T extends readonly unknown[]>(items: T | undefined): T | undefined {
  return items?.length === 0 ? undefined : items;
}
