/** Returns the edit distance between two words. An edit inserts, deletes or replaces a letter, or swaps two adjacent letters. */
export function editDistance(a: string, b: string): number {
  // Fills a table row by row. Each cell is the distance between the first `row` letters of `a` and the first `column` letters
  // of `b`.
  let rowBeforeLast: number[] = [];
  let lastRow = Array.from({ length: b.length + 1 }, (_, column) => column);
  for (let row = 1; row <= a.length; row += 1) {
    const currentRow = [row];
    for (let column = 1; column <= b.length; column += 1) {
      const isSameLetter = a[row - 1] === b[column - 1];
      const deletion = (lastRow[column] ?? 0) + 1;
      const insertion = (currentRow[column - 1] ?? 0) + 1;
      const replacement = (lastRow[column - 1] ?? 0) + (isSameLetter ? 0 : 1);
      let cost = Math.min(deletion, insertion, replacement);
      const isSwap = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1];
      if (isSwap) cost = Math.min(cost, (rowBeforeLast[column - 2] ?? 0) + 1);
      currentRow.push(cost);
    }
    rowBeforeLast = lastRow;
    lastRow = currentRow;
  }
  return lastRow[b.length] ?? 0;
}

/**
 * Suggests the known word that was probably meant: a case-insensitive match, or else the closest word. Allows one edit per three
 * letters, and at least one. Returns undefined if nothing is close enough.
 */
export function closest(word: string, knownWords: readonly string[]): string | undefined {
  const exactMatch = knownWords.find((candidate) => candidate.toLowerCase() === word.toLowerCase());
  if (exactMatch !== undefined) return exactMatch;
  let best: { word: string; distance: number } | undefined;
  for (const candidate of knownWords) {
    const maxEdits = Math.max(1, Math.floor(candidate.length / 3));
    // The edit distance is at least the difference in length. Skipping early also limits the work for hostile input.
    if (Math.abs(candidate.length - word.length) > maxEdits) continue;
    const distance = editDistance(word, candidate);
    if (distance <= maxEdits && (best === undefined || distance < best.distance)) best = { word: candidate, distance };
  }
  return best?.word;
}

/** Up to three known words that may have been meant: the closest, then those that begin alike or share a part with it. */
export function nearest(word: string, knownWords: readonly string[]): readonly string[] {
  const lowerCase = word.toLowerCase();
  const parts = lowerCase.split(/[^a-z\d]+/);
  const related = knownWords.filter(
    (other) => other.startsWith(lowerCase) || parts.includes(other) || other.split('_').includes(lowerCase),
  );
  const closestWord = closest(lowerCase, knownWords);
  const suggestions = closestWord === undefined ? related : [closestWord, ...related];
  return [...new Set(suggestions)].slice(0, 3);
}
