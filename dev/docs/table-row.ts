/** Writes a row of a Markdown table. A pipe in a cell is escaped, because it would end that cell. */
export function tableRow(...cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}
