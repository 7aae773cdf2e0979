const GAP = ' … ';

export function bytesIn(text: string): number {
  return Buffer.byteLength(text);
}

/** Takes out the middle of a line that is too long in UTF-8, because its end may hold a count or a severity. */
export function withinBytes(line: string, most: number): string {
  const bytes = Buffer.from(line);
  if (bytes.length <= most) return line;
  const tail = Math.floor(most / 3);
  const ends = [bytes.subarray(0, most - tail - bytesIn(GAP)), bytes.subarray(-tail)];
  // A character that was cut in two decodes as U+FFFD.
  return ends.map((end) => end.toString().replaceAll('\ufffd', '')).join(GAP);
}
