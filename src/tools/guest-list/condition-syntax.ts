/** Splits text such as `cpus>8 and os~centos|rocky` into conditions, and each into its parts. */

const OPERATORS = ['!=', '!~', '>=', '<=', '=', '~', '<', '>'] as const;
export type Operator = (typeof OPERATORS)[number];

export interface WrittenCondition {
  readonly field: string;
  readonly operator: Operator;
  /** Without quotes. It may be empty, and may have alternatives. */
  readonly value: string;
}

const CONDITION = /^([a-z][\w.-]*)\s*(!=|!~|>=|<=|==?|[~<>])\s*(.*)$/is;
const QUOTED = /^(["'])(.*)\1$/s;
/** Matches a quoted value, or else what parts two conditions. The groups are the separator, and the field that follows it. */
const QUOTE_OR_SEPARATOR = /"[^"]*"|'[^']*'|(\s+and\s+|\s*(?:[,;]|&&?)\s*|\s+)(?=([a-z][\w.-]*)\s*(?:!=|!~|[=~<>]))/gi;

/**
 * Splits a text at each `and`, comma or space that another condition follows. A bare comma splits only before a column,
 * since a setting's value has options too: `startup=order=1,up=30`.
 */
export function splitConditions(text: string, isColumn: (field: string) => boolean): readonly string[] {
  const whole = unquoted(text.trim());
  const parts: string[] = [];
  let start = 0;
  for (const { 0: found, 1: separator, 2: nextField = '', index } of whole.matchAll(QUOTE_OR_SEPARATOR)) {
    const isOption = separator === ',' && !isColumn(nextField);
    if (separator === undefined || isOption) continue;
    parts.push(whole.slice(start, index));
    start = index + found.length;
  }
  return [...parts, whole.slice(start)];
}

/** Returns undefined for a text that isn't a condition. */
export function readCondition(text: string): WrittenCondition | undefined {
  const [, field, sign, value = ''] = CONDITION.exec(text.trim()) ?? [];
  const operator = sign === '==' ? '=' : OPERATORS.find((known) => known === sign);
  if (field === undefined || operator === undefined) return undefined;
  return { field, operator, value: unquoted(value) };
}

export function writeCondition({ field, operator, value }: WrittenCondition): string {
  return `${field}${operator}${value}`;
}

function unquoted(text: string): string {
  return text.replace(QUOTED, '$2');
}
