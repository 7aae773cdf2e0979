/** Returns the edit distance between two words. An edit inserts, deletes or replaces a letter, or swaps two adjacent letters. */
export function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= b.length; column += 1) {
      const same = a[row - 1] === b[column - 1];
      let cost = Math.min((last[column] ?? 0) + 1, (current[column - 1] ?? 0) + 1, (last[column - 1] ?? 0) + (same ? 0 : 1));
      if (row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1]) {
        cost = Math.min(cost, (beforeLast[column - 2] ?? 0) + 1);
      }
      current.push(cost);
    }
    beforeLast = last;
    last = current;
  }
  return last[b.length] ?? 0;
}

/**
 * Suggests the known word that was probably meant: a case-insensitive match, or else the closest word. Allows one edit per three
 * letters, and at least one. Returns undefined if nothing is close enough.
 */
export function closest(word: string, known: readonly string[]): string | undefined {
  const same = known.find((candidate) => candidate.toLowerCase() === word.toLowerCase());
  if (same !== undefined) return same;
  let best: { word: string; distance: number } | undefined;
  for (const candidate of known) {
    const allowed = Math.max(1, Math.floor(candidate.length / 3));
    // The edit distance is at least the difference in length. Skipping early also limits the work for hostile input.
    if (Math.abs(candidate.length - word.length) > allowed) continue;
    const distance = editDistance(word, candidate);
    if (distance <= allowed && (best === undefined || distance < best.distance)) best = { word: candidate, distance };
  }
  return best?.word;
}

/** Up to three known words that may have been meant: the closest, then those that begin alike or share a part with it. */
export function nearest(word: string, known: readonly string[]): readonly string[] {
  const plain = word.toLowerCase();
  const parts = plain.split(/[^a-z\d]+/);
  const related = known.filter((other) => other.startsWith(plain) || parts.includes(other) || other.split('_').includes(plain));
  return [...new Set([closest(plain, known) ?? [], related].flat())].slice(0, 3);
}
