/** Decodes the cursors in an answer and removes their signature and timestamp, which differ even between identical calls. */
export function normalizeCursors(text: string): string {
  return text.replace(/cursor="([\w-]+)"/g, (_, cursor: string) =>
    Buffer.from(cursor.slice(16), 'base64url')
      .toString()
      .replace(/\b\d{10}\b/, 'NOW'),
  );
}
