/** Picks `count` evenly spaced items from a list. */
export function spread<T>(items: readonly T[], count: number): T[] {
  if (items.length <= count) return [...items];
  const step = (items.length - 1) / Math.max(1, count - 1);
  return Array.from({ length: count }, (_, i) => Math.round(i * step)).flatMap((index) => items.slice(index, index + 1));
}
