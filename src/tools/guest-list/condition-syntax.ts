/** Splits text such as `cpus>8 and os~centos|rocky` into conditions, and each into its parts. */

const OPERATORS = ['!=', '!~', '>=', '<=', '=', '~', '<', '>'] as const;
export type Operator = (typeof OPERATORS)[number];

export interface WrittenCondition {
  readonly field: string;
  readonly operator: Operator;
  /** As it was typed, with any quotes. It may be empty, and may have alternatives. */
  readonly value: string;
}

const CONDITION = /^([a-z][\w.-]*)\s*(!=|!~|>=|<=|==?|[~<>])\s*(.*)$/is;
const QUOTED = /^"([^"]*)"$|^'([^']*)'$/;
/** Matches a quoted value, or else what parts two conditions. The groups are the separator, and the field that follows it. */
const QUOTE_OR_SEPARATOR = /"[^"]*"|'[^']*'|(\s+and\s+|\s*(?:[,;]|&&?)\s*|\s+)(?=([a-z][\w.-]*)\s*(?:!=|!~|[=~<>]))/gi;

/**
 * Splits a text at each `and`, comma or space that another condition follows.
 *
 * @param continuesValue decides at a bare comma, since a value can have options too. It gets the field of the condition before
 * the comma, the field after it, and all the text after it.
 */
export function splitConditions(
  text: string,
  continuesValue: (field: string, nextField: string, rest: string) => boolean,
): readonly string[] {
  const whole = text.trim().replace(QUOTED, '$1$2');
  const parts: string[] = [];
  let start = 0;
  for (const { 0: found, 1: separator, 2: nextField = '', index } of whole.matchAll(QUOTE_OR_SEPARATOR)) {
    if (separator === undefined) continue;
    const part = whole.slice(start, index);
    const end = index + found.length;
    if (separator === ',' && continuesValue(readCondition(part)?.field ?? '', nextField, whole.slice(end))) continue;
    parts.push(part);
    start = end;
  }
  return [...parts, whole.slice(start)];
}

/** Returns undefined for a text that isn't a condition. */
export function readCondition(text: string): WrittenCondition | undefined {
  const [, field, sign, value = ''] = CONDITION.exec(text.trim()) ?? [];
  const operator = sign === '==' ? '=' : OPERATORS.find((known) => known === sign);
  if (field === undefined || operator === undefined) return undefined;
  return { field, operator, value };
}

/** Splits a value at each `|`, and removes the quotes. */
export function alternativesIn(value: string): readonly string[] {
  return value.split('|').map((part) => part.trim().replace(/^["']|["']$/g, ''));
}

/** False for what is left of another syntax, such as `a=>1`, `a=b or c`, `a=b|c=d` or `a=b||c`. */
export function isPlainValue(value: string, isColumn: (field: string) => boolean): boolean {
  const outsideQuotes = value.replace(/"[^"]*"?|'[^']*'?/g, '""');
  if (/^[=~<>]|\s(?:and|or)(?:\s|$)/i.test(outsideQuotes)) return false;
  const alternatives = alternativesIn(value);
  const isCondition = (part: string): boolean => isColumn(readCondition(part)?.field ?? '');
  return !alternatives.includes('') && !alternatives.slice(1).some(isCondition);
}
