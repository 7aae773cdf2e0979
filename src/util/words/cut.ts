/** Truncates a string to at most `max` characters, including the trailing `…`. */
export function shorten(text: string, max: number): string {
  if (text.length <= max) return text;
  if (max < 1) return '';
  const kept = text.slice(0, max - 1);
  const last = kept.charCodeAt(kept.length - 1);
  // Don't split a surrogate pair.
  return `${last >= 0xd800 && last <= 0xdbff ? kept.slice(0, -1) : kept}…`;
}

export const TOO_LONG = '(too long to show)';

/** Returns the whole text if it fits, or else a placeholder. For text that must not be truncated, such as a command. */
export function wholeWithin(text: string, max: number): string {
  return text.length <= max ? text : TOO_LONG;
}

/** Returns a fraction of `maxChars`, clamped between `least` and `most`. */
export function portion(maxChars: number, share: number, least: number, most: number): number {
  return Math.min(Math.max(Math.floor(maxChars * share), least), most);
}

/** Rebuilds a row with progressively shorter cells until it fits in `rowMax`. `caps` are the cell limits to try, largest first. */
export function firstFitting(caps: readonly number[], rowMax: number, build: (cap: number) => string): string {
  let line = '';
  for (const cap of caps) {
    line = build(cap);
    if (line.length <= rowMax) break;
  }
  return line;
}
