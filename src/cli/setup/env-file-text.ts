/**
 * Sets or removes variables in the text of a settings file, leaving other lines unchanged. If a variable being set occurs more than
 * once, the last occurrence is updated and the rest are removed.
 *
 * @param values new values by variable name; undefined removes the variable
 */
export function setVariables(text: string, values: Readonly<Record<string, string | undefined>>): string {
  const lines = text === '' ? [] : text.replace(/\r?\n$/, '').split(/\r?\n/);
  const lastLineByName = new Map<string, number>();
  for (const [index, line] of lines.entries()) {
    const name = assignedVariableName(line);
    if (name !== undefined) lastLineByName.set(name, index);
  }
  const updatedLines = lines.flatMap((line, index) => {
    const name = assignedVariableName(line);
    if (name === undefined || !Object.hasOwn(values, name)) return [line];
    const value = values[name];
    return value === undefined || lastLineByName.get(name) !== index ? [] : [`${name}=${quote(value)}`];
  });
  const addedLines = Object.entries(values).flatMap(([name, value]) =>
    value === undefined || lastLineByName.has(name) ? [] : [`${name}=${quote(value)}`],
  );
  return `${[...updatedLines, ...addedLines].join('\n')}\n`;
}

function assignedVariableName(line: string): string | undefined {
  return /^\s*(?:export\s+)?([A-Z][A-Z0-9_]*)\s*=/.exec(line)?.[1];
}

/** Quotes a value only if it contains whitespace, `#`, a backslash or a quotation mark. */
function quote(value: string): string {
  if (/^[^\s#"'`\\]*$/.test(value)) return value;
  const possibleMarks = value.includes('\\') ? ["'", '`'] : ["'", '"', '`'];
  const mark = possibleMarks.find((candidate) => !value.includes(candidate));
  if (mark === undefined || value.includes('\n')) throw new TypeError("a settings file can't hold this value");
  return `${mark}${value}${mark}`;
}
