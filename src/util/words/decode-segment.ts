/** Decodes a part of a URL. An invalid one stays as it is, and is then a name that nothing has. */
export function decodeSegment(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
