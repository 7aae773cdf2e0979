const ELLIPSIS = ' … ';

export function bytesIn(text: string): number {
  return Buffer.byteLength(text);
}

/** Takes out the middle of a line that is too long in UTF-8, because its end may hold a count or a severity. */
export function withinBytes(line: string, maxBytes: number): string {
  const bytes = Buffer.from(line);
  if (bytes.length <= maxBytes) return line;
  const tailBytes = Math.floor(maxBytes / 3);
  const ends = [bytes.subarray(0, maxBytes - tailBytes - bytesIn(ELLIPSIS)), bytes.subarray(-tailBytes)];
  // A character that was cut in two decodes as U+FFFD.
  return ends.map((end) => end.toString().replaceAll('\ufffd', '')).join(ELLIPSIS);
}
