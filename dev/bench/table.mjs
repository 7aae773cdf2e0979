/** Returns the lines of a Markdown table. */
export function table(heads, rows) {
  return [heads, heads.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
}

/** Prints lines as a paragraph. */
export function print(lines) {
  console.log(`${lines.join('\n')}\n`);
}
