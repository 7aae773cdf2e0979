/**
 * A notification matcher decides which notifications go to which targets. This file parses its conditions into one tree,
 * whether they were saved as a JSON `expression` or as separate `match-*` settings, and puts the tree into words.
 */

import { cleaned, cleanedList } from '../../answer/shown-text.ts';
import { boolOf, type Raw, rawOf, textOf } from '../../api/lenient.ts';
import { type KnownSettings, unknownSettings } from '../inventory/unknown-settings.ts';

export interface Condition {
  readonly kind: 'severity' | 'field' | 'calendar';
  /** As in the separate settings: `error,warning`, `exact:type=vzdump` or `mon..fri`. */
  readonly value: string;
}

interface Combination {
  /** `one-of` means exactly one. */
  readonly kind: 'all-of' | 'any-of' | 'one-of';
  readonly parts: readonly Expression[];
}

export type Expression =
  | Condition
  | Combination
  | { readonly kind: 'not'; readonly part: Expression }
  | { readonly kind: 'constant'; readonly matches: boolean }
  | { readonly kind: 'unknown'; readonly settings: readonly string[] };

const CONDITION_KINDS = ['severity', 'field', 'calendar'] as const;
const MATCHER_SETTINGS: KnownSettings = {
  keys: ['name', 'origin', 'disable', 'target', 'expression', 'invert-match', 'match-severity', 'match-field', 'match-calendar'],
  choices: { mode: ['all', 'any'] },
};
const OPERATOR_SETTINGS: KnownSettings = { keys: ['all-of', 'any-of', 'one-of', 'not', 'constant', 'match'] };
const CONDITION_SETTINGS: KnownSettings = {
  keys: ['severities', 'field', 'values', 'regex', 'schedule'],
  choices: { type: CONDITION_KINDS },
};
/** The values that we can evaluate. Any other makes the condition `unknown`. */
const KNOWN_VALUES: Readonly<Record<Condition['kind'], RegExp>> = {
  // A list with `error` matches a failure's notification whatever else it holds, so unknown severities beside it don't
  // matter.
  severity: /\berror\b|^(?:info|notice|warning|unknown|[, ])*$/,
  field: /^(?:exact|regex):[^=]+=./,
  calendar: /./,
};
/** Far deeper than anyone nests by hand. Expressions are walked recursively, so the stack sets a limit anyway. */
const MAX_DEPTH = 32;
const TOO_DEEP: Expression = { kind: 'unknown', settings: [`expression nested over ${MAX_DEPTH} levels deep`] };
const UNREADABLE: Expression = { kind: 'unknown', settings: ['expression'] };

export function parseMatcherExpression(matcher: Raw): Expression {
  const settings = unknownSettings(matcher, MATCHER_SETTINGS);
  if (settings.length > 0) return { kind: 'unknown', settings };
  if (matcher['expression']) return parseExpression(matcher['expression']);
  const parts = CONDITION_KINDS.flatMap((kind) => cleanedList(matcher[`match-${kind}`]).map((value) => conditionOf(kind, value)));
  // Without conditions, a matcher matches everything, even if it is inverted.
  if (parts.length === 0) return { kind: 'constant', matches: true };
  const part = combineExpressions(matcher['mode'] === 'any' ? 'any-of' : 'all-of', parts);
  return boolOf(matcher['invert-match']) === true ? { kind: 'not', part } : part;
}

function parseExpression(json: unknown): Expression {
  try {
    return parseOperator(JSON.parse(textOf(json) ?? ''), 1);
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return UNREADABLE;
    throw thrown;
  }
}

/** Parses an object whose only key is the operator, such as `{"any-of": [...]}`. */
function parseOperator(data: unknown, depth: number): Expression {
  if (depth > MAX_DEPTH) return TOO_DEEP;
  const parsePart = (part: unknown): Expression => parseOperator(part, depth + 1);
  const settings = unknownSettings(rawOf(data), OPERATOR_SETTINGS);
  if (settings.length > 0) return { kind: 'unknown', settings };
  const [entry, secondEntry] = Object.entries(rawOf(data));
  if (entry === undefined || secondEntry !== undefined) return UNREADABLE;
  const [kind, operand] = entry;
  if (kind === 'not') return { kind, part: parsePart(operand) };
  if (kind === 'match') return parseCondition(rawOf(operand));
  if (kind === 'constant' && typeof operand === 'boolean') return { kind, matches: operand };
  const isCombination = kind === 'all-of' || kind === 'any-of' || kind === 'one-of';
  return isCombination && Array.isArray(operand) ? combineExpressions(kind, operand.map(parsePart)) : UNREADABLE;
}

function parseCondition(row: Raw): Expression {
  const settings = unknownSettings(row, CONDITION_SETTINGS);
  if (settings.length > 0) return { kind: 'unknown', settings };
  const { type: kind, severities, schedule, field, values, regex } = row;
  if (kind === 'severity') return conditionOf(kind, cleanedList(severities).join());
  if (kind === 'calendar') return conditionOf(kind, cleanedList(schedule).join());
  if (kind !== 'field') return UNREADABLE;
  const comparison = regex === undefined ? 'exact' : 'regex';
  return conditionOf(kind, `${comparison}:${cleaned(field) ?? ''}=${cleanedList(regex ?? values).join()}`);
}

function conditionOf(kind: Condition['kind'], value: string): Expression {
  return KNOWN_VALUES[kind].test(value) ? { kind, value } : { kind: 'unknown', settings: [`${kind}=${value}`] };
}

/** Joins the parts. A single part is returned as it is, and no parts give a constant. */
export function combineExpressions(kind: Combination['kind'], parts: readonly Expression[]): Expression {
  const [first, second] = parts;
  if (first === undefined) return { kind: 'constant', matches: kind === 'all-of' };
  return second === undefined ? first : { kind, parts };
}

export function unknownExpressionSettings(expression: Expression): readonly string[] {
  if (expression.kind === 'unknown') return expression.settings;
  if (expression.kind === 'not') return unknownExpressionSettings(expression.part);
  return 'parts' in expression ? expression.parts.flatMap(unknownExpressionSettings) : [];
}

export function expressionText(expression: Expression, wordsFor: (condition: Condition) => string = conditionText): string {
  if (expression.kind === 'constant') return expression.matches ? 'everything' : 'nothing';
  if (expression.kind === 'unknown') return `unknown (${expression.settings.join(', ')})`;
  if (expression.kind === 'not') return `not (${expressionText(expression.part, wordsFor)})`;
  if ('value' in expression) return wordsFor(expression);
  const words = expression.parts.map((part) => {
    const text = expressionText(part, wordsFor);
    return 'parts' in part ? `(${text})` : text;
  });
  if (expression.kind === 'one-of') return `exactly one of ${words.join(' / ')}`;
  return words.join(expression.kind === 'any-of' ? ' or ' : ' and ');
}

export function conditionText({ kind, value }: Condition): string {
  return `${kind} ${value}`;
}

/** Returns the value without its `exact:` prefix. */
export function plainValue({ value }: Condition): string {
  return value.replace(/^exact:/, '');
}
